/** The parts of a node that serve requests, what they see of each other, and their way into raft: proposals and reads. */
import type { Nanos } from "../../../core/history/op.ts";
import type { NodeRuntime } from "../../../core/runtime/runtime.ts";
import { encodeCommand, textBytes } from "../kv/codec.ts";
import type { Applied, Command } from "../kv/command.ts";
import { ErrRequestTooLarge, ErrTooManyRequests } from "../kv/errors.ts";
import type { Store } from "../kv/store.ts";
import type { Index, MemberId, RaftCore } from "../raft/message.ts";
import { Deadlines } from "./deadlines.ts";
import { LeaderRequests } from "./leader-requests.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import { Locks } from "./lock.ts";
import {
  encodeUpdate,
  type MemberChange,
  type MembersChanged,
  type Membership,
  type MemberUpdate,
} from "./membership.ts";
import { type Limits, limitsOf, type NodeOptions } from "./options.ts";
import type { Peers } from "./peers.ts";
import { type ProposalDone, Proposals } from "./proposals.ts";
import { type ReadReady, Reads } from "./reads.ts";
import type { State } from "./state.ts";

/** What applying a proposal gives its proposer. */
export type Outcome = Applied | MembersChanged;

type Proposed = "proposed" | "config-change-pending" | "refused";

const DEFAULT_MAX_REQUEST_BYTES = 1.5 * 1024 * 1024;
/** Of an entry at most, whatever a request may be: others are sent it in one message. */
const MAX_ENTRY_BYTES = 48 << 20;

interface Surroundings {
  readonly raft: RaftCore;
  readonly peers: Peers;
  readonly state: State;
  /** Counts the starts of the node. */
  readonly incarnation: number;
  /** Raft may have work. */
  readonly schedule: () => void;
}

export class Host {
  readonly self: MemberId;
  readonly raft: RaftCore;
  readonly peers: Peers;
  readonly bug: string;
  readonly deadlines = new Deadlines();
  readonly proposals: Proposals<Outcome>;
  readonly reads: Reads;
  readonly leases: LeaseKeeper;
  readonly locks: Locks;
  readonly leaderRequests: LeaderRequests;
  readonly #runtime: NodeRuntime;
  readonly #options: NodeOptions;
  readonly #limits: Limits;
  readonly #state: State;
  readonly #schedule: () => void;

  constructor(runtime: NodeRuntime, options: NodeOptions, surroundings: Surroundings) {
    const { raft, peers, state, incarnation, schedule } = surroundings;
    const { member, bug, observer } = options;
    this.self = member;
    this.raft = raft;
    this.peers = peers;
    this.bug = bug;
    this.#runtime = runtime;
    this.#options = options;
    this.#limits = limitsOf(options);
    this.#state = state;
    this.#schedule = schedule;
    // A node that has lost its disk counts its incarnations from 1 again, so each numbers its requests from a random start.
    const start = bug === "incarnation-reused" ? 0 : runtime.random.fork("requests").below(2 ** 31);
    this.proposals = new Proposals(
      raft,
      member,
      incarnation,
      bug,
      this.#limits.maxBytesPerMessage,
      start * 2 ** 16,
    );
    const asking = (context: number, again: boolean): void => {
      if (again) runtime.trace("read-asked-again", { context });
      observer?.readRequested(context, again);
    };
    this.reads = new Reads(raft, incarnation, bug, asking, start);
    this.leases = new LeaseKeeper(
      runtime.clock,
      {
        extend: options.electionTicks * options.tick,
        checkpoints: options.leaseCheckpoints,
        checkpointInterval: options.leaseCheckpointInterval,
        bug,
      },
      this,
    );
    this.locks = new Locks(this);
    this.leaderRequests = new LeaderRequests(this, incarnation, start);
  }

  get store(): Store {
    return this.#state.store;
  }

  get applied(): Index {
    return this.#state.applied;
  }

  get membership(): Membership {
    return this.#state.membership;
  }

  get deadline(): Nanos {
    return this.#runtime.clock.monotonic() + this.#options.requestTimeout;
  }

  propose(command: Command, done: ProposalDone<Applied>): void {
    const body = encodeCommand(command);
    if (this.#isTooLarge(command, body)) done(ErrRequestTooLarge);
    else if (this.raft.commit > this.#state.applied + this.#limits.maxUnappliedEntries) {
      this.trace("proposal-dropped", { term: this.raft.term, reason: "too-much-unapplied" });
      done(ErrTooManyRequests);
    } else {
      const pending = this.proposals.add(body, this.deadline, done as ProposalDone<Outcome>);
      this.#options.observer?.proposed(command, pending.data);
      this.deadlines.add(pending);
      this.#schedule();
    }
  }

  proposeAsLeader(command: Command, done: ProposalDone<Applied>): boolean {
    const body = encodeCommand(command);
    return this.#proposeAsLeader({ kind: "normal" }, body, done as ProposalDone<Outcome>) === "proposed";
  }

  proposeChange(plan: MemberChange, done: ProposalDone<MembersChanged>): Proposed {
    const body = new TextEncoder().encode(JSON.stringify(plan.member));
    const proposal = { kind: "config", change: plan.change } as const;
    return this.#proposeAsLeader(proposal, body, done as ProposalDone<Outcome>);
  }

  proposeUpdate(update: MemberUpdate, done: ProposalDone<MembersChanged>): Proposed {
    return this.#proposeAsLeader({ kind: "normal" }, encodeUpdate(update), done as ProposalDone<Outcome>);
  }

  linearizable(ready: ReadReady): void {
    if (this.bug === "follower-reads-locally" && this.raft.role !== "leader") {
      ready();
      return;
    }
    this.deadlines.add(this.reads.add(this.deadline, ready));
    this.#schedule();
  }

  renewed(id: string): void {
    this.#options.progress?.renewed(id);
  }

  trace(kind: string, detail: { readonly [field: string]: string | number }): void {
    this.#runtime.trace(kind, detail);
  }

  #isTooLarge(command: Command, body: Uint8Array): boolean {
    const { maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES } = this.#options;
    if (body.length <= maxRequestBytes) return false;
    return body.length > MAX_ENTRY_BYTES || textBytes(command) > maxRequestBytes;
  }

  #proposeAsLeader(
    proposal: Parameters<Proposals<Outcome>["addAsLeader"]>[0],
    body: Uint8Array,
    done: ProposalDone<Outcome>,
  ): Proposed {
    const result = this.proposals.addAsLeader(proposal, body, this.deadline, done);
    if (typeof result === "string") return result;
    this.deadlines.add(result);
    this.#schedule();
    return "proposed";
  }
}
