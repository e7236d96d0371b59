/** The script of a deposed leader on real processes. */
import { expect, it } from "vitest";
import { failuresOf } from "../../core/result/failure.ts";
import { exitCode } from "../../core/result.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

const plan = {
  place: "processes",
  nodes: 3,
  timeout: 2,
  raftkv: { checkQuorum: false },
  script: [
    { f: "write", key: "x", value: 1 },
    { fault: "partition", target: "leader", as: "old" },
    { until: "new-leader" },
    { f: "write", key: "x", value: 2, on: "leader" },
    { f: "read", key: "x", on: "old" },
  ],
};

it("shows a stale read with the bug, and passes without it", async () => {
  const { result } = await runInMemory({ ...plan, bug: "read-without-quorum" }, builtins);
  expect(failuresOf(result)).toContainEqual({ checker: "linearizable", anomaly: "stale read" });
  expect(exitCode((await runInMemory(plan, builtins)).result)).toBe(0);
});
