/**
 * The rows of etcd's leases and watches, whose calls belong to no request. A run has many, so the account follows those
 * that lost something, on the node that failed, and prefers the keys that the failure is about.
 */
import { END_STATE, MISSING_KEY, newReplica } from "../../../checkers/end-state/checkers.ts";
import { mentions } from "../../../core/cluster/traffic/decoded.ts";
import { serviceName } from "../../../core/cluster/traffic/remote-calls.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import type { MessageRecord } from "../../../core/result.ts";
import type { Keys } from "../../../protocols/wire/etcd/keys.ts";
import { leasesIn, unreportedDeletions } from "../../../protocols/wire/etcd/leases.ts";
import { accessesIn, changesIn, etcdFields, type Recorded } from "../../../protocols/wire/etcd/store.ts";
import { factsOf } from "../../explain/incident.ts";
import { RANK } from "../../explain/row.ts";
import type { Background } from "../background.ts";
import { rowOf } from "../call-rows.ts";
import type { Focus } from "../focus.ts";
import { overlap } from "../shared-data.ts";
import { Difference } from "./difference.ts";
import { keyThreads } from "./key-threads.ts";
import { leaseThreads } from "./lease-threads.ts";
import { type Source, type Thread, type Told, wrongFamily } from "./thread.ts";
import { watchThreads } from "./watch-threads.ts";

/** The ranks of a thread's core, support and asides, by how closely it bears on the failure. */
const RANKS = {
  leading: [RANK.essential, RANK.result, RANK.write],
  likely: [RANK.result, RANK.write, RANK.context],
  beside: [RANK.essential, RANK.context, RANK.detail],
  possible: [RANK.read, RANK.detail, RANK.detail],
} as const;

const WEIGHTS = { lasting: 4, passing: 1, none: 0 } as const;

interface Candidate {
  readonly thread: Thread;
  readonly store: string;
  /** Whether the failure names it, or the wrong result was made from its keys. */
  readonly isAbout: boolean;
  /** Whether the operations of the account read or write its keys. */
  readonly isTouched: boolean;
}

/** Other rows stand for the `shown` requests. */
export function etcdBackground(focus: Focus, shown: ReadonlySet<MessageRecord>): Background {
  const candidates = sourcesOf(focus).flatMap(candidatesIn);
  const score = ({ thread, isAbout, isTouched }: Candidate): number =>
    WEIGHTS[thread.trouble] + (isAbout ? 4 : 0) + (isTouched || mayBeStale(thread, focus) ? 1 : 0);
  const isOwn = ({ thread }: Candidate): number => Number(thread.node === failingNode(focus));
  const diagnosed = diagnosedAmong(candidates);
  const [first, ...others] =
    diagnosed.length > 0
      ? diagnosed
      : candidates
          .filter((each) => score(each) > 0)
          .sort(
            (a, b) =>
              score(b) - score(a) || isOwn(b) - isOwn(a) || b.thread.period.from - a.thread.period.from,
          );
  if (first === undefined || isBystander(first.thread, focus)) return { rows: [], requests: new Set() };
  const { thread } = first;
  const prominence = prominenceOf(first, focus);
  // Of two watchers that missed the change in different ways, either may be the one behind the result.
  const rival = diagnosed.find(
    (other) => other.thread.kind === "watch" && other.thread.diagnosis?.title !== thread.diagnosis?.title,
  );
  const second = diagnosed.length > 0 ? rival : others.find((other) => addsTo(first, other, focus));
  const ranked = (each: Thread | undefined, ranks: readonly number[]): Told[] =>
    each?.rows().map((row) => ({ ...row, rank: ranks[row.rank] ?? RANK.detail })) ?? [];
  const told = [
    ...ranked(thread, RANKS[prominence]),
    ...ranked(second?.thread, second?.isAbout ? [RANK.result] : RANKS.possible),
  ]
    .filter(({ rank, request }) => rank < RANK.detail && !(request && shown.has(request)))
    .filter((row, i, all) => !row.request || all.findIndex(({ request }) => request === row.request) === i);
  const trouble = {
    ...thread.period,
    node: thread.node,
    store: first.store,
    isLeading: prominence === "leading",
  };
  return {
    rows: told.map(({ request: _, ...row }) =>
      row.role === "fault" ? { ...row, rank: RANK.essential } : row,
    ),
    requests: new Set(told.flatMap(({ request }) => request ?? [])),
    ...(thread.trouble !== "none" && prominence !== "possible" && { trouble }),
    diagnosis: rival ? undefined : thread.diagnosis,
  };
}

/** Whether it lost nothing, while a fault hit the call of another service to its own. That caller is the story. */
function isBystander({ trouble, diagnosis, node }: Thread, { hits }: Focus): boolean {
  const own = serviceName(node);
  return (
    trouble === "none" &&
    diagnosis === undefined &&
    hits.some(
      ({ request: { from, to } }) => serviceName(to) === own && from !== CLIENTS && serviceName(from) !== own,
    )
  );
}

function diagnosedAmong(candidates: readonly Candidate[]): Candidate[] {
  const all = candidates.filter(({ thread }) => thread.diagnosis !== undefined);
  const most = Math.max(...all.map(({ thread }) => thread.evidence ?? 0));
  return all.filter(({ thread }) => (thread.evidence ?? 0) === most);
}

function mayBeStale({ kind, trouble }: Thread, { incident }: Focus): boolean {
  return kind === "watch" && trouble === "lasting" && incident.verdict.checker === newReplica.name;
}

function prominenceOf({ thread, isAbout, isTouched }: Candidate, focus: Focus): keyof typeof RANKS {
  const { culprit, calls, hits, isBroken } = focus;
  const isLasting = thread.trouble === "lasting";
  if (isAbout) return isLasting ? "leading" : "likely";
  if (isLasting && thread.isInOperation) return "beside";
  // A fault that was aimed at an operation is the likelier cause.
  if (hits.some(({ operation, hitBy }) => operation && hitBy)) return "possible";
  const isFromMemory =
    culprit?.type === "ok" &&
    !calls.some(({ operation, request }) => operation === culprit && request.from !== CLIENTS);
  if (isLasting) return isTouched || isFromMemory || mayBeStale(thread, focus) ? "leading" : "likely";
  return isTouched || (isBroken && thread.node === failingNode(focus)) ? "likely" : "possible";
}

/** Whether the core of another thread is worth a row beside the `first`. */
function addsTo(first: Candidate, { thread, isAbout }: Candidate, focus: Focus): boolean {
  if (mayBeStale(first.thread, focus) && thread.kind !== "watch") return isAbout;
  if (thread.kind === first.thread.kind && overlap(thread.keys, first.thread.keys)) return false;
  if (thread.kind === "key") return isAbout && first.thread.trouble !== "lasting";
  return thread.trouble === "lasting" && (isAbout || !first.isAbout);
}

function failingNode({ incident, culprit }: Focus): NodeId | undefined {
  const { replica, node } = factsOf(incident);
  return [replica, node, culprit?.node].find((name) => typeof name === "string");
}

/** A watch keeps only its own node informed, while every node sees the end of a lease. */
function mayHaveMisled(node: NodeId, focus: Focus): boolean {
  const failing = failingNode(focus);
  // Behind a broken minority, what a replica reads from the store may be stale because its writer is.
  if (factsOf(focus.incident).without !== undefined) return true;
  return failing === undefined || node === failing || serviceName(node) !== serviceName(failing);
}

function candidatesIn(source: Source): Candidate[] {
  const { messages, accesses, focus } = source;
  const leases = leasesIn(messages, accesses, {
    time: focus.until,
    lacks: (key) => wrongFamily(focus, MISSING_KEY, key)?.includes(key) === false,
  });
  const changes = [...changesIn(messages, accesses), ...unreportedDeletions(leases)].sort(
    (a, b) => a.time - b.time,
  );

  const keysOf = (some: readonly unknown[]): Keys[] =>
    accesses.flatMap(({ step, request }) => {
      const operation = source.operationOf(request);
      return step.type !== "txn" && operation && some.includes(operation) ? step.keys : [];
    });
  const [read, touched] = [keysOf([focus.culprit]), keysOf([...focus.operations, ...focus.incident.witness])];
  const { explanation, facts, guarantee } = focus.incident.anomaly;
  if (typeof facts?.prefix === "string") read.push({ key: facts.prefix, isPrefix: true });
  const { replica, actual = null, expected = null } = facts ?? {};
  const difference = guarantee === END_STATE ? new Difference(actual, expected, accesses) : undefined;
  return [
    ...watchThreads(
      source,
      changes,
      (node) => mayHaveMisled(node, focus),
      (node) => (node === replica ? difference : undefined),
    ),
    ...leaseThreads(source, leases).filter(({ period }) => period.until < focus.compared),
    ...keyThreads(source, leases),
  ].map((thread) => ({
    thread,
    store: source.service,
    isAbout:
      thread.diagnosis !== undefined ||
      overlap(thread.keys, read) ||
      thread.names.some((name) => mentions(explanation, name)),
    isTouched: overlap(thread.keys, touched),
  }));
}

/** One for each service that speaks etcd's API. */
function sourcesOf(focus: Focus): Source[] {
  const { calls, incident, until } = focus;
  const stores = new Map<number | undefined, NodeId>();
  for (const { request } of calls) if (etcdFields(request)) stores.set(request.connection, request.to);
  if (stores.size === 0) return [];
  const byRequest = new Map(calls.map((call) => [call.request, call]));
  const all = (incident.run.messages ?? [])
    .filter(({ sent }) => sent <= until)
    .sort((a, b) => a.sent - b.sent);
  return [...new Set([...stores.values()].map(serviceName))].map((service) => {
    const messages = all.filter(
      ({ connection }) => serviceName(stores.get(connection) ?? "") === service,
    ) as Recorded[];
    const hasOneMember = incident.scene.nodes.filter((node) => serviceName(node) === service).length < 2;
    return {
      focus,
      service,
      messages,
      accesses: accessesIn(messages),
      operationOf: (request) => byRequest.get(request)?.operation,
      memberOf: ({ to }) => (hasOneMember ? "" : ` on ${to}`),
      rowOf(request, rank) {
        const call = byRequest.get(request) ?? { request, replies: [] };
        const row = { ...rowOf(call, rank, focus), request };
        // Other operations have no name in the account.
        const isNamed = focus.operations.some((each) => each === call.operation && each !== focus.culprit);
        return isNamed ? row : { ...row, who: request.from };
      },
    };
  });
}
