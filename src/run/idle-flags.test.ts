import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { builtins } from "../registry.ts";
import { idleFlags } from "./idle-flags.ts";

const idle = (flags: object, paths: string[], input: PlanInput) => idleFlags(flags, paths, input, builtins);

it.each<[object, string[], PlanInput, RegExp]>([
  [{ faultInterval: "2s" }, [], { faults: [] }, /^--fault-interval has no effect: there are no faults/],
  [{ target: "halves" }, [], { faults: ["kill"], target: "halves" }, /halves does not apply to kill/],
  [{ target: "one" }, [], { faults: ["partition", "compact"], target: "one" }, /one does not apply/],
  [{ rate: "5" }, [], { script: [] }, /^--rate .* script/],
  [{ shrinkBudget: "5" }, [], { place: "processes" }, /^--shrink-budget .* only simulated/],
  [{}, ["etcd.electionMs"], {}, /^--set etcd.electionMs .* the system is raftkv/],
  [{}, ["docker.baseImage"], {}, /the backend is simulated/],
  [{}, ["retry.backoff"], {}, /retry.after is not set/],
])("%j %j have no effect on %j", (flags, paths, input, sentence) => {
  expect(idle(flags, paths, input)).toEqual([expect.stringMatching(sentence)]);
});

it.each<PlanInput>([
  { faults: ["kill", "partition"], target: "halves" },
  { faults: ["kill", "partition"], target: "one" },
  { faults: ["clock"], target: "n2" },
])("flags with an effect on %j pass", (input) => {
  const flags = { faultInterval: "2s", target: input.target, rate: "5", shrinkBudget: "5" };
  expect(idle(flags, ["raftkv.tickMs", "network.loss", "workloadOptions.keys"], input)).toEqual([]);
});
