/**
 * A key that a process put outside of any request, and that stays although it has no use: its process has ended, or has
 * put another in its place. An instance's entry in a registry may do so, and a candidate's in an election.
 */
import { LEFTOVER_KEY } from "../../../checkers/end-state/checkers.ts";
import { patternOf } from "../../../checkers/end-state/keys.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { covers } from "../../../protocols/wire/etcd/keys.ts";
import type { Lease } from "../../../protocols/wire/etcd/leases.ts";
import { isPut, type Write } from "../../../protocols/wire/etcd/store.ts";
import { counted, lasting } from "../../html/format.ts";
import { leaseText } from "./texts.ts";
import {
  isUndisturbed,
  PARTS,
  type Source,
  sentence,
  type Thread,
  type Told,
  wrongFamily,
} from "./thread.ts";

/** The oldest first. */
export function keyThreads(source: Source, leases: readonly Lease[]): Thread[] {
  const { focus } = source;
  const puts = remainingPuts(source);
  const siblings = groupBy(puts, familyOf);
  const byId = new Map(leases.map((lease) => [lease.id, lease]));
  return puts.flatMap((put): Thread[] => {
    const { step, request, time } = put;
    const [{ key }, { from: node }] = [step.keys, request];
    const lease = byId.get(step.lease ?? "");
    if (lease?.end !== undefined) return [];
    const isLeftover = wrongFamily(focus, LEFTOVER_KEY, key)?.includes(key) === true;
    const thread = { kind: "key", node, keys: [{ key }], names: [key] } as const;
    const end = focus.incident.scene.outages.find(
      (each) => each.node === node && each.kind !== "paused" && each.from > time && each.from <= focus.until,
    );
    if (end !== undefined) {
      const clause = `${key} has no lease, and is still there ${lasting(focus.until - end.from)} after the process of ${node} that put it ended`;
      const diagnosis =
        isLeftover && step.lease === undefined ? { title: "Leftover key", clause } : undefined;
      const period = { from: end.from, noticeable: end.from, until: end.from };
      const rows = (): Told[] => putRows(put, lease, source);
      return [{ ...thread, trouble: diagnosis ? "lasting" : "none", period, diagnosis, rows }];
    }
    // A program may well have several such keys from the start.
    const successor = siblings.get(familyOf(put))?.find((other) => other.time > time);
    if (!isLeftover || successor === undefined || isUndisturbed(focus, time, successor.time)) return [];
    const fault = focus.incident.scene.spans.findLast(({ from }) => from <= successor.time);
    const noticeable = Math.max(time, fault?.from ?? 0);
    const state = step.lease === undefined ? `has not deleted ${key}` : `still keeps ${key} alive`;
    const clause = `${node} ${state}, ${lasting(focus.until - successor.time)} after it put another such key`;
    return [
      {
        ...thread,
        trouble: "lasting",
        period: { from: noticeable, noticeable, until: successor.time },
        diagnosis: { title: "Orphaned key", clause },
        rows: () => [
          ...putRows(put, lease, source),
          source.rowOf(successor.request, PARTS.core),
          ...(lease ? renewalRows(lease, key, successor.time, source) : []),
        ],
      },
    ];
  });
}

/** The last put of each key that no call has deleted, if a process made it of its own accord. By time. */
function remainingPuts(source: Source): Write[] {
  const puts = new Map<string, Write>();
  for (const access of source.accesses) {
    const { step, result, request } = access;
    if (step.type === "del" && result !== undefined)
      for (const key of puts.keys()) if (covers(step.keys, { key })) puts.delete(key);
    if (!isPut(access)) continue;
    puts.delete(access.step.keys.key);
    // Only families that the programs keep up by themselves are compared.
    const isCompared = wrongFamily(source.focus, LEFTOVER_KEY, access.step.keys.key) !== undefined;
    const isOwn = request.from !== CLIENTS && (isCompared || source.operationOf(request) === undefined);
    if (isOwn && result !== undefined && !access.step.keepsLease) puts.set(access.step.keys.key, access);
  }
  return [...puts.values()];
}

function familyOf({ step, request }: Write): string {
  return `${request.from} ${patternOf(step.keys.key)}`;
}

function putRows({ step, request }: Write, lease: Lease | undefined, source: Source): Told[] {
  const row = source.rowOf(request, PARTS.core);
  if (step.lease === undefined) return [{ ...row, outcome: `${row.outcome}; the key has no lease` }];
  return lease ? [source.rowOf(lease.grant, PARTS.support), row] : [row];
}

function renewalRows({ id, grant, renewals }: Lease, key: string, since: Nanos, { focus }: Source): Told[] {
  const { length } = renewals.filter(({ sent }) => sent > since);
  const text = `renews ${leaseText(id)} ${counted(length, "more time")}, so ${key} stays`;
  return length === 0 ? [] : [sentence(grant.from, focus.until - 1, text, PARTS.core)];
}
