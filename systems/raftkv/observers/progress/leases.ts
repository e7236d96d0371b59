/**
 * A leader expires each lease when its time is over: its ttl after the last renewal, or what the last checkpoint left
 * of it plus an election timeout after the leader took over. With checkpoints, leases thus end however often leaders
 * change, provided that each stays for longer than it adds.
 */
import type { Nanos } from "../../../../core/history/op.ts";
import { MILLISECOND, SECOND, seconds } from "../../../../core/runtime/runtime.ts";
import type { LeaseId } from "../../../../workloads/etcd/client/request.ts";
import { type Context, LEASE_RETRY, SAMPLE, type Subject, Wait } from "./subject.ts";

interface Life {
  /** By the leader's ticks; never before its true end. */
  readonly ends: Nanos;
  readonly why: string;
  /** On the calm clock. */
  readonly began: Nanos;
  /** When the leader last proposed to revoke it, by its ticks. */
  offered: Nanos | undefined;
  readonly revocation: Wait;
  readonly checkpoint: Wait;
}

export class LeaseRules {
  readonly #context: Context;
  readonly #subject: Subject;
  /** While the node leads in `#term`. */
  readonly #lives = new Map<LeaseId, Life>();
  #term = 0;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
  }

  /** It was granted or renewed. */
  renewed(id: LeaseId): void {
    if (!this.#keepsTime()) return;
    const ttl = this.#subject.node.store.lease(id)?.ttl ?? 0;
    this.#start(id, ttl * SECOND, `was granted or renewed for ${ttl} s`);
  }

  /** The leader has proposed to revoke it. */
  offered(id: LeaseId): void {
    const life = this.#keepsTime() ? this.#lives.get(id) : undefined;
    if (life === undefined) return;
    life.offered = this.#subject.ticks * this.#context.bounds.tick;
  }

  sampleLeader(): void {
    if (!this.#keepsTime()) return;
    const { bounds, options } = this.#context;
    const now = this.#subject.ticks * bounds.tick;
    // A leader records nothing of a lease that ends before the next checkpoint would be due.
    const worthRecording =
      options.leaseCheckpointMs * MILLISECOND + bounds.election + SECOND + SAMPLE * bounds.tick;
    for (const [id, life] of this.#lives) {
      if (now > life.ends + bounds.tick) this.#checkExpiry(id, life, now - life.ends);
      else if (options.leaseCheckpoints && life.ends - now > worthRecording) this.#checkCheckpoint(id, life);
    }
  }

  #checkExpiry(id: LeaseId, life: Life, over: Nanos): void {
    const { name, node, steadySince, backlog } = this.#subject;
    const { calm, bounds, report } = this.#context;
    if (node.store.lease(id) === undefined) {
      this.#lives.delete(id);
      return;
    }
    const waited = life.revocation.elapsed(0, calm.now(), steadySince);
    if (life.offered === undefined || life.ends + over > life.offered + LEASE_RETRY + 2 * bounds.tick)
      report(
        "lease not expired",
        `Lease ${id} ${life.why}; ${seconds(over)} after its end, the leader ${name} has not proposed to revoke it${life.offered === undefined ? "" : " again"}.`,
      );
    else if (waited > LEASE_RETRY + bounds.request(backlog) && !this.#context.alarms.corrupt)
      report(
        "lease not expired",
        `Lease ${id} ${life.why} and is over; its leader ${name} has not got it revoked in ${seconds(waited)} with a quorum and without faults.`,
      );
  }

  #checkCheckpoint(id: LeaseId, life: Life): void {
    const { name, node, steadySince, backlog } = this.#subject;
    const { calm, bounds, options, report } = this.#context;
    const remaining = node.store.lease(id)?.remaining;
    // Checkpoints are in whole seconds, and the first of a new leader may repeat the last of the old one.
    const allowed = 2 * Math.max(SECOND, options.leaseCheckpointMs * MILLISECOND) + bounds.request(backlog);
    const waited = life.checkpoint.elapsed(
      remaining,
      calm.now(),
      life.began >= steadySince ? 0 : steadySince + LEASE_RETRY,
    );
    if (waited > allowed && node.store.alarms().length === 0)
      report(
        "missing checkpoint",
        `The leader ${name} has recorded no checkpoint of lease ${id} in ${seconds(waited)} without faults; one is due every ${options.leaseCheckpointMs} ms.`,
      );
  }

  /** Whether the node leads and knows all leases. The first time in a term, it starts their lives. */
  #keepsTime(): boolean {
    const { raft, log, applied, store } = this.#subject.node;
    if (raft.role !== "leader") return false;
    if (raft.term === this.#term) return true;
    if (log.term(applied) !== raft.term) return false;
    this.#term = raft.term;
    this.#lives.clear();
    for (const id of store.leaseIds()) {
      const { ttl = 0, remaining = 0 } = store.lease(id) ?? {};
      const left = remaining > 0 ? remaining : ttl;
      const why = `had ${left} s left by ${remaining > 0 ? "its checkpoint" : "its ttl"} when term ${raft.term} began, which adds an election timeout`;
      this.#start(id, left * SECOND + this.#context.bounds.election, why);
    }
    return true;
  }

  #start(id: LeaseId, life: Nanos, why: string): void {
    const ends = (this.#subject.ticks + 1) * this.#context.bounds.tick + life;
    const latest = Math.max(ends, this.#lives.get(id)?.ends ?? 0);
    this.#lives.set(id, {
      ends: latest,
      why,
      began: this.#context.calm.now(),
      offered: undefined,
      revocation: new Wait(),
      checkpoint: new Wait(),
    });
  }
}
