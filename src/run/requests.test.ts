/** An operator's requests as steps of a script, on the simulated Raft KV. */
import { expect, it } from "vitest";
import { fields } from "../../core/history/fault-spans.ts";
import { exitCode } from "../../core/result.ts";
import { MEMBER_STANDING } from "../../core/runner/members.ts";
import type { Step } from "../../core/script/steps.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

async function play(nodes: number, ...steps: Step[]) {
  const { history, result, trace } = await runInMemory(
    { nodes, seed: 1, script: [{ f: "write" }, ...steps] },
    builtins,
  );
  expect(exitCode(result)).toBe(0);
  return {
    did: (fault: string) =>
      fields(history.nemesis.findLast(({ f }) => f === `start-${fault}`)?.value ?? null),
    standings: trace.flatMap(({ kind, detail }) => (kind === MEMBER_STANDING ? [detail.standing] : [])),
  };
}

it("aims each request at its target", async () => {
  const { did } = await play(
    5,
    { fault: "membership", target: "n4", duration: 1 },
    { wait: 3 },
    { fault: "transfer", target: "n2", duration: 0 },
    { fault: "snapshot", target: "leader" },
  );
  expect([did("membership").victim, did("transfer").to]).toEqual(["n4", "n2"]);
  expect(Object.keys(Object(did("snapshot").effect))).toEqual(["n2"]);
});

it.each([
  [{}, 1],
  [{ target: "all" }, 1],
  [{ target: "leader" }, 0],
])("counts a transfer only if the leader moves: %o", async (aim, hits) => {
  for (const seed of [1, 2, 3]) {
    const faultSchedule = [{ at: 0.2, fault: "transfer", duration: 0.2, ...aim }];
    const plan = { nodes: 2, seed, duration: 0.5, rate: 10, faults: ["transfer"], faultSchedule };
    const { result, trace } = await runInMemory(plan, builtins);
    const { load = 0, recovery = 0 } = result.phases;
    const moves = trace.filter(
      ({ kind, time }) => kind === "become-leader" && time > load && time < recovery,
    );
    expect([result.faults.map((each) => each.hits), moves.length]).toEqual([[hits], hits]);
    expect(result.summary.includes("its target was the leader already")).toBe(hits === 0);
  }
});

it("goes on while a leader that is cut off has a removal pending", async () => {
  const { did, standings } = await play(
    3,
    { fault: "partition", target: "leader", as: "old" },
    { fault: "membership", target: "follower", on: "old" },
    { until: "new-leader" },
    { f: "write" },
  );
  expect([did("membership").removed, standings[0], standings.at(-1)]).toEqual([
    "pending",
    "leaving",
    "member",
  ]);
  expect(standings).not.toContain("removed");
});

it("replaces a follower if it is to add a member and none is out", async () => {
  const { standings } = await play(3, { fault: "membership", value: "add" });
  expect(standings).toEqual(["leaving", "removed", "joining", "member"]);
});

it("refuses what a request cannot mean", async () => {
  await expect(play(3, { fault: "membership", value: "swap" })).rejects.toThrow("one of add, remove");
  await expect(play(3, { fault: "snapshot", on: "leader" })).rejects.toThrow("name its nodes in target");
});

it.each([
  ["n1", true],
  ["n1,n2", false],
])("a snapshot of %s, while n1 is down, leaves the run vacuous: %s", async (target, isVacuous) => {
  const script = [{ f: "write" }, { fault: "kill", target: "n1" }, { fault: "snapshot", target }];
  expect((await runInMemory({ nodes: 3, seed: 1, script }, builtins)).result.vacuous).toBe(isVacuous);
});
