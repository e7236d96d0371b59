/** Windows' Node under Wine and Arm's under QEMU make the same runs as this one. `.ci/install emulators` has both. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, it } from "vitest";
import { testdata } from "../cluster/simulator/node/testing/conformance.ts";
import { MAIN } from "../src/cli/testing/main.ts";

const { EMULATORS = "" } = process.env;
/** Lines of progress, which only a slow run prints, and a warning with a path. */
const INCIDENTAL = /^progress: |^register +seed|stale build/;
let cwd = "";

beforeAll(() => {
  if (EMULATORS === "") throw new Error("EMULATORS must name the folder of .ci/install emulators");
  cwd = fs.mkdtempSync(join(tmpdir(), "faultline machines-"));
  fs.cpSync(fileURLToPath(new URL("testdata/machines", import.meta.url)), cwd, { recursive: true });
  return () => fs.rmSync(cwd, { recursive: true });
});

/** Even a patch of Node can change a run, so the control has the same release as the others. */
type Machine = "linux" | "windows" | "arm";

function node(machine: Machine, words: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync("bash", ["node.sh", machine, ...words], {
    cwd,
    env: { ...process.env, GIVEN: "1", NO_COLOR: "1" },
    encoding: "utf8",
  });
  expect.soft(status, (stdout + stderr).slice(-2_000)).toBe(0);
  return stdout + stderr;
}

function run(machine: Machine, line: string) {
  const store = `store/${machine}`;
  const printed = node(machine, [
    ...MAIN,
    ...`run ${line} --seed 4 --shrink-budget 0 --store ${store}`.split(" "),
  ]);
  const [report, folder = ""] = /Report +(.*)report\.html/.exec(printed) ?? [""];
  const read = (name: string): string => fs.readFileSync(join(cwd, folder, name), "utf8");
  return {
    printed: printed
      .replace(report, "")
      .split("\n")
      .filter((each) => !INCIDENTAL.test(each))
      .sort(),
    history: read("history.jsonl"),
    traceHash: JSON.parse(read("result.json")).traceHash,
  };
}

const RAFT =
  "--system raftkv --nodes 3 --faults partition,kill,clock,power --duration 5s --fault-interval 1s --rate 20";

it.each([
  ["windows", "--system composed"],
  ["windows", "--system scripted"],
  ["windows", RAFT],
  ["arm", "--system composed"],
  ["arm", RAFT],
] as const)("%s makes the same valid run of %s", (machine, line) => {
  expect(run(machine, line)).toEqual(run("linux", line));
});

it("the programs of conformance print the same as guests on Windows", () => {
  const programs = fs.readdirSync(testdata("conformance")).filter((name) => /\.[cm]js$/.test(name));
  const words = programs.flatMap((name) => [";", testdata(`conformance/${name}`), "a"]).slice(1);
  const outputs = (machine: Machine) => node(machine, [testdata("as-guest.mjs"), ...words]).split("\0");
  const [windows, linux] = [outputs("windows"), outputs("linux")];
  expect(linux).toHaveLength(programs.length);
  for (const [i, name] of programs.entries()) expect.soft(windows[i], name).toBe(linux[i]);
});
