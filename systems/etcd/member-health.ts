/**
 * What the clients of a run know about the members. etcd's own client learns that a member is dead when the connection
 * breaks, and that it is cut off when the member ends the streams that require a leader. Here, one connection to each
 * member serves all clients: an idle watch shows when it breaks, and the member's status shows whom it follows.
 */
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND, type Timer } from "../../core/runtime/runtime.ts";
import { ApiError, type KvApi } from "../../workloads/etcd/client/api.ts";

const PERIOD: Nanos = 250 * MILLISECOND;
/** A member that does not report its status for so long hangs. */
const PATIENCE: Nanos = SECOND;
/** Members learn of a new leader at different moments, so one look does not show that a member is cut off. */
const LOOKS = 2;

interface Member {
  readonly api: KvApi;
  /** When the pending request for its status was sent. */
  askedAt: Nanos | undefined;
  /** Undefined while the member is dead or hangs. */
  status: { readonly id: string; readonly leader: string } | undefined;
  /** In how many looks in a row it has not followed the majority's leader. */
  strayed: number;
  isWatched: boolean;
}

export class MemberHealth {
  readonly #members: ReadonlyMap<NodeId, Member>;
  readonly #runtime: Runtime;
  readonly #changed: () => void;
  #timer: Timer | undefined;
  #isClosed = false;

  /** `changed` is called whenever a member may have become more or less usable. */
  constructor(apis: ReadonlyMap<NodeId, KvApi>, runtime: Runtime, changed: () => void) {
    const fresh = { askedAt: undefined, status: undefined, strayed: 0, isWatched: false };
    this.#members = new Map([...apis].map(([node, api]) => [node, { ...fresh, api }]));
    this.#runtime = runtime;
    this.#changed = changed;
  }

  /** Resolves when every member has responded or failed once. */
  async start(): Promise<void> {
    this.#timer = this.#runtime.timer(PERIOD, () => this.#look());
    await Promise.all([...this.#members.values()].map((member) => this.#ask(member)));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const { api } of this.#members.values()) api.close();
  }

  /** 2 if the member is in order, 1 if it responds but is cut off or has only just restarted, and otherwise 0. */
  rankOf(node: NodeId): number {
    const { status, strayed } = this.#members.get(node) as Member;
    return status === undefined ? 0 : strayed >= LOOKS ? 1 : 2;
  }

  /** A client has lost its connection to the member. */
  lost(node: NodeId): void {
    this.#lose(this.#members.get(node) as Member);
  }

  #lose(member: Member): void {
    if (this.#isClosed || member.status === undefined) return;
    member.status = undefined;
    member.strayed = LOOKS;
    this.#changed();
  }

  #look(): void {
    const members = [...this.#members.values()];
    const now = this.#runtime.clock.monotonic();
    for (const member of members)
      if (member.askedAt === undefined) void this.#ask(member);
      else if (now - member.askedAt >= PATIENCE) this.#lose(member);
    const followers = (id: string): number => members.filter(({ status }) => status?.leader === id).length;
    const leader = members.find(({ status }) => status && 2 * followers(status.id) > members.length)?.status;
    // During an election, no member is better than another.
    if (leader !== undefined)
      for (const member of members)
        if (member.status?.id !== "")
          member.strayed = member.status?.leader === leader.id ? 0 : member.strayed + 1;
    this.#timer = this.#runtime.timer(PERIOD, () => this.#look());
    this.#changed();
  }

  async #ask(member: Member): Promise<void> {
    member.askedAt = this.#runtime.clock.monotonic();
    try {
      const { leader, header } = await member.api.request({ kind: "status" });
      member.status = { id: header.memberId, leader };
    } catch (error) {
      // A member that refuses to tell its status, as for lack of permissions, is alive.
      if (error instanceof ApiError && ["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes(error.code))
        this.#lose(member);
      else [member.status, member.strayed] = [{ id: "", leader: "0" }, 0];
    }
    member.askedAt = undefined;
    if (member.status?.id && !member.isWatched && !this.#isClosed) this.#watch(member);
  }

  #watch(member: Member): void {
    let isOpen = false;
    member.isWatched = true;
    member.api.watch(
      { key: "unwritten" },
      {
        response({ kind }) {
          isOpen = kind !== "canceled";
        },
        ended: () => {
          member.isWatched = false;
          if (isOpen) this.#lose(member);
        },
      },
    );
  }
}
