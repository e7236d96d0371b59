/**
 * The leases in the messages of one etcd. The store announces no expiry, so a lease counts as ended only from a message
 * that shows it: the reply to a renewal, or a sign that one of its keys is gone although no call deleted it.
 */
import type { Nanos } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { covers, isOneKey } from "./keys.ts";
import { type Access, type Change, isRead, type Recorded, repliesIn } from "./store.ts";

export interface Lease {
  readonly id: string;
  readonly grant: Recorded;
  /** In seconds. */
  readonly ttl: number;
  /** When the store last granted or renewed it. */
  renewed: Nanos;
  /** The requests, whatever became of them. */
  readonly renewals: Recorded[];
  /** Its keys, or those that it had when it ended, each with the step that attached it. */
  readonly keys: Map<string, Access>;
  /** The request to revoke it, if one arrived. */
  revoke?: Recorded;
  end?: LeaseEnd;
  /** The first reply that said that it does not exist, and arrived. */
  refusal?: Recorded;
}

export interface LeaseEnd {
  /** It had ended by then. */
  readonly time: Nanos;
  /** It is merely `gone` if it was not revoked and its time had not run out, as after a restore. */
  readonly how: "expired" | "revoked" | "gone";
  /** The revision that deleted its keys, if a watch reported it. */
  readonly revision?: number | undefined;
}

/** A look at the store's keys after the last message. */
interface Listing {
  readonly time: Nanos;
  lacks(key: string): boolean;
}

const NOT_FOUND = "requested lease not found";
/** The store starts a lease's time a little before it replies. */
const SLACK: Nanos = SECOND / 10;

/** `messages` are in the order in which they were sent. */
export function leasesIn(
  messages: readonly Recorded[],
  accesses: readonly Access[],
  listing?: Listing,
): Lease[] {
  const ledger = new Ledger(messages);
  let next = 0;
  for (const message of messages) {
    while ((accesses[next]?.time ?? Infinity) <= message.sent) ledger.accessed(accesses[next++] as Access);
    ledger.heard(message);
  }
  if (listing !== undefined) ledger.listed(listing);
  return [...ledger.leases.values()];
}

/** The deletions of keys that went with their leases unseen by any watch. */
export function unreportedDeletions(leases: readonly Lease[]): Change[] {
  return leases.flatMap(({ end, keys }) =>
    end === undefined || end.revision !== undefined || end.how === "gone"
      ? []
      : [...keys.keys()].map((key) => ({
          keys: { key },
          isDelete: true,
          revision: undefined,
          time: end.time,
        })),
  );
}

class Ledger {
  readonly leases = new Map<string, Lease>();
  /** The leases of keys, also after they have ended. */
  readonly #owners = new Map<string, Lease>();
  readonly #replyTo: (request: Recorded) => Recorded | undefined;

  constructor(messages: readonly Recorded[]) {
    this.#replyTo = repliesIn(messages);
  }

  heard(message: Recorded): void {
    const { fields, sent, arrived } = message;
    if (fields?.type === "watched")
      for (const { key, revision, isDelete } of fields.events)
        if (isDelete) this.#lacks(key, revision, sent, true);
    const granted = fields?.type === "grant" ? this.#replyTo(message) : undefined;
    if (granted?.fields?.type === "lease") {
      const { lease: id, ttl } = granted.fields;
      this.leases.set(id, { id, ttl, grant: message, renewed: granted.sent, renewals: [], keys: new Map() });
    }
    const lease = fields && "lease" in fields ? this.leases.get(String(fields.lease)) : undefined;
    if (lease === undefined) return;
    if (fields?.type === "renew") lease.renewals.push(message);
    else if (fields?.type === "revoke" && arrived !== null && lease.end === undefined) {
      const reply = this.#replyTo(message);
      if (reply?.what.includes(NOT_FOUND)) this.#refused(lease, reply);
      else lease.revoke = message;
      if (reply?.fields !== undefined) this.#end(lease, reply.sent);
    } else if (fields?.type === "lease" && fields.ttl === 0) this.#refused(lease, message);
    else if (fields?.type === "lease") {
      lease.renewed = sent;
      // Then its keys went for another reason.
      delete lease.end;
    }
  }

  accessed(access: Access): void {
    const { step, result, reply, time } = access;
    if (isRead(access)) {
      const { step, result } = access;
      const isWhole = !step.isFiltered && !step.isSerializable && result.count === result.versions.length;
      if (!isWhole || step.revision !== undefined) return;
      for (const key of this.#owners.keys())
        if (covers(step.keys, { key }) && !result.versions.some((each) => each.key === key))
          this.#lacks(key, result.revision, time);
    } else if (step.type === "txn" && result?.type === "decided" && result.succeeded) {
      for (const { keys, target, relation, operand } of step.comparisons)
        if (isOneKey(keys) && /create|version|mod/.test(target) && relation === "=" && operand === 0)
          this.#lacks(keys.key, result.revision, time);
    } else if (step.type === "del" && !(result?.type === "deleted" && result.count === 0)) {
      for (const key of this.#owners.keys()) if (covers(step.keys, { key })) this.#detach(key);
    } else if (step.type === "put" && !step.keepsLease) {
      const lease = this.leases.get(step.lease ?? "");
      if (result !== undefined || !reply?.what.includes(NOT_FOUND)) this.#detach(step.keys.key);
      else if (lease !== undefined) this.#refused(lease, reply);
      if (lease === undefined || result === undefined) return;
      lease.keys.set(step.keys.key, access);
      this.#owners.set(step.keys.key, lease);
    }
  }

  listed({ time, lacks }: Listing): void {
    for (const key of this.#owners.keys()) if (lacks(key)) this.#lacks(key, Infinity, time);
  }

  #detach(key: string): void {
    const lease = this.#owners.get(key);
    if (lease?.end === undefined) lease?.keys.delete(key);
    this.#owners.delete(key);
  }

  /** The store lacks a key at a revision. If `isDeletion`, that revision deleted it. */
  #lacks(key: string, revision: number, time: Nanos, isDeletion = false): void {
    const lease = this.#owners.get(key);
    if (lease === undefined || revision <= Number(lease.keys.get(key)?.result?.revision)) return;
    // A key that goes earlier says nothing of its lease: a call deleted it, or the store lost it.
    if (lease.end === undefined && lease.revoke === undefined && !hasRunOut(lease, time)) return;
    this.#end(lease, time);
    if (isDeletion && lease.end) lease.end = { ...lease.end, revision };
  }

  #refused(lease: Lease, reply: Recorded): void {
    const revision = reply.fields?.type === "lease" ? reply.fields.revision : Infinity;
    // An expiry would have deleted its keys in a later revision, so this store has gone back to an earlier state.
    if ([...lease.keys.values()].some(({ result }) => revision < Number(result?.revision)))
      lease.end ??= { time: reply.sent, how: "gone" };
    this.#end(lease, reply.sent);
    if (reply.arrived !== null) lease.refusal ??= reply;
  }

  #end(lease: Lease, time: Nanos): void {
    lease.end ??= { time, how: lease.revoke ? "revoked" : hasRunOut(lease, time) ? "expired" : "gone" };
  }
}

function hasRunOut({ renewed, ttl }: Lease, time: Nanos): boolean {
  return time - renewed >= ttl * SECOND - SLACK;
}
