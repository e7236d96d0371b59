/** Checks that a simulated plan gives the same run again, and finds where two runs diverge. */

import { isDeepStrictEqual } from "node:util";
import {
  findDivergence,
  HiddenDivergence,
  type WatchedRun,
  watchedPlace,
} from "../../cluster/simulator/divergence.ts";
import { hasEndlessLoop } from "../../cluster/simulator/program-crash.ts";
import { launchesOf } from "../../cluster/simulator/programs/launch.ts";
import type { World } from "../../cluster/simulator/world/world.ts";
import type { Op } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { RunResult } from "../../core/result.ts";
import type { Run } from "../../core/runner/run.ts";
import { UsageError } from "../../core/usage-error.ts";
import { withPrograms } from "../backends/laid-out.ts";
import { isDeterministic } from "../registry.ts";
import { givenSecrets } from "../store/masks.ts";
import { freshTest, type Resolved } from "./assemble.ts";
import { bestEffort } from "./best-effort.ts";
import { runMasked } from "./masked-run.ts";

const UNRECORDED = { record: () => {}, messages: false };
/** A run of more events is repeated only if something depends on it. */
export const CHEAP = 50_000;
/** Call sites cost a stack for each callback, which in an event storm takes minutes. */
const TRACEABLE = 300_000;

/** Introduces the events that led up to a difference. */
export const JUST_BEFORE = " Just before, in both:";
/** Nodes begin anew in each run, so what has lasted is most likely the clients'. */
export const ONLY_THE_FIRST =
  "the first run differs from all later ones, as when the clients keep something in a file or a global variable.";

/** The first event in which two more runs of the plan differ, and what led up to it; undefined if they are equal. */
export async function firstDifference(resolved: Resolved): Promise<string | undefined> {
  const secrets = givenSecrets(resolved.plan);
  const again: WatchedRun = async (watch) => {
    const test = await freshTest(resolved);
    let world: World | undefined;
    const place = watchedPlace(test.place, (made) => {
      world = made;
      watch(made);
    });
    const record = ({ process, type, f, value }: Op): void =>
      world?.witness?.(CLIENTS, "operation", { process, type, f, value });
    await runMasked({ ...test, place }, { ...UNRECORDED, record }, secrets);
  };
  const divergence = await findDivergence(again, again).catch((error: unknown) => {
    if (!(error instanceof HiddenDivergence)) throw error;
    return error;
  });
  if (divergence instanceof HiddenDivergence)
    return "they have the same events, but set or cancel timers in another order.";
  if (divergence === undefined) return undefined;
  const before = divergence.before.map(({ time, lane, kind }) => `\n  ${time} ns  ${lane}  ${kind}`);
  const { side, description } = divergence;
  const who =
    side === undefined ? "" : `${side === CLIENTS ? "the clients" : `node ${side}`} differed first: `;
  return secrets.mask(`${who}${description}.${JUST_BEFORE}${before.join("")}`);
}

/** Guests were not written for the simulator, so their run is made again to see whether it repeats. */
function needsReplay(result: RunResult, { plan, costly }: Resolved): boolean {
  if (!isDeterministic(plan) || !costly || result.outOfMemory || result.cutShort) return false;
  // Nodes that spin are the most costly to simulate, and the verdict does not depend on the replay.
  if (result.livelocks?.some(({ isSlowed }) => isSlowed)) return false;
  return (result.validity === "invalid" || result.counts.events <= CHEAP) && !hasEndlessLoop(result);
}

/** A failed run of guests once more, with its call sites. Undefined for any other, and if it does not repeat. */
export async function withCallSites(
  result: RunResult,
  resolved: Resolved,
  signal?: AbortSignal,
): Promise<Run | undefined> {
  if (result.validity !== "invalid" || !needsReplay(result, resolved)) return undefined;
  if (result.counts.events > TRACEABLE || !mayHaveSites(resolved)) return undefined;
  const sink = { ...UNRECORDED, messages: true, callSites: true, signal };
  const traced = await runMasked(await freshTest(resolved), sink);
  return isDeepStrictEqual(courseOf(traced.result), courseOf(result)) ? traced : undefined;
}

function mayHaveSites({ system, plan }: Resolved): boolean {
  // A system with a backend of its own starts its programs by itself, and nothing records their calls.
  if (system.places?.[plan.place] !== undefined) return false;
  return [...launchesOf(withPrograms(system), plan).values()].some(
    ({ isLinux, project }) => !isLinux || project !== undefined,
  );
}

/** The trace hash cannot be compared: it covers stacks that guests log or send, and taking call sites adds frames. */
function courseOf({ counts, phases, faults, summary }: RunResult): unknown {
  // A stored result has no undefined fields.
  return JSON.parse(JSON.stringify({ counts, phases, faults, summary }));
}

/**
 * The run after its replay, if it needs one. A difference is recorded in the result. The replay of a failure takes the
 * call sites, and its messages replace those of the first run. If it has repeated an `earlier` run, only a case gets
 * them now, since this thread has its serial runs; others wait for `storeCallSites`.
 */
export async function replayed(
  first: Run,
  resolved: Resolved,
  earlier?: RunResult,
  takesSites = true,
): Promise<Run> {
  const { result } = first;
  if (result.outOfMemory) return first;
  const repeatsEarlier = result.traceHash === earlier?.traceHash && result.validity === earlier?.validity;
  if (repeatsEarlier && resolved.plan.exploredCase === undefined) return first;
  const hasVanished = earlier?.validity === "invalid" && result.validity !== "invalid";
  if (!needsReplay(result, resolved) && !hasVanished) return first;
  const traced = takesSites
    ? await bestEffort("the call sites", () => withCallSites(result, resolved))
    : undefined;
  // Taking call sites may change a stack, or make a long callback so slow that it counts as an endless loop.
  const isKnown = repeatsEarlier || (traced !== undefined && isSame(traced, first));
  const again = isKnown ? undefined : await runMasked(await freshTest(resolved), UNRECORDED);
  // The heap holds the first run too.
  if (again?.result.outOfMemory) return first;
  if (again === undefined || isSame(again, first))
    return traced ? { ...first, messages: traced.messages, files: traced.files ?? [] } : first;
  const difference = (await firstDifference(resolved)) ?? ONLY_THE_FIRST;
  const nondeterminism = `nondeterminism: this seed does not repeat: ${difference}`;
  return { ...first, result: { ...result, nondeterminism, notes: [...result.notes, nondeterminism] } };
}

/** The trace does not cover what a client makes of a reply. */
function isSame(a: Run, b: Run): boolean {
  const valuesOf = ({ history }: Run): string => JSON.stringify(history.events.map(({ value }) => value));
  return a.result.traceHash === b.result.traceHash && valuesOf(a) === valuesOf(b);
}

/** The error for a replay that differs from the stored run. It blames the system if nondeterminism was found. */
export function notRepeated(
  { nondeterminism, outOfMemory }: Pick<RunResult, "nondeterminism" | "outOfMemory">,
  otherwise: string,
): Error {
  if (outOfMemory) return new UsageError(`${otherwise}: ${outOfMemory.reason}`);
  if (nondeterminism === undefined) return new Error(otherwise);
  return new UsageError(
    `${nondeterminism}\nThe program or its clients depend on something outside the simulation; see docs/debugging/replay.md`,
  );
}
