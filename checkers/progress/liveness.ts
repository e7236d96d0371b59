/**
 * Liveness: once the damage is undone, the system must serve again, within a bound.
 *
 * The history tells when: the nemesis invokes `heal-core` (a quorum is healed, the rest stays broken) and `heal-all`
 * when it begins, and completes them with what it saw: `recovered`, nanoseconds until every healed member served,
 * or null if one had not by `bound`; `unserving` then names those that had not. What clients invoke after `heal-all`
 * has completed is the final phase. Its last call, `probe`, names the operations that some node still does not serve.
 * The same bound holds during the load, whenever the system is left alone (standstills.ts).
 */

import type { Checker, Verdict } from "../../core/checker.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { AWAIT_MAJORITY } from "../../core/history/minority.ts";
import type { Json, Nanos, NodeId, Op } from "../../core/history/op.ts";
import { PROBE, probedIn } from "../../core/history/probed.ts";
import { classify, isResponse, mayBeRole, namesDefect, TIMED_OUT } from "../../core/result/error-kinds.ts";
import { seconds } from "../../core/runtime/runtime.ts";
import { calmPeriods, periodAt } from "../../core/timeline/periods.ts";
import { Findings, who } from "../findings.ts";
import { FINAL, FINAL_TIMEOUT } from "../properties/settling.ts";
import { type Excused, excusing } from "./excused.ts";
import { type Allowances, checkStandstills } from "./standstills.ts";
import { Streaks } from "./streaks.ts";

const HEALS: readonly string[] = ["heal-core", "heal-all"];

/** A system need not have a probe, nor a workload final operations. */
const ONLY_PROBED =
  "after the healing every node passed the readiness probe, which without one means only that it runs; no operation of a client followed";

const IF_SLOW = "If the system is only slow, raise --timeout: a recovery may take at least twice that long.";

type Healed = {
  readonly bound: Nanos;
  readonly recovered: Nanos | null;
  /** Empty if the history does not tell. */
  readonly unserving: readonly NodeId[];
  /** Why the last readiness probe of the first of them failed. */
  readonly probeError: string | undefined;
};

/**
 * Every heal must be followed by recovery. In the final phase, no operation may keep failing for `bound` nanoseconds, or
 * take longer than that. Shorter failures are allowed however late they come, since the workload decides how long that phase is.
 * `unknown` if nothing was healed, or if no operation of the final phase succeeded though none had to.
 */
export const liveness: Checker = livenessWith({});

/** The same checker for a run whose plan may explain a lack of service. */
export function livenessWith(allowances: Allowances): Checker {
  return {
    name: "liveness",
    check: (history) => unlessNeverServed(checkLiveness(history, allowances), history),
    withRecovery: (recovery) => livenessWith({ ...allowances, ...recovery }),
  };
}

/** A system that served no operation even before the first fault has had nothing to recover, as with too short a timeout. */
function unlessNeverServed(verdict: Verdict, history: History): Verdict {
  if (verdict.validity !== "invalid" || history.succeeded > 0) return verdict;
  const first = history.nemesis.find(({ f }) => faultCall(f).verb === "start" || HEALS.includes(f));
  const failed = history.client.find(({ completeIndex }) => completeIndex < (first?.index ?? Infinity));
  if (failed === undefined) return verdict;
  const error = failed.error === undefined ? "" : ` (${failed.error.split("\n", 1)[0]})`;
  const reason = `no operation succeeded, not even without a fault${error}; if the system is only slow, raise --timeout`;
  return { checker: verdict.checker, validity: "unknown", reason, checked: 0, anomalies: [] };
}

function checkLiveness(history: History, allowances: Allowances): Verdict {
  const findings = new Findings();
  const evidence: { [heal: string]: Json } = {};
  let checked = 0;
  let begun = 0;
  let usualBound = Infinity;
  let last: { readonly event: Op; readonly healed: Healed } | undefined;
  for (const event of history.nemesis) {
    if (!HEALS.includes(event.f)) continue;
    if (event.type === "invoke") begun = event.index;
    if (event.type !== "ok") continue;
    const healed = healedOf(event.value);
    if (healed === undefined) continue;
    checked++;
    usualBound = Math.min(usualBound, healed.bound);
    evidence[event.f] = { recovered: healed.recovered };
    if (event.f === "heal-all") last = { event, healed };
    if (healed.recovered !== null) continue;
    const what =
      event.f === "heal-core"
        ? "the faults of a quorum of the nodes had been healed"
        : "every fault had been healed";
    const { bound, unserving, probeError } = healed;
    const clientError = lastErrorOf(history, unserving, event.time);
    findings.add(
      "no recovery",
      "liveness",
      [begun, event.index],
      () => {
        const lack = unserving.length > 0 ? `${unserving.join(", ")} did not serve` : "not all nodes served";
        const ofClients = clientError === undefined ? "" : `; clients last got: ${clientError}`;
        const isNew = probeError !== undefined && probeError !== clientError;
        const ofProbe = isNew ? `; the last readiness probe failed: ${probeError}` : "";
        return `by ${seconds(event.time - bound)} ${what}, but ${seconds(bound)} later ${lack}${ofClients}${ofProbe}. ${IF_SLOW}`;
      },
      {
        limitNs: bound,
        ...(unserving.length > 0 && { nodes: unserving }),
        lastError: clientError ?? probeError,
        ...(probeError && { probeError }),
      },
    );
  }
  if (checked === 0) usualBound = allowances.bound ?? Infinity;
  const inLoad = checkStandstills(history, usualBound, allowances, findings);
  if (last === undefined) {
    const doubt = "The run was never healed as a whole.";
    const verdict = findings.verdict("liveness", checked, "heals", { doubt });
    const attempt = history.nemesis.findLast(({ f }) => f === "heal-all");
    return verdict.validity === "unknown" && attempt?.type === "info"
      ? { ...verdict, reason: `the faults could not be healed: ${attempt.error}` }
      : verdict;
  }

  const { event, healed } = last;
  const missingApi = missingApiIn(history);
  const unprobed = checkProbes(history, event, missingApi, findings);
  const finals = history.client.filter(({ f }) => f === FINAL);
  const lastRead = new Map(
    finals.flatMap(({ type, askedNode, invokeIndex }) => (type === "ok" ? [[askedNode, invokeIndex]] : [])),
  );
  // A later round, or a script, may inject faults again.
  const relapse = history.nemesis.find(
    ({ f, index }) => index > event.index && (faultCall(f).verb === "start" || f === AWAIT_MAJORITY),
  );
  // What never succeeded anywhere is in the scope already.
  const excused: Excused[] = (probedIn(history)?.refused ?? []).filter(({ f }) =>
    history.byFunction(f).some(({ type }) => type === "ok"),
  );
  const removed = strings(fields(event.value).removed);
  const served = history.client.filter(({ type, invokeIndex }) => type === "ok" && invokeIndex > event.index);
  const isLeftToOthers = ({ f, askedNode }: Operation): boolean =>
    served.some((each) => each.f === f) &&
    !served.some((each) => each.f === f && each.askedNode === askedNode);
  const streaks = new Streaks();
  /** The failures after the bound that have not lasted for the bound. */
  const brief: Operation[] = [];
  let unread: string | undefined;
  let lacking: string | undefined;
  let successes = 0;
  let operations = 0;
  for (const operation of history.client) {
    if (operation.invokeIndex < event.index || operation.completeIndex > (relapse?.index ?? Infinity))
      continue;
    if (removed.includes(operation.node ?? "")) continue;
    // A run that was cut short has not waited for its open operations.
    const isPending =
      operation.completeIndex === Infinity && history.end - operation.invokeTime <= healed.bound;
    if (history.columns.unfinished && isPending) continue;
    operations++;
    const { f, type, invokeTime, completeTime, invokeIndex, completeIndex, error } = operation;
    const late = completeTime - invokeTime > healed.bound;
    const failingFor = completeTime - (streaks.add(operation) ?? completeTime);
    if (type === "ok") successes++;
    const missing = missingApi(f);
    lacking ??= missing;
    if (missing !== undefined) continue;
    if (!late && (type === "ok" || invokeTime - event.time < healed.bound)) continue;
    // Replicas that converge slowly are read for long, and a follower refuses those reads from the first to the last.
    if (!late && f !== FINAL && isResponse(operation) && isLeftToOthers(operation)) {
      excused.push(operation);
      continue;
    }
    // The state is polled for long, in reads of many requests. Only a node that stays unreadable has failed.
    if (f === FINAL) {
      const mayBeLong = error === TIMED_OUT && completeTime - invokeTime > FINAL_TIMEOUT / 2;
      const isExcused = lastRead.size === 0 ? mayBeLong : mayBeRole(classify(operation, true));
      if ((lastRead.get(operation.askedNode) ?? -1) >= invokeIndex) continue;
      if (history.columns.unfinished && (lastRead.get(operation.askedNode) ?? -1) > event.index) {
        unread ??= `the run ended before the state was read again after an error: ${error}`;
        continue;
      }
      if (isExcused) {
        excused.push(operation);
        continue;
      }
    }
    if (!late && failingFor < healed.bound) {
      brief.push(operation);
      continue;
    }
    findings.add(
      "no progress",
      "liveness",
      [event.index, invokeIndex, completeIndex],
      () => {
        const outcome =
          type === "ok" ? `took ${seconds(completeTime - invokeTime)}` : `ended as ${type} (${error})`;
        const since = seconds(invokeTime - event.time);
        const streak = late ? "" : ` It had kept failing for ${seconds(failingFor)}.`;
        return `${f} by ${who(operation)}, invoked ${since} after all faults were healed at ${seconds(event.time)}, ${outcome}.${streak}`;
      },
      { f, limitNs: healed.bound },
    );
  }
  // The probes repeat an operation until it succeeds or the bound is reached, but they do not read the state.
  const isProbed = probedIn(history) !== undefined;
  const open = brief.findLast((each) => streaks.isOpen(each) && (each.f === FINAL || !isProbed));
  unread ??=
    open &&
    `the last ${open.f} by ${who(open)} failed, and the run ended too soon to tell whether it would keep failing: ${open.error}`;
  const idle = operations > 0 && successes === 0;
  operations += probedIn(history)?.pairs ?? 0;
  const found = findings.verdict("liveness", checked + operations, "heals and final operations", {
    doubt:
      lacking ?? (idle ? "No operation of the final phase succeeded." : (unprobed ?? unread ?? inLoad.doubt)),
    evidence,
  });
  const verdict = inLoad.excused.reduce((sum, each) => excusing(sum, each.why, [each]), found);
  if (verdict.validity === "valid" && operations === 0) return { ...verdict, reason: ONLY_PROBED };
  return excusing(verdict, "they lasted to the end, but look like deliberate refusals", excused);
}

/** Adds the operations that have certainly not recovered, and returns a doubt about any other. */
function checkProbes(
  history: History,
  healed: Op,
  missingApi: (f: string) => string | undefined,
  findings: Findings,
): string | undefined {
  const broken = history.nemesis.find(({ f, type }) => f === PROBE && type === "info");
  if (broken?.type === "info") return `the operations could not be probed: ${broken.error}`;
  const probed = probedIn(history);
  if (probed === undefined) return undefined;
  let doubt: string | undefined;
  for (const { f, node, attempts, succeeded, error, certain } of probed.unserved) {
    const outcome = `${f} on ${node} failed ${attempts - succeeded} of ${attempts} times at the end of the run, with no fault active: ${error}`;
    const missing = missingApi(f);
    if (!certain || namesDefect(error) || missing !== undefined) {
      doubt ??= missing ?? outcome;
      continue;
    }
    const own = history.byFunction(f).filter((operation) => operation.askedNode === node);
    const lastRight = own.findLast(({ type }) => type === "ok");
    const culprit = own.find(
      (each) => each.error === error && each.invokeIndex > (lastRight?.invokeIndex ?? -1),
    );
    const shown = culprit === undefined ? [] : [culprit.invokeIndex, culprit.completeIndex];
    findings.add("no recovery", "liveness", [...shown, healed.index, probed.event.index], () => outcome, {
      against: undefined,
      ...(culprit && { culprit: culprit.completeIndex }),
      lastRight: lastRight?.completeIndex,
      f,
      signature: f,
      replica: node,
      error,
      limitNs: probed.bound,
    });
  }
  return doubt;
}

/**
 * If the system lacks a gRPC method, gives the doubt for each function that has never succeeded. Waiting cannot help the
 * function that calls the method, nor those that depend on it, as a release depends on an acquire.
 */
function missingApiIn({ client }: History): (f: string) => string | undefined {
  const served = new Set<string>();
  for (const { f, type } of client) if (type === "ok") served.add(f);
  const refused = client.find(({ f, error }) => !served.has(f) && error?.startsWith("UNIMPLEMENTED: "));
  const doubt =
    refused && `the system lacks an API that ${refused.f} needs (${refused.error}); choose another workload`;
  return (f) => (served.has(f) ? undefined : doubt);
}

/** The error of the last request to one of these nodes, if that request failed while no fault was in force. */
function lastErrorOf(history: History, nodes: readonly NodeId[], before: Nanos): string | undefined {
  const last = history.client.findLast(
    ({ askedNode = "", invokeTime }) => nodes.includes(askedNode) && invokeTime < before,
  );
  return last && periodAt(calmPeriods(history), last.invokeTime) && last.error?.split("\n", 1)[0];
}

function healedOf(value: Json): Healed | undefined {
  const { bound, recovered, unserving, probeError } = fields(value);
  if (typeof bound !== "number" || (typeof recovered !== "number" && recovered !== null)) return undefined;
  return {
    bound,
    recovered,
    unserving: strings(unserving),
    probeError: typeof probeError === "string" ? probeError : undefined,
  };
}
