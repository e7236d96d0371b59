import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { folder } from "../../../project/testing/folder.ts";

const { home, cli } = folder();

it("tries a simulated scenario three times on real servers, and then gives advice", async () => {
  // With the right setting, the broken form shows nothing.
  const sound = "--set workloadOptions.resume=next --set duration=1 --set nodes=1 --set faults=none";
  const { status, stdout, stderr } = await cli(
    `repro watch-loss --only broken --place processes ${sound} --json`,
  );
  expect([status, stderr]).toEqual([2, expect.stringContaining("raise --trials")]);
  const [{ plan, directory, failedAttempts }] = JSON.parse(stdout).forms;
  expect(failedAttempts).toMatchObject([1, 2].map((attempt) => ({ attempt, validity: "valid" })));
  for (const attempt of [1, 2, 3]) expect(stderr).toContain(`with the bug, attempt ${attempt} of at most 3`);
  for (const { report } of failedAttempts) expect(stderr).toContain(report);
  expect(plan.place).toBe("processes");
  expect(readdirSync(join(home, directory, ".."))).toHaveLength(3);
});

it("runs a scenario file on real servers, alone and in a suite", async () => {
  const script = [
    { f: "write", key: "x" },
    { fault: "partition", target: "follower", as: "cut" },
    { f: "write", key: "x" },
    { f: "read", key: "x", on: "cut" },
  ];
  writeFileSync(join(home, "a.json"), JSON.stringify({ nodes: 3, timeout: 1, script }));
  const few = await cli("repro a.json --place processes --trials 1 --json");
  expect([few.status, JSON.parse(few.stdout).forms]).toMatchObject([2, [{ counted: 1, validity: "valid" }]]);
  const matrices = [{ name: "kept", scenarios: "a.json", reruns: 0 }];
  writeFileSync(join(home, "s.json"), JSON.stringify({ name: "s", matrices }));
  const { status, stdout } = await cli(
    "suite s.json --place processes --set bug=follower-reads-locally --json",
  );
  expect([status, JSON.parse(stdout).findings[0]]).toMatchObject([
    1,
    { signature: "linearizable: stale read", cells: ["kept: a.json"] },
  ]);
});
