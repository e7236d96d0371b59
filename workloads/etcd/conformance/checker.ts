/**
 * Every response, refusals included, is the one that the model of etcd's API gives. The workload sends one request at
 * a time, so the order of the history is the order of execution, but for writes of unknown outcome.
 *
 * After an anomaly that leaves the server's state known, checking goes on: one bug of a real server does not hide the
 * others. It lives here and not in `checkers/` because it speaks the vocabulary of `../request.ts`.
 */

import { Findings, who } from "../../../checkers/findings.ts";
import type { Checker, Facts } from "../../../core/checker.ts";
import { changesMembers } from "../../../core/history/declared.ts";
import { faultCompactions } from "../../../core/history/fault-compactions.ts";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { RequestOp, TxnRequest } from "../client/request.ts";
import { show } from "./difference.ts";
import { checkLimits } from "./limits.ts";
import { COMPACTED, DENIED, FUTURE_REVISION } from "./model/errors.ts";
import { EXPIRING, expire } from "./model/leases.ts";
import { keyOf } from "./model/locks.ts";
import { expectationOf } from "./model/model.ts";
import { INITIAL, type State } from "./model/state.ts";
import {
  accepted,
  type Comparison,
  compareCreation,
  compareOwner,
  compareReply,
  compareTranscript,
  type Mismatch,
  reportsRevision,
} from "./observation.ts";
import { Search, type Step, type Unknown } from "./search.ts";
import { type ApiCall, type ApiRequest, type ApiSignature, mayWrite, ROOT } from "./signature.ts";

const GUARANTEE = "API conformance";

/** One comparison of an operation with the model. */
interface Observation extends Omit<Step, "apply" | "ceiling"> {
  readonly operation: Operation<ApiSignature>;
  /** The store's revision after it, if the response says so. */
  readonly revision?: number;
  compare(state: State): Comparison;
}

export const apiChecker: Checker<ApiSignature> = {
  name: "api",
  check(history, budget) {
    const findings = new Findings();
    const observations = observationsOf(history);
    const ceilings = ceilingsOf(observations);
    const search = new Search(INITIAL, budget);
    let doubt: string | undefined;
    for (const [i, observation] of observations.entries()) {
      const { operation, unknown, compare } = observation;
      const step = (apply: Step["apply"]): Step => ({ unknown, ceiling: ceilings[i] as number, apply });
      const result = search.take(step((state) => exactly(compare(state))));
      if (result === "explained") continue;
      if (result === "out of budget") {
        doubt = `too many writes of unknown outcome: the budget ran out at event ${operation.invokeIndex}`;
        break;
      }
      const fork =
        forkBefore(observation, observations, search) ??
        forbiddenBefore(observation, observations, search, history);
      const [closest] = search.closest(unknown, ceilings[i] as number, (state) => distance(compare(state)));
      const seen = compare(closest as State).mismatch as Mismatch;
      const { name } = fork?.mismatch ?? seen;
      // That an earlier write would explain the response does not prove that it was applied.
      const cause = fork && ` One explanation, which the history does not prove: ${fork.mismatch.detail}.`;
      const witness = [fork?.operation, operation].flatMap((one) =>
        one ? [one.invokeIndex, one.completeIndex] : [],
      );
      findings.add(name, GUARANTEE, witness, () => `${describe(operation)}: ${seen.detail}.${cause ?? ""}`, {
        ...factsOf(fork?.operation ?? operation),
        ...(fork && { inferred: true }),
      });
      const adopted = (state: State) => {
        const { mismatch, after } = compare(state);
        return mismatch?.name === name ? after : undefined;
      };
      if (fork !== undefined || search.take(step(adopted)) !== "explained") break;
    }
    checkHeaders(history, findings);
    const notCompared = checkLimits(history, GUARANTEE, findings);
    const verdict = findings.verdict("api", search.length, "responses", { doubt });
    return notCompared.length > 0 ? { ...verdict, notCompared } : verdict;
  },
};

/** Until a fault may have changed the members, all nodes name one cluster, and each has one id of its own. */
function checkHeaders(history: History<ApiSignature>, findings: Findings): void {
  const probes = history.byFunction("probe").filter((probe) => probe.type === "ok");
  const firstByNode = new Map<string | undefined, (typeof probes)[number]>();
  const firstChange = firstChangeOf(history);
  for (const probe of probes) {
    if (probe.completeIndex > firstChange) break;
    if (!firstByNode.has(probe.node)) firstByNode.set(probe.node, probe);
    const { clusterId, memberId, raftTerm } = probe.output;
    // A node that has just restarted may not know its term yet.
    const lacksTerm = raftTerm < 1 && probe.completeIndex < (history.nemesis[0]?.index ?? Infinity);
    const empty = clusterId === "0" || memberId === "0" || lacksTerm;
    for (const other of firstByNode.values()) {
      const sameMember = other.output.memberId === memberId;
      if (!empty && other.output.clusterId === clusterId && sameMember === (other.node === probe.node))
        continue;
      const explain = () =>
        `${who(probe)} got the header ${show(probe.output)}, and ${who(other)} got ${show(other.output)}.`;
      findings.add(
        "wrong response header",
        GUARANTEE,
        [other.completeIndex, probe.completeIndex],
        explain,
        {},
      );
    }
  }
}

/** The event from which the nemesis may have compacted the store or changed its members. A kill or a partition does neither. */
function firstChangeOf(history: History<ApiSignature>): number {
  return Math.min(
    faultSpans(history).find((span) => span.effect === undefined || changesMembers(span))?.index ?? Infinity,
    faultCompactions(history)[0]?.invokeIndex ?? Infinity,
    history.nemesis.find(({ f }) => f === "heal-core" || f === "heal-all")?.index ?? Infinity,
  );
}

function exactly({ mismatch, after }: Comparison): State | undefined {
  return mismatch === undefined ? after : undefined;
}

/** Of the states that an operation may have met, the one to explain it by: where it has the right revision at least. */
function distance({ mismatch, after }: Comparison): number {
  if (mismatch?.name === "wrong revision" || mismatch?.name === "stale response") return 2;
  return after === undefined ? 1 : 0;
}

/** Of the request that was wrongly served or refused. */
function factsOf({ input, output }: Operation<ApiSignature>): Facts {
  if (input === null || !("request" in input)) return {};
  const error = output !== undefined && "error" in output ? output.error : undefined;
  return { request: input.request.kind, user: input.user || undefined, error };
}

function describe(operation: Operation<ApiSignature>): string {
  if (operation.f === "open-watches" || operation.f === "close-watches" || operation.f === "probe")
    return who(operation);
  const { request, user } = operation.input;
  const as = user === undefined ? "" : user === "" ? " without a token" : ` as ${user}`;
  return `${who(operation)} sent ${show(request)}${as}`;
}

function observationsOf(history: History<ApiSignature>): Observation[] {
  const operations = history.client.filter(({ f, type }) => f !== "probe" && type !== "fail");
  const firstChange = firstChangeOf(history);
  const observations: Observation[] = [];
  const expires = operations.some(
    ({ f, input }) => f === "lease" && "id" in input.request && input.request.id === EXPIRING,
  );
  let unknown: Unknown[] = expires ? [{ identity: "expiry", recurs: true, apply: expire }] : [];
  let busyUntil = -1;
  for (const [i, operation] of operations.entries()) {
    // Only scripts send requests at the same time. Their responses are not used.
    const nextInvoked = operations[i + 1]?.invokeIndex ?? Number.POSITIVE_INFINITY;
    const alone = busyUntil < operation.invokeIndex && operation.completeIndex < nextInvoked;
    if (operation.type === "ok") busyUntil = Math.max(busyUntil, operation.completeIndex);
    if (operation.type === "ok" && alone)
      for (const comparison of comparisonsOf(operation, firstChange < operation.completeIndex)) {
        observations.push({ ...comparison, operation, unknown });
        unknown = [];
      }
    else if (operation.input !== null && "request" in operation.input)
      unknown.push(...effectsOf(operation.input));
  }
  return observations;
}

function comparisonsOf(
  operation: Operation<ApiSignature> & { readonly type: "ok" },
  faulty: boolean,
): Pick<Observation, "compare" | "revision">[] {
  if (operation.f === "probe") return [];
  if (operation.f === "close-watches")
    return operation.output.map((transcript) => ({
      compare: (state) => compareTranscript(state, transcript, faulty),
    }));
  const { user = ROOT } = operation.input;
  if (operation.f === "open-watches") {
    const { input, output } = operation;
    const creations = input.watches.map((request, i) => ({ request, refusal: output[i] ?? null }));
    return creations.map((creation, i) => ({
      compare: (state) => compareCreation(state, creation, creations.slice(0, i), user),
    }));
  }
  const { request } = operation.input;
  const reply = operation.output;
  const compare = (state: State) => compareReply(state, request, reply, { user, faulty });
  if ("error" in reply) return [{ compare }];
  if (request.kind === "lock")
    return [{ compare }, { compare: (state) => compareOwner(state, request, reply) }];
  return [{ compare, ...(reportsRevision(request) && { revision: reply.revision }) }];
}

/** A lock that is given up joins the queue and leaves it. */
function effectsOf({ request, user = ROOT }: ApiCall): Unknown[] {
  if (!mayWrite(request)) return [];
  const requests: ApiRequest[] =
    request.kind === "lock" ? [request, { kind: "unlock", key: keyOf(request) }] : [request];
  return requests.map((write) => ({
    identity: JSON.stringify([write, user]),
    apply(state) {
      const { errors, after } = expectationOf(state, write, user);
      return errors.required.length > 0 ? state : after;
    },
  }));
}

/** The next revision that a write or a read returned. A stale one is reported, and must not hide an earlier write. */
function ceilingsOf(observations: readonly Observation[]): number[] {
  let highest = 0;
  const reported = observations.map(({ revision }) => {
    if (revision === undefined || revision < highest) return undefined;
    highest = revision;
    return revision;
  });
  let next = Number.POSITIVE_INFINITY;
  return reported
    .reverse()
    .map((revision) => {
      next = revision ?? next;
      return next;
    })
    .reverse();
}

/** Observations that are searched for a write that should not have been applied. */
const FORK_DISTANCE = 100;

/**
 * A transaction that its node refused for what it reads, and other nodes applied: the failed observation is
 * right if the writes from there on are replayed with it. One cause thus has one name, whatever shows it first.
 */
function forkBefore(
  failed: Observation,
  observations: readonly Observation[],
  search: Search,
): { readonly mismatch: Mismatch; readonly operation: Operation<ApiSignature> } | undefined {
  for (let i = search.length - 1; i >= Math.max(0, search.length - FORK_DISTANCE); i--) {
    const { operation } = observations[i] as Observation;
    if (operation.f !== "kv" || operation.type !== "ok" || !("error" in operation.output)) continue;
    const { error } = operation.output;
    if (operation.input.request.kind !== "txn" || !(isAboutRevision(error) || error === DENIED)) continue;
    // The node that denied it has not applied it.
    if (error === DENIED && operation.node === failed.operation.node) continue;
    const since = observations.slice(i, search.length);
    const forks = search.statesBefore(i).map((state) => since.reduce(replayElsewhere, state));
    if (forks.every((state) => failed.compare(state).mismatch !== undefined)) continue;
    const detail = `${describe(operation)}, which was refused with "${error}" and applied nevertheless`;
    const name = error === DENIED ? "denied transaction applied" : "refused transaction applied";
    return { mismatch: { name, detail }, operation };
  }
  return undefined;
}

/** A write of unknown outcome that had to be refused, and was applied: it is named as if it had been acknowledged. */
function forbiddenBefore(
  failed: Observation,
  observations: readonly Observation[],
  search: Search,
  history: History<ApiSignature>,
): ReturnType<typeof forkBefore> {
  const earlier = history.client.filter(
    ({ type, invokeIndex }) => type === "info" && invokeIndex < failed.operation.invokeIndex,
  );
  for (const operation of earlier.reverse()) {
    if (operation.input === null || !("request" in operation.input)) continue;
    const { request, user = ROOT } = operation.input;
    const i = observations.findIndex((next) => next.operation.invokeIndex > operation.invokeIndex);
    if (search.length - i > FORK_DISTANCE) break;
    for (const state of search.statesBefore(i)) {
      const { errors, after } = expectationOf(state, request, user);
      if (errors.required.length === 0) continue;
      if (
        failed.compare(observations.slice(i, search.length).reduce(replayElsewhere, after)).mismatch !==
        undefined
      )
        continue;
      const { name } = accepted(state, request, user, errors.required).mismatch as Mismatch;
      const detail = `${describe(operation)}, which was applied instead of being refused with "${errors.required[0]}"`;
      return { mismatch: { name, detail }, operation };
    }
  }
  return undefined;
}

function isAboutRevision(error: string): boolean {
  return error === COMPACTED || error === FUTURE_REVISION;
}

/** As a node does that skips the reads of a transaction, and so checks neither their revisions nor their permissions. */
function replayElsewhere(state: State, { operation: { input } }: Observation): State {
  if (input === null || !("request" in input)) return state;
  const { request, user = ROOT } = input;
  const { errors, after } = expectationOf(
    state,
    request.kind === "txn" ? withoutReads(request) : request,
    user,
  );
  return errors.required.every((error) => request.kind === "txn" && isAboutRevision(error)) ? after : state;
}

function withoutReads(txn: TxnRequest): TxnRequest {
  const writes = (ops: readonly RequestOp[]): RequestOp[] =>
    ops.filter(({ kind }) => kind !== "range").map((op) => (op.kind === "txn" ? withoutReads(op) : op));
  return { ...txn, success: writes(txn.success), failure: writes(txn.failure) };
}
