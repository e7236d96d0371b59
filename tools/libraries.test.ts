import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import lock from "../package-lock.json" with { type: "json" };
import { CARRIED } from "./libraries.ts";

it("gives users no dependency with an install script, which pnpm would refuse", () => {
  const scripted = Object.entries(lock.packages).filter(
    ([, each]) => "hasInstallScript" in each && !("dev" in each),
  );
  expect(scripted.map(([path]) => path)).toEqual([]);
});

it("depends on the programs of the esbuild that it carries", () => {
  expect(lock.packages[""].optionalDependencies).toEqual(
    lock.packages["node_modules/esbuild"].optionalDependencies,
  );
});

it.each([...Object.keys(CARRIED), "ssh2", "protobufjs", "vega", "zod"])("keeps the licence of %s", (name) => {
  const sections = readFileSync("dist/THIRD-PARTY-LICENSES.txt", "utf8").split(/^===== /m);
  expect(sections.find((section) => section.startsWith(`${name} `))).toMatch(/copyright/i);
});
