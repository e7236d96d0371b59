import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { Gate } from "../../run/gate/gate.ts";
import { keptOf } from "./kept.ts";

it("shows a saved scenario's script by roles, rather than the timed script of the finding's record", async () => {
  const violation = { signature: "linearizable: stale read", failure: { checker: "linearizable" } };
  const sighting = (script: unknown) => ({ violation, given: {}, trials: [0], plans: [{ script }] });
  const saved = sighting([{ f: "write" }, { fault: "partition", target: "leader" }, { f: "read" }]);
  const bug = {
    cases: [saved],
    failing: sighting([{ at: 0, thread: 0, f: "read" }]),
    presence: { state: "there", runs: 1 },
    record: { reproducers: [{ plan: { workload: "register" } }] },
    patterns: [],
  };
  const simulator = { store: async (plan: unknown) => ({ plan }) };
  const session = { project: builtins, gate: new Gate(builtins) };
  const kept = await keptOf(bug, { place: "simulated" }, false, simulator, session);
  expect([kept.script, kept.shrunk]).toEqual([saved.plans[0], { plan: saved.plans[0] }]);
});
