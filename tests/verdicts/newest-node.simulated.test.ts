/** Services on the newest Node, which is the last of OTHER_NODES. */
import { execFileSync } from "node:child_process";
import { delimiter, dirname } from "node:path";
import { expect, it } from "vitest";
import { projectsOf } from "./testing/cases.ts";

const open = projectsOf("services");
const newest = process.env.OTHER_NODES?.split(delimiter).at(-1) ?? process.execPath;
const PATH = [dirname(newest), process.env.PATH].join(delimiter);

it.each([
  ["keep-alive", "relay"],
  ["timer-arguments", "checks"],
])("%s", async (MODE, system) => {
  const version = execFileSync(newest, ["-p", "process.versions.node"], { encoding: "utf8" });
  expect(Number.parseInt(version, 10), "set OTHER_NODES to a Node 26 or newer").toBeGreaterThanOrEqual(26);
  await open().check({
    args: `run --system ./${system}.mjs -s 1 --shrink-budget 0`,
    env: { MODE, PATH },
    node: [newest],
    code: 0,
  });
});
