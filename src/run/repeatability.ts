/** Checks that a simulated plan gives the same run again, and finds where two runs diverge. */

import { simulatedBackend } from "../../cluster/simulated/backend.ts";
import {
  findDivergence,
  HiddenDivergence,
  type WatchedRun,
  watchedPlace,
} from "../../cluster/simulated/divergence.ts";
import { hasEndlessLoop } from "../../cluster/simulated/program-crash.ts";
import type { Plan } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDeterministic, type Registry, systemOf } from "../registry.ts";
import { assemble } from "./assemble.ts";
import { bestEffort } from "./best-effort.ts";

const UNRECORDED = { record: () => {}, messages: false };
/** A valid run with more events than this is not repeated. */
const CHEAP = 50_000;

/** The first event in which two more runs of the plan differ, and what led up to it; undefined if they are equal. */
export async function firstDifference(plan: Plan, registry: Registry): Promise<string | undefined> {
  const again: WatchedRun = async (watch) => {
    const test = assemble(plan, registry);
    await run({ ...test, place: watchedPlace(test.place, watch) }, UNRECORDED);
  };
  const divergence = await findDivergence(again, again).catch((error: unknown) => {
    if (!(error instanceof HiddenDivergence)) throw error;
    return error;
  });
  if (divergence instanceof HiddenDivergence)
    return "they have the same events, but set or cancel timers in another order.";
  if (divergence === undefined) return undefined;
  const before = divergence.before.map(({ time, lane, kind }) => `\n  ${time} ns  ${lane}  ${kind}`);
  return `${divergence.description}. Just before, in both:${before.join("")}`;
}

/**
 * Guests were not written for the simulator, so their run is made again. A difference is recorded in the result. The
 * replay of a failure takes the call sites, and its messages replace those of the first run.
 */
export async function replayed(first: Run, plan: Plan, registry: Registry): Promise<Run> {
  const { result } = first;
  const hasFailed = result.validity === "invalid";
  if (!isDeterministic(plan) || simulatedBackend.runs(systemOf(plan, registry))) return first;
  if ((!hasFailed && result.counts.events > CHEAP) || hasEndlessLoop(result)) return first;
  const again = (callSites: boolean) =>
    run(assemble(plan, registry), { ...UNRECORDED, messages: callSites, callSites });
  const traced = hasFailed ? await bestEffort("the call sites", () => again(true)) : undefined;
  if (traced?.result.traceHash === result.traceHash)
    return { ...first, messages: traced.messages, files: traced.files ?? [] };
  // Taking call sites may make a long callback so slow that it counts as an endless loop.
  if ((await again(false)).result.traceHash === result.traceHash) return first;
  const difference = (await firstDifference(plan, registry)) ?? "the first run differs from all later ones.";
  const nondeterminism = `nondeterminism: this seed does not repeat: ${difference}`;
  return { ...first, result: { ...result, nondeterminism, notes: [...result.notes, nondeterminism] } };
}

/** The error for a replay that differs from the stored run. It blames the system if nondeterminism was found. */
export function notRepeated({ nondeterminism }: Pick<RunResult, "nondeterminism">, otherwise: string): Error {
  if (nondeterminism === undefined) return new Error(otherwise);
  return new UsageError(
    `${nondeterminism}\nThe program or its clients depend on something outside the simulation; see docs/debugging/determinism.md`,
  );
}
