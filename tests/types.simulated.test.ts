import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { TSC } from "./testing/installation.ts";

it("the package's types accept right calls, and reject wrong ones", () => {
  const options = "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node".split(" ");
  const cwd = new URL("testdata", import.meta.url);
  const { status, stdout } = spawnSync(TSC, [...options, "typed.ts"], { cwd, encoding: "utf8" });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});
