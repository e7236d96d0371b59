/** Measures or estimates what the parts of a simulated run cost. */

import { z } from "zod";
import { programWork, realNow, threadCpu } from "../../../cluster/cpu-time.ts";
import { NEMESIS, type Op } from "../../../core/history/op.ts";
import { PROBE } from "../../../core/history/probed.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { unlessCutInVain } from "../../../core/result/cut-short.ts";
import type { Run, Sink, Test } from "../../../core/runner/run.ts";
import { freshTest, resolveNames } from "../../run/assemble.ts";
import { runMasked } from "../../run/masked-run.ts";
import { resolve } from "../../run/resolve.ts";
import type { TrialContext } from "../executor/executor.ts";

/** In CPU-seconds, servers included. */
export const Cost = z
  .object({
    /** Everything before the first operation, and so also `setup`. */
    boot: z.number(),
    /** All rounds, with their restarts and final reads. */
    load: z.number(),
    /** The probes and the last check. */
    end: z.number(),
    restarts: z.number(),
    /** It was the first run of its thread, which has had to compile all code. */
    isCold: z.boolean(),
  })
  .readonly();
export type Cost = z.infer<typeof Cost>;

/** No further round begins once the rounds have cost `cpuSeconds`, or the run has lasted `seconds`. */
export interface Allowance {
  readonly cpuSeconds: number;
  readonly seconds?: number | undefined;
}

/** The CPU-seconds that an estimate charges. Those of a system call include what a program usually computes between two. */
const USUAL = { character: 1e-7, operation: 0.002, event: 2e-5, systemCall: 1e-4, process: 0.02 };

export interface Played extends Run {
  readonly test: Test<unknown>;
  readonly cost: Cost;
}

export interface Metering extends Pick<TrialContext, "project" | "cutoff"> {
  /** An estimate is the same on every machine, but does not see what a program computes. */
  readonly isEstimated?: boolean | undefined;
  readonly isKnown?: Sink["isKnown"];
}

let trials = 0;

export async function runMetered(plan: PlanInput, how: Metering, allowance?: Allowance): Promise<Played> {
  const run = await play(resolve(plan, how.project), how, allowance);
  return { ...run, cost: { ...run.cost, isCold: trials++ === 0 && !how.isEstimated } };
}

export async function play(
  plan: Plan,
  { project, cutoff, isEstimated, isKnown }: Metering,
  { cpuSeconds, seconds = Infinity }: Allowance = { cpuSeconds: Infinity },
): Promise<Played> {
  const test = await freshTest(resolveNames(plan, project));
  await test.prepare?.(cutoff?.signal);
  const [before, deadline] = [threadCpu(), realNow() + 1_000 * seconds];
  const earlier = { ...programWork };
  let operations = 0;
  const estimated = (): number =>
    USUAL.operation * operations +
    USUAL.character * (programWork.characters - earlier.characters) +
    USUAL.systemCall * (programWork.systemCalls - earlier.systemCalls) +
    USUAL.process * (programWork.processes - earlier.processes);
  const used = (): number => (isEstimated ? estimated() : threadCpu().own - before.own);
  const marks: { load?: number; end?: number } = {};
  const record = ({ process, type, f }: Op): void => {
    marks.load ??= used();
    if (type === "invoke") operations++;
    if (process === NEMESIS && f === PROBE) marks.end ??= used();
  };
  const isEnough = (): boolean => used() - (marks.load ?? 0) >= cpuSeconds || realNow() >= deadline;
  const run = unlessCutInVain(await runMasked(test, { record, messages: false, cutoff, isEnough, isKnown }));
  const own = used();
  const { load = own, end = own } = marks;
  // The events and a server's time are known only at the end, so they are spread over the parts.
  const rest = isEstimated ? USUAL.event * run.result.counts.events : threadCpu().servers - before.servers;
  const scale = own === 0 ? 1 : 1 + rest / own;
  const scaled = (part: number): number => Math.round(1_000 * scale * part) / 1_000;
  const loaded = run.trace.findIndex(({ kind }) => kind === "phase-load");
  const restarts = run.trace.filter(({ kind }, i) => i > loaded && kind === "process-started").length;
  const parts = { boot: scaled(load), load: scaled(end - load), end: scaled(own - end) };
  return { ...run, test, cost: { ...parts, restarts, isCold: false } };
}

/** The work of a simulated run in a unit that is the same on every machine. */
export function workOf({
  events,
  operations,
}: {
  readonly events: number;
  readonly operations: number;
}): number {
  return 2_000 + events + 70 * operations;
}
