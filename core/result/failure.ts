/** What broke, as far as it has to stay the same while the run around it shrinks. */

import { z } from "zod";
import { type Anomaly, precedence } from "../checker.ts";
import { fields } from "../history/fault-spans.ts";
import type { Operation } from "../history/history.ts";
import { probedIn } from "../history/probed.ts";
import { CRASH, type NodeEnd, type RunResult, withSignature } from "../result.ts";
import type { Run } from "../runner/run.ts";
import { ASSERTIONS } from "./assertions/verdict.ts";

export const FailureFields = z.object({ checker: z.string(), anomaly: z.string() });
/**
 * The signature of a failure: the checker and the name of the anomaly. Two runs fail in the same way if they share one.
 */
export interface Failure extends Readonly<z.infer<typeof FailureFields>> {}
export const Failure: z.ZodType<Failure> = FailureFields;

/** What only those see who look inside the cluster, besides invariants. */
const INSIDE: ReadonlySet<string> = new Set(["ground-truth", "progress", ASSERTIONS, CRASH]);

/** Observers of a system's own rules are called "invariants", or end so. */
function isInvariants(checker: string): boolean {
  return checker.endsWith("invariants");
}

/** Checkers of what a cluster may fail in for too many reasons to stand for what else broke. */
export const LIVENESS: ReadonlySet<string> = new Set(["liveness", "progress", "conditions"]);

/** The checker that finds lost writes. The workload's own checker often sees the same as a wrong read. */
export const DURABILITY = "durability";

/** Whether clients could tell. */
export function isSeen(checker: string): boolean {
  return !INSIDE.has(checker) && !isInvariants(checker);
}

/** Whether a client was answered wrongly. */
export function hasSymptom(result: RunResult): boolean {
  return failuresOf(result).some(({ checker }) => isSeen(checker) && !LIVENESS.has(checker));
}

/** Whether the clients' own operations prove a wrong response. */
export function hasWitness({ verdicts }: RunResult): boolean {
  return verdicts
    .filter(({ checker, validity }) => validity === "invalid" && isSeen(checker) && !LIVENESS.has(checker))
    .some(({ anomalies }) => anomalies.some((anomaly) => precedence(anomaly) === 0));
}

/** The failure that a result's summary names; undefined if it holds none. */
export function failureOf(result: RunResult): Failure | undefined {
  return failuresOf(result)[0];
}

/** All failures that a result holds, in the order in which they are reported. */
export function failuresOf(result: RunResult): readonly Failure[] {
  const crashes = result.nodeEnds.filter(({ kind }) => kind === "crash");
  const found = result.verdicts.flatMap(({ checker, validity, anomalies }) =>
    validity === "invalid" ? anomalies.map((anomaly) => ({ checker, anomaly })) : [],
  );
  found.sort((a, b) => precedence(a.anomaly) - precedence(b.anomaly));
  return [
    ...crashes.map((end) => ({ checker: CRASH, anomaly: kindOf(end) })),
    ...found.map(({ checker, anomaly }) => ({ checker, anomaly: anomaly.name })),
  ];
}

/** What a new run of a real failure may show. One bug has several symptoms, and each run shows a random one of them. */
export function symptomsAmong(failures: readonly Failure[]): readonly Failure[] {
  return failures.filter(({ checker }, i) => i === 0 || !LIVENESS.has(checker));
}

/** Whether a result holds `failure`, perhaps among others. */
export function shows(result: RunResult, failure: Failure): boolean {
  if (failure.checker === CRASH) return crashOf(result, failure) !== undefined;
  return anomaliesOf(result, failure.checker).some(({ name }) => name === failure.anomaly);
}

/** The first crash of the kind that `failure` names, if it names one. */
export function crashOf({ nodeEnds }: RunResult, { checker, anomaly }: Failure): NodeEnd | undefined {
  // Earlier releases named a native crash by the last line of its log.
  const formerKindOf = ({ signature: _, ...end }: NodeEnd): string => kindOf(withSignature(end));
  const isSame = (end: NodeEnd): boolean =>
    kindOf(end) === anomaly || (end.signal !== undefined && formerKindOf(end) === anomaly);
  return checker === CRASH ? nodeEnds.find((end) => end.kind === "crash" && isSame(end)) : undefined;
}

/**
 * What of `failures` a result holds, the first of them. An observer may end with the first rule that it sees broken,
 * and which that is differs from run to run: one stands for all. A cluster that does not go on may fail in several ways,
 * too, and a broken rule is reason enough for it.
 */
export function sameFailure(failures: readonly Failure[], result: RunResult): Failure | undefined {
  const same = failures.find((failure) => shows(result, failure));
  if (same !== undefined) return same;
  const hasStopped = failures.some(({ checker }) => LIVENESS.has(checker));
  const isBroken = hasStopped || failures.some(({ checker }) => isInvariants(checker));
  return failuresOf(result).find(
    ({ checker }) => (hasStopped && LIVENESS.has(checker)) || (isBroken && isInvariants(checker)),
  );
}

/** The last event that `failure` is proved by; undefined if it names none. The earliest such proof counts. */
export function lastWitness(result: RunResult, { checker, anomaly }: Failure): number | undefined {
  const ends = anomaliesOf(result, checker)
    .filter(({ name, witness }) => name === anomaly && witness.length > 0)
    .map(({ witness }) => Math.max(...witness));
  return ends.length === 0 ? undefined : Math.min(...ends);
}

/** The operations by which a run was first seen to fail in this way; of what showed inside, the last one before. */
export function proofOf(
  { result, history }: Pick<Run, "result" | "history">,
  failure: Failure,
): readonly Operation[] {
  const end = lastWitness(result, failure);
  const { witness = [] } =
    anomaliesOf(result, failure.checker).find(
      (each) => each.name === failure.anomaly && Math.max(...each.witness) === end,
    ) ?? {};
  const proof = history.client.filter(
    (op) => witness.includes(op.invokeIndex) || witness.includes(op.completeIndex),
  );
  if (proof.length > 0) return proof;
  const inside = result.verdicts.find(({ checker }) => checker === failure.checker)?.evidence ?? null;
  const time =
    failure.checker === CRASH
      ? result.nodeEnds.find(({ kind }) => kind === "crash")?.time
      : fields(inside).time;
  return history.client.filter(({ invokeTime }) => typeof time !== "number" || invokeTime <= time).slice(-1);
}

/**
 * Whether a cluster is blamed for not serving an operation that failed without asking it: a part of a script may release
 * a lock that it never acquired. In the simulator, every answer takes time.
 */
export function isUnasked(run: Pick<Run, "result" | "history">, failure: Failure): boolean {
  return (
    failure.checker === "liveness" &&
    failure.anomaly === "no progress" &&
    proofOf(run, failure).some(({ invokeTime, completeTime }) => completeTime === invokeTime)
  );
}

/** Whether a wrong response came only to the probes, whose operations are in neither the script nor the history. */
export function isProbed({ result, history }: Pick<Run, "result" | "history">, failure: Failure): boolean {
  const witness = LIVENESS.has(failure.checker) ? undefined : lastWitness(result, failure);
  return witness !== undefined && witness === probedIn(history)?.event.index;
}

/** What one checker has found. */
export function anomaliesOf({ verdicts }: RunResult, checker: string): readonly Anomaly[] {
  return verdicts
    .filter((verdict) => verdict.checker === checker && verdict.validity === "invalid")
    .flatMap(({ anomalies }) => anomalies);
}

function kindOf({ signature, reason }: NodeEnd): string {
  return signature ?? reason;
}
