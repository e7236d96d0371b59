/**
 * Every request gets a response: an error once the node's timeout is over, whatever the faults, and soon while the node
 * is steady. A waiter for a lock is held to that from when nobody is before it, and one that gives up leaves the queue.
 */

import type { Nanos } from "../../../../core/history/op.ts";
import { seconds } from "../../../../core/runtime/runtime.ts";
import type { Bytes, KeyValue } from "../../../../workloads/etcd/client/request.ts";
import { ErrNoLeader, ErrTooManyRequests, ErrUnhealthy } from "../../kv/errors.ts";
import type { ClientMessage, ServerMessage } from "../../node/protocol.ts";
import type { Message } from "../../raft/message.ts";
import { type Context, LEASE_RETRY, RETRY, type Subject } from "./subject.ts";

type Request = Extract<ClientMessage, { kind: "request" | "member" }>;

/** A request may take several steps, each with a timeout of its own. */
const TIMEOUTS = 3;
/** What a node asks its leader again by itself: it has to be served even if it arrived during a fault. */
const REPEATED: ReadonlySet<string> = new Set([
  "range",
  "lease-keep-alive",
  "lease-time-to-live",
  "member-list",
]);
/** Errors that tell the client to come back later. */
const BUSY: ReadonlySet<string> = new Set(
  [ErrUnhealthy, ErrTooManyRequests, ErrNoLeader].map(({ message }) => message),
);

export interface Pending {
  readonly message: Request;
  /** On the calm clock. */
  readonly arrived: Nanos;
  /** Whether the node was the leader then. */
  readonly led: boolean;
  /** From when it could be served: on the calm clock, and in ticks. */
  since: Nanos;
  tick: number;
}

interface Quitter {
  readonly own: KeyValue;
  readonly since: Nanos;
}

export class RequestRules {
  readonly #context: Context;
  readonly #subject: Subject;
  readonly #pending = new Set<Pending>();
  #quitters: Quitter[] = [];
  /** The last request for a read index, while the leader has not responded. */
  #asked: { readonly tick: number; readonly term: number } | undefined;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
  }

  arrived(message: Request): Pending {
    const now = this.#context.calm.now();
    const { node, ticks: tick } = this.#subject;
    const { request } = message;
    if (request.kind === "alarm" && request.action === "activate" && request.alarm === "corrupt")
      this.#context.alarms.corrupt = true;
    const pending = { message, arrived: now, led: node.raft.role === "leader", since: now, tick };
    this.#pending.add(pending);
    return pending;
  }

  /** A message to or from a peer. */
  exchanged({ type, from }: Message): void {
    const { ticks, node } = this.#subject;
    if (type === "read-index-response" && from !== node.member) this.#asked = undefined;
    else if (type === "read-index" && from === node.member)
      this.#asked = { tick: ticks, term: node.raft.term };
  }

  answered(pending: Pending, response: ServerMessage): void {
    this.#pending.delete(pending);
    if (response.kind === "error" && BUSY.has(response.error.message) && this.#isIdleLeader(pending))
      this.#context.report(
        "needless refusal",
        `${this.#subject.name} refused a ${pending.message.request.kind} request ("${response.error.message}"), although it leads, has applied its whole log, and all members are in step with it.`,
      );
  }

  /** The node has dropped a proposal for a limit on what is uncommitted or unapplied. */
  shed(reason: string): void {
    const { name, node } = this.#subject;
    if (node.applied === node.raft.status().lastIndex)
      this.#context.report(
        "needless refusal",
        `${name} dropped a proposal (${reason}), although it has applied its whole log.`,
      );
  }

  /** Its client no longer waits. Only a lock is given up; everything else still ends with a response. */
  abandoned(pending: Pending): void {
    const { request, caller } = pending.message;
    if (request.kind !== "lock" || !this.#pending.delete(pending)) return;
    const own = this.#get(keyOf(request));
    if (own !== undefined && caller === undefined && Number.isFinite(this.#dueFrom(pending)))
      this.#quitters.push({ own, since: this.#context.calm.now() });
  }

  /** `awaited`: what the node's waiters for locks wait for. */
  sample(awaited: readonly Bytes[]): void {
    const { name } = this.#subject;
    const { report } = this.#context;
    let waiters = 0;
    for (const pending of this.#pending) {
      if (pending.message.request.kind === "lock") waiters++;
      this.#check(pending);
      this.#checkRetry(pending);
    }
    const gone = awaited.find((key) => this.#get(key) === undefined);
    if (gone !== undefined)
      report(
        "waiter not woken",
        `On ${name}, a waiter for a lock still waits for ${gone}, which is deleted there.`,
      );
    if (awaited.length > waiters)
      report(
        "resource leak",
        `${name} holds ${awaited.length} waiters for locks, and ${waiters} clients wait.`,
      );
    if (this.#quitters.length > 0) this.#quitters = this.#quitters.filter((each) => this.#lingers(each));
  }

  #check(pending: Pending): void {
    const { name, ticks } = this.#subject;
    const { calm, options, report } = this.#context;
    const { request } = pending.message;
    if (request.kind === "lock" && this.#isBlocked(request)) {
      pending.since = calm.now();
      pending.tick = ticks;
      return;
    }
    if (request.kind === "transfer-leader" && pending.led && this.#subject.node.leader === request.to)
      report(
        "stalled transfer",
        `${name} has transferred its leadership, and has not responded to the client.`,
      );
    const waited = calm.now() - Math.max(pending.since, this.#dueFrom(pending));
    const overdue =
      (ticks - pending.tick - TIMEOUTS - 1) * options.tickMs > TIMEOUTS * options.requestTimeoutMs;
    if (!overdue && waited <= this.#bound()) return;
    const how = overdue
      ? `${ticks - pending.tick} ticks, although its timeout is ${options.requestTimeoutMs} ms`
      : `${seconds(waited)} without faults, in step with a leader that has a quorum`;
    if (request.kind === "lock")
      report(
        "waiter not woken",
        `${name} has not responded to ${keyOf(request)}, although it was first in the queue, for ${how}.`,
      );
    else report("unanswered request", `${name} has not responded to a ${request.kind} request for ${how}.`);
  }

  #checkRetry({ message: { request }, tick }: Pending): void {
    const { name, node, ticks } = this.#subject;
    const { raft } = node;
    if (raft.leader === 0 || raft.term !== this.#asked?.term) this.#asked = undefined;
    if (this.#asked === undefined || request.kind !== "range") return;
    const silent = ticks - Math.max(tick, this.#asked.tick);
    if (silent > 2 * RETRY && request.serializable !== true)
      this.#context.report(
        "unanswered request",
        `${name} has a read waiting and got no read index from its leader, and has not retried for ${silent} ticks; that is due every ${RETRY}.`,
      );
  }

  /** Whether the key is still to be watched. */
  #lingers({ own, since }: Quitter): boolean {
    const { name, steadySince } = this.#subject;
    const stays = this.#get(own.key)?.createRevision === own.createRevision;
    if (!stays || since < steadySince || this.#context.alarms.corrupt) return false;
    const waited = this.#context.calm.now() - since;
    if (waited > this.#bound())
      this.#context.report(
        "resource leak",
        `A waiter for a lock gave up on ${name}, and ${seconds(waited)} later, without faults, its key ${own.key} is still in the queue.`,
      );
    return true;
  }

  #bound(): Nanos {
    return this.#context.bounds.request(this.#subject.backlog + this.#pending.size);
  }

  /** From when nothing stands in its way, on the calm clock; infinite if it may have been lost. */
  #dueFrom({ arrived, message: { request } }: Pending): Nanos {
    const { node, steadySince } = this.#subject;
    // Beside datagrams, the stream that forwards requests is idle, and may be broken without anybody knowing.
    const isUnsure = this.#context.options.peerTransport === "datagram" && node.raft.role !== "leader";
    if (isUnsure && request.kind !== "range") return Number.POSITIVE_INFINITY;
    // A keepalive of a lease that is over waits for the revocation.
    if (request.kind === "lease-keep-alive")
      return this.#context.alarms.corrupt ? Number.POSITIVE_INFINITY : steadySince + LEASE_RETRY;
    return arrived >= steadySince || REPEATED.has(request.kind) ? steadySince : Number.POSITIVE_INFINITY;
  }

  #isIdleLeader({ arrived }: Pending): boolean {
    const { name, node, steadySince } = this.#subject;
    const { calm } = this.#context;
    if (node.raft.role !== "leader" || arrived < steadySince || steadySince <= calm.since) return false;
    const { lastIndex, progress } = node.raft.status();
    const group = calm.group(name);
    return (
      node.applied === lastIndex &&
      progress.every(({ state, match }) => state === "replicate" && match === lastIndex) &&
      node.members().every((member) => group.includes(member.node))
    );
  }

  #isBlocked(request: { readonly name: Bytes; readonly lease: string }): boolean {
    const queue = {
      kind: "range",
      key: `${request.name}/`,
      rangeEnd: `${request.name}0`,
      keysOnly: true,
    } as const;
    const found = this.#subject.node.store.range(queue);
    const mine = this.#get(keyOf(request))?.createRevision ?? Number.POSITIVE_INFINITY;
    return found.kind === "range" && found.kvs.some(({ createRevision }) => createRevision < mine);
  }

  #get(key: Bytes): KeyValue | undefined {
    const found = this.#subject.node.store.range({ kind: "range", key });
    return found.kind === "range" ? found.kvs[0] : undefined;
  }
}

function keyOf({ name, lease }: { readonly name: Bytes; readonly lease: string }): Bytes {
  return `${name}/${BigInt(lease).toString(16)}`;
}
