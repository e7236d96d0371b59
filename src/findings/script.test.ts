import { expect, it } from "vitest";
import { projectOf } from "../project/config.ts";
import { CpuBudget } from "../run/cpu-budget.ts";
import { Pattern } from "./pattern.ts";
import { scriptFile, smallScriptFor } from "./script.ts";

const project = projectOf({}, "test");
const trial = { bug: "read-without-quorum", faults: ["partition"], rate: 7, raftkv: { checkQuorum: false } };
const patterns = [Pattern.parse({ signature: "raft-invariants: read-linearizable" })];

it("finds the script of a trial that was never shrunk, and writes only what it needs", async () => {
  const script = await smallScriptFor(trial, patterns, project, new CpuBudget(Infinity));
  const text = scriptFile(script, {}, project).join("\n");
  expect(text).toMatch(/bug: read-without-quorum.*fault: partition, target: leader.*f: read, on: old }$/s);
  expect(text).not.toMatch(/rate|availability/);
  expect(await smallScriptFor(trial, patterns, project, new CpuBudget(0))).toBeUndefined();
});
