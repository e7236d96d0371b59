/**
 * Transactions that were refused, because they read at a revision that is gone or yet to come, and took effect all the
 * same: at other members than the one that refused it (etcd-io/etcd#18667). From then on members differ, and whatever
 * else is wrong follows from that.
 */
import type { Findings } from "../findings.ts";
import { described, identity, Origins, show } from "./mismatch.ts";
import { eventsOf } from "./order.ts";
import { type EtcdRecord, partsOf } from "./signature.ts";
import { type Timeline, visitEntries } from "./timeline.ts";

/** Whether there was none. In linear time. */
export function checkRefused(timeline: Timeline, findings: Findings): boolean {
  const { refused: transactions, replies, history } = timeline;
  const refused = new Map<string, EtcdRecord>();
  for (const record of transactions) {
    const parts = [...partsOf(record.input)];
    if (!parts.some((part) => part.kind === "range" && (part.revision ?? 0) > 0)) continue;
    for (const part of parts) if (part.kind === "put") refused.set(identity(part.key, part.value), record);
  }
  if (refused.size === 0) return true;
  const origins = new Origins(history);
  const seen = new Set<EtcdRecord>();
  for (const { record } of replies) {
    visitEntries(record, ({ key, value }) => {
      const writer = value === undefined ? undefined : refused.get(identity(key, value));
      if (writer === undefined || value === undefined || seen.has(writer)) return;
      // Another operation may have written the same value.
      if (origins.writerOf(key, value)?.type !== "fail") return;
      seen.add(writer);
      findings.add(
        "refused transaction took effect",
        "atomic transactions",
        eventsOf(writer, record),
        () =>
          `${described(writer)} failed, as it reads at a revision that could not be read, but ${described(record)} shows what it would have written: ${show(value)} in ${key}.`,
        { key, value },
      );
    });
  }
  return seen.size === 0;
}
