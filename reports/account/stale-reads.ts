/**
 * The read that a member of a replicated dependency answered with old data, and the call that had shown newer data. Only
 * the reads count that were made for the account's operations, or that the failing node had last relied on.
 */
import { serviceName } from "../../core/cluster/traffic/remote-calls.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { covers } from "../../protocols/wire/etcd/keys.ts";
import { accessesIn, changesIn, etcdFields, isRead, type Recorded } from "../../protocols/wire/etcd/store.ts";
import { RANK, type Row } from "../explain/row.ts";
import { stackOf } from "../explain/sender.ts";
import { rowOf } from "./call-rows.ts";
import { type Call, isWrite } from "./calls.ts";
import type { Focus } from "./focus.ts";
import { pathOf } from "./text.ts";

export interface StaleRead {
  readonly read: Call;
  /** The write that the read has missed, or else a read that another member had answered with newer data. */
  readonly newer: Call | undefined;
  readonly evidence: string;
}

/** A node, and the moment at which it did the wrong thing. */
interface Act {
  readonly node: NodeId | undefined;
  readonly time: Nanos;
}

/** `late` is the effect of a leader that had been succeeded, if the failure is about one. */
export function staleReadIn(focus: Focus, late: Call | undefined): StaleRead | undefined {
  const { calls, culprit, until, incident } = focus;
  if (focus.isBroken) return undefined;
  const act: Act = late
    ? { node: late.request.from, time: late.request.sent }
    : { node: culprit?.node, time: Math.min(culprit?.completeTime ?? until, until) };
  const made = calls.filter(
    ({ request: { from, to, sent } }) =>
      from !== CLIENTS && serviceName(from) !== serviceName(to) && sent <= until,
  );
  // A restore takes a store back on purpose.
  if (incident.scene.spans.some(({ needs }) => needs?.includes("backups"))) return undefined;
  for (const own of groupBy(made, ({ request }) => serviceName(request.to)).values()) {
    if (new Set(own.map(({ request }) => request.to)).size < 2) continue;
    const reads = reliedOn(own, act, focus);
    const found = staleInEtcd(reads, own, act) ?? overtaken(reads, own);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The latest first. Of a read that the node repeats in the background, only the last reply counts. */
function reliedOn(calls: readonly Call[], { node, time }: Act, { operations }: Focus): Call[] {
  const answered = calls.filter(
    ({ replies: [reply] }) => (reply?.arrived ?? Infinity) <= time && !reply?.decoded?.isError,
  );
  const background = answered.filter(({ operation, request }) => !operation && request.from === node);
  const last = new Set(new Map(background.map((call) => [call.request.what, call])).values());
  return answered
    .filter((call) => last.has(call) || (call.operation && operations.includes(call.operation)))
    .reverse();
}

/** Revisions prove that a read is stale: the store had made a later change to its keys before the read was sent. */
function staleInEtcd(reads: readonly Call[], calls: readonly Call[], act: Act): StaleRead | undefined {
  const messages = calls.flatMap(({ request, replies }) => [request, ...replies]) as Recorded[];
  const accesses = accessesIn(messages);
  const changes = changesIn(messages, accesses);
  const byExchange = groupBy(accesses.filter(isRead), ({ request }) => request.decoded?.exchange);
  for (const read of reads)
    for (const { step, result, request } of byExchange.get(read.request.decoded?.exchange) ?? []) {
      const missed = changes.find(
        ({ keys, revision = 0, time }) =>
          revision > result.revision && time < request.sent && covers(step.keys, keys),
      );
      if (missed === undefined || step.revision !== undefined) continue;
      // A watch makes up for what the read before it has missed.
      const isMadeUp = messages.some(
        ({ to, arrived, fields }) =>
          to === request.from &&
          (arrived ?? Infinity) <= act.time &&
          fields?.type === "watched" &&
          fields.events.some(({ revision }) => revision === missed.revision),
      );
      if (isMadeUp) continue;
      const exchange = missed.request?.decoded?.exchange;
      const newer = missed.request && calls.find((call) => call.request.decoded?.exchange === exchange);
      return { read, newer, evidence: `stale since revision ${missed.revision}` };
    }
  return undefined;
}

/** In any protocol: another member had given the same reply to the same request, and had since given a different one. */
function overtaken(reads: readonly Call[], calls: readonly Call[]): StaleRead | undefined {
  const alike = groupBy(calls, ({ request }) => request.what);
  const textOf = ({ replies }: Call): string => replies.map(({ what }) => what).join();
  for (const read of reads.filter((call) => !isWrite(call) && !etcdFields(call.request))) {
    const earlier = (alike.get(read.request.what) ?? []).filter(
      ({ replies: [reply] }) => reply && !reply.decoded?.isError && reply.sent < read.request.sent,
    );
    const newer = earlier.findLast(({ request }) => request.to !== read.request.to);
    if (newer === undefined || textOf(newer) === textOf(read)) continue;
    const own = earlier.filter(({ request }) => request.to === newer.request.to);
    if (own.some((call) => textOf(call) === textOf(read)))
      return { read, newer, evidence: `an earlier reply of ${newer.request.to}` };
  }
  return undefined;
}

/** Each row names the member that answered. A line that made both calls is a helper, so its caller is named too. */
export function staleRows({ read, newer, evidence }: StaleRead, focus: Focus): Row[] {
  const row = (call: Call, other: Call | undefined, ...remarks: string[]): Row => {
    const plain = rowOf(call, RANK.essential, focus);
    const shared = stackOf(other?.request ?? {}).map(pathOf);
    const [site, ...callers] = stackOf(call.request);
    const own =
      site && shared.includes(pathOf(site)) && callers.find((each) => !shared.includes(pathOf(each)));
    return {
      ...plain,
      text: `to ${call.request.to}: ${plain.text}`,
      outcome: [plain.outcome, ...remarks].join("; "),
      quotesCallers: true,
      ...(own && { sites: [site, own] }),
    };
  };
  return [...(newer ? [row(newer, read)] : []), row(read, newer, evidence)];
}
