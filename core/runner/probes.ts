/**
 * Tries each operation of the workload on each node, until it works or the bound of the recovery has passed.
 *
 * Probes come after the final reads, since a new write may overwrite a lost one or wake a stuck worker. So that those
 * reads stay final for every checker, the history gets only the result.
 */

import type { Fault } from "../fault.ts";
import { faultSpans } from "../history/fault-spans.ts";
import type { History, Operation } from "../history/history.ts";
import type { Call, Nanos, NodeId, Outcome } from "../history/op.ts";
import type { Probed, ProbeResponse, Unserved } from "../history/probed.ts";
import { namesAssertion } from "../result/assertions/thrown.ts";
import { classify, faultStarts, isMalfunction, isResponse, mayBeRole } from "../result/error-kinds.ts";
import { MILLISECOND, type Runtime, SECOND } from "../runtime/runtime.ts";
import { wait } from "../runtime/wait.ts";
import { withAbsentErrors } from "../timeline/absences.ts";
import { destructiveAmong, plannedCauseOf } from "../timeline/planned.ts";
import { lacksSpace, symptomOf } from "../timeline/symptoms.ts";
import type { Probe, SessionProbe } from "../workload.ts";

export interface Probing {
  readonly probes: readonly Probe[];
  readonly sessionProbes?: readonly SessionProbe[];
  readonly nodes: readonly NodeId[];
  /** The run so far. */
  readonly history: History;
  readonly faults?: readonly Fault[];
  readonly runtime: Runtime;
  readonly bound: Nanos;
  readonly timeout: Nanos;
  /** Set for a replicated store, whose followers may refuse clients with any status. */
  readonly store?: { readonly followersRefuse: boolean } | undefined;
  invoke(node: NodeId, call: Call): Promise<Outcome>;
  /** Whether the run has failed anyway, so that waiting is not worth its time. */
  isOver(): boolean;
}

/** Successes in a row that are needed after faults: a pool may have kept a few broken connections for good. */
const STREAK = { usual: 5, afterMalfunction: 20 };
/** Without faults there is nothing to recover from, so a doubt about what a node never served gets only this many rounds. */
const ROUNDS_OF_DOUBT = 12;
const PAUSE_PER_ROUND: Nanos = 25 * MILLISECOND;

interface Pair {
  readonly probe: Probe & Partial<SessionProbe>;
  readonly node: NodeId;
  /** The operations of the same function in the history, on all nodes. */
  readonly earlier: readonly Operation[];
  attempts: number;
  succeeded: number;
  /** How long each success took. */
  readonly latencies: Nanos[];
  /** Successes that are still needed. */
  needed: number;
  failure?: Exclude<Outcome, { readonly type: "ok" }>;
}

/** The probes of the functions that have worked in a run with faults. */
export function dueAmong(probes: readonly SessionProbe[] = [], history: () => History): SessionProbe[] {
  const past = probes.length > 0 ? history() : undefined;
  if (past === undefined || faultStarts(past).length === 0) return [];
  return probes.filter((probe) => earlierOf(probe, past).some(({ type }) => type === "ok"));
}

function earlierOf({ f, showsService }: Pair["probe"], history: History): readonly Operation[] {
  const all = withAbsentErrors(history.byFunction(f), history);
  return showsService ? all.filter((each) => each.type !== "ok" || showsService(each)) : all;
}

export async function probeAll(probing: Probing): Promise<Probed> {
  const { nodes, history, runtime } = probing;
  const probes: Pair["probe"][] = [...probing.probes, ...(probing.sessionProbes ?? [])];
  const bound = Math.max(probing.bound, ...probes.map(({ within = 0 }) => within));
  const hadFaults = faultStarts(history).length > 0;
  const pairs = probes.flatMap((probe) => {
    const earlier = earlierOf(probe, history);
    // A session may take long, and the single calls have shown the state of the connections.
    const needed = hadFaults && !probe.play ? STREAK.usual : 1;
    return nodes.map(
      (node): Pair => ({ probe, node, earlier, attempts: 0, succeeded: 0, latencies: [], needed }),
    );
  });
  const random = runtime.random.fork("probes");
  let serial = history.events.length;
  const responses: ProbeResponse[] = [];
  const untilFailure = async (pair: Pair): Promise<void> => {
    const { probe, node } = pair;
    for (; pair.needed > 0; pair.needed--, pair.succeeded++) {
      pair.attempts++;
      serial++;
      const call = { f: probe.f, value: null, ...probe.draw?.(serial, random.fork(serial)) };
      const send = (each: Call): Promise<Outcome> => probing.invoke(node, each);
      const sent = runtime.clock.monotonic();
      const outcome = await (probe.play ? probe.play(send, () => ++serial) : send(call));
      if (outcome === undefined) {
        pair.needed = 0;
        return;
      }
      if (outcome.type === "ok") {
        if (!probe.play) pair.latencies.push(runtime.clock.monotonic() - sent);
        if (probe.isChecked) responses.push({ f: call.f, node, input: call.value, output: outcome.value });
        continue;
      }
      pair.failure = outcome;
      if (hadFaults && !probe.play && isMalfunction(classify(outcome, probe.isRead).kind))
        pair.needed = STREAK.afterMalfunction;
      return;
    }
  };
  const began = runtime.clock.monotonic();
  let open = pairs;
  for (let round = 1; ; round++) {
    const waited = runtime.clock.monotonic() - began;
    const isLate = waited >= bound;
    for (const pair of open) await untilFailure(pair);
    const found = pairs.map((pair) => unservedOf(pair, pairs, probing));
    // A node that rightly refuses may yet become the one that serves.
    open = pairs.filter(({ probe, needed }) => needed > 0 && found.some((each) => each?.f === probe.f));
    const unserved = found.filter((each) => each !== undefined);
    const isDoubt =
      !hadFaults &&
      round >= ROUNDS_OF_DOUBT &&
      !unserved.some(({ certain }) => certain) &&
      !open.some(hasServed);
    const isViolated = unserved.some(({ error }) => namesAssertion(error));
    // That a store's followers refuse is known from the load, and not guessed from the text of their errors.
    const isExplained = ({ probe }: Pair): boolean =>
      probing.store?.followersRefuse === true &&
      pairs.some((each) => each.probe === probe && each.succeeded > 0);
    const refused = pairs.flatMap((pair, i) => {
      const { probe, node, succeeded, failure } = pair;
      const isExcused = failure && succeeded === 0 && found[i] === undefined && !isExplained(pair);
      return isExcused ? { f: probe.f, node, error: failure.error } : [];
    });
    if (open.length === 0 || isViolated || isLate || isDoubt || probing.isOver())
      return {
        bound,
        pairs: pairs.length,
        unserved: unserved.map((each) => ({ ...each, certain: each.certain && isLate })),
        ...(refused.length > 0 && { refused }),
        ...(responses.length > 0 && { responses }),
      };
    await wait(runtime, Math.min(round * PAUSE_PER_ROUND, SECOND));
  }
}

export function unconditionalAmong(probes: readonly Probe[] = []): string[] {
  return probes.flatMap(({ f, isUnconditional }) => (isUnconditional ? f : []));
}

function hasServed({ earlier, node }: Pair): boolean {
  return earlier.some(({ askedNode, type }) => askedNode === node && type === "ok");
}

/** Undefined if the node serves the operation, or refuses it as a correct system may. */
function unservedOf(pair: Pair, all: readonly Pair[], probing: Probing): Unserved | undefined {
  const { history, timeout, store, nodes, faults = [] } = probing;
  const { probe, node, earlier, attempts, succeeded, needed, failure } = pair;
  if (needed === 0 || failure === undefined) return undefined;
  const unserved = (certain: boolean): Unserved => ({
    f: probe.f,
    node,
    attempts,
    succeeded,
    error: failure.error,
    certain,
  });
  if (namesAssertion(failure.error)) return unserved(false);
  const error = classify(failure, probe.isRead);
  const successes = earlier.filter(({ type }) => type === "ok");
  const serving = all.filter((other) => other.probe === probe && other.succeeded > 0).length;
  // An operation that never worked anywhere may be the workload's mistake.
  const hasWorked = serving > 0 || successes.length > 0;
  const together = (): number => servedTogether(earlier, history, store !== undefined);
  // A leader that was replaced may have served beside its successor.
  const mayFollow = store && succeeded === 0 && serving === 1 && together() <= Math.min(2, nodes.length - 1);
  if (mayFollow && !servedAlike(earlier, history)) {
    if (isResponse(failure)) return undefined;
    if (followersHold(pair, all, history)) return unserved(false);
  }
  if (isMalfunction(error.kind)) {
    // The probes may be the only successes, or faults may have kept the history's successes few.
    const mayBeSlow =
      error.kind === "timeout" &&
      [
        successes.map(({ invokeTime, completeTime }) => completeTime - invokeTime),
        all.flatMap((other) => (other.probe === probe ? other.latencies : [])),
      ].some((latencies) => 2 * latencies.filter((each) => each > timeout / 4).length > latencies.length);
    return unserved(succeeded === 0 && hasWorked && !mayBeSlow);
  }
  if (succeeded > 0) return undefined;
  const servesElsewhere = serving > 0 && serving >= together();
  if (servesElsewhere) return mayBeRole(error) ? undefined : unserved(false);
  // A client that knows that a write has failed may still say that the store is unavailable.
  if (serving === 0 && symptomOf("fail", failure.error) === "unavailable") return unserved(hasWorked);
  const hadFaults = faultStarts(history).length > 0;
  // No store is full on purpose.
  if (serving === 0 && hasWorked && lacksSpace(failure.error) && !hadFaults) return unserved(true);
  const mustServe =
    probe.isUnconditional &&
    hasWorked &&
    (serving === 0 || together() === nodes.length) &&
    plannedCauseOf(failure.error, faultSpans(history), destructiveAmong(faults)) === undefined;
  // If the node served the load to its end, it may object only to the probe's argument.
  if (mustServe && earlier.findLast(({ askedNode }) => askedNode === node)?.error !== undefined)
    return unserved(true);
  if (error.kind !== "refusal") return unserved(hasWorked && hadFaults);
  if (mustServe) return unserved(false);
  // The state may rightly have changed for good, as when an item is sold out, but seldom just at a fault.
  const refusing = all.filter((other) => other.probe === probe && other.succeeded === 0);
  return refusing.every((other) => refusesSinceFault(other, history)) ? unserved(false) : undefined;
}

/**
 * Whether all followers keep the operation waiting alike, and are not simply hung: the pair's node responds to another
 * operation, or followers have done nothing else since before the first fault.
 */
function followersHold({ probe, node }: Pair, all: readonly Pair[], history: History): boolean {
  const responds = ({ succeeded, failure }: Pair): boolean =>
    succeeded > 0 || (failure !== undefined && isResponse(failure));
  const holds = ({ failure }: Pair): boolean =>
    failure !== undefined && classify(failure, probe.isRead).kind === "timeout";
  const failed = withAbsentErrors(
    history.client.filter(({ type }) => type !== "ok"),
    history,
  );
  const firstFault = faultStarts(history)[0]?.index ?? Infinity;
  const isHabit =
    failed.some((each) => each.invokeIndex < firstFault && classify(each, true).kind === "timeout") &&
    !failed.some(isResponse);
  return (
    all.filter((each) => each.probe === probe && each.succeeded === 0).every(holds) &&
    (isHabit || all.some((each) => each.node === node && responds(each)))
  );
}

/** Whether several nodes served before the first fault, and none failed. Followers then serve too. */
function servedAlike(operations: readonly Operation[], history: History): boolean {
  const firstFault = faultStarts(history)[0]?.index ?? 0;
  const early = operations.filter(({ invokeIndex }) => invokeIndex < firstFault);
  const served = early.filter(({ type, completeIndex }) => type === "ok" && completeIndex < firstFault);
  return (
    new Set(served.map(({ askedNode }) => askedNode)).size > 1 &&
    early.every(({ type, completeIndex }) => type === "ok" || completeIndex > firstFault)
  );
}

/** The most nodes that have served by turns. It is 1 where only a leader serves, however often that changed. */
function servedTogether(operations: readonly Operation[], { nemesis }: History, isStore: boolean): number {
  let most = 1;
  let next = 0;
  /** The nodes that served since the nemesis last acted or one of them took over, the most recent first. */
  let recent: (NodeId | undefined)[] = [];
  const failing = new Set<NodeId | undefined>();
  for (const operation of operations) {
    const { askedNode: node, type, invokeIndex, completeIndex } = operation;
    if (type !== "ok") {
      if (isStore || classify(operation, true).kind !== "refusal") failing.add(node);
      continue;
    }
    // A node that begins to serve may have won an election, and leadership may come back without a new fault.
    if (failing.delete(node)) recent = [];
    for (; (nemesis[next]?.index ?? Infinity) < invokeIndex; next++) recent = [];
    if ((nemesis[next]?.index ?? Infinity) < completeIndex) continue;
    most = Math.max(most, recent.indexOf(node) + 1);
    recent = [node, ...recent.filter((other) => other !== node)];
  }
  return most;
}

/** Whether a node's refusals began with a fault, or with an outage that followed its last success. */
function refusesSinceFault({ probe, node, earlier }: Pair, history: History): boolean {
  const faults = faultStarts(history).map(({ index }) => index);
  const own = earlier.filter((operation) => operation.askedNode === node);
  const refusals = own.filter(
    (each) => each.type !== "ok" && classify(each, probe.isRead).kind === "refusal",
  );
  if ((refusals[0]?.completeIndex ?? Infinity) <= (faults[0] ?? Infinity)) return false;
  const from = own.findLast(({ type }) => type === "ok")?.invokeIndex ?? -1;
  const refusal = refusals.find(({ invokeIndex }) => invokeIndex > from);
  const hadOutage = own.find(({ invokeIndex }) => invokeIndex > from) !== refusal;
  return hadOutage || faults.some((index) => from < index && index < (refusal?.completeIndex ?? Infinity));
}
