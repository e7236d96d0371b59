/** Applies committed entries and snapshots to a node's state, and notifies whoever waits for them. */
import type { NodeRuntime } from "../../../core/runtime/runtime.ts";
import { withoutRanges } from "../kv/command.ts";
import type { WatchHub } from "../kv/watch.ts";
import type { Entry } from "../raft/message.ts";
import { commandOf } from "./entry-command.ts";
import type { Host, Outcome } from "./host.ts";
import { decodeUpdate, isUpdate, type Member, Membership, type MemberUpdate } from "./membership.ts";
import type { NodeObserver } from "./observer.ts";
import { proposalBody } from "./proposal.ts";
import type { DecodedSnapshot } from "./snapshot-format.ts";
import type { State } from "./state.ts";

export class Applier {
  /** It has applied the removal of its own member. */
  removed = false;
  readonly #runtime: NodeRuntime;
  readonly #state: State;
  readonly #host: Host;
  readonly #hub: WatchHub;
  readonly #observer: NodeObserver | undefined;

  constructor(
    runtime: NodeRuntime,
    state: State,
    host: Host,
    hub: WatchHub,
    observer: NodeObserver | undefined,
  ) {
    this.#runtime = runtime;
    this.#state = state;
    this.#host = host;
    this.#hub = hub;
    this.#observer = observer;
  }

  apply(entries: readonly Entry[]): void {
    const state = this.#state;
    const { raft, leases, reads } = this.#host;
    for (const entry of entries) {
      state.applied = entry.index;
      state.appliedBytes += entry.data.length;
      if (entry.kind === "config") this.#applyChange(entry);
      else if (entry.data.length > 0) this.#applyCommand(entry);
      this.#observer?.applied(entry, state.store);
      if (!leases.promoted && raft.role === "leader" && entry.term === raft.term) leases.promote(entry.term);
    }
    raft.storageApplied(state.applied);
    reads.applied(state.applied);
  }

  /** Replaces the state by a snapshot of the leader's. `watches`: how many the node's clients have. */
  restore({ meta: { index }, members, store }: DecodedSnapshot, watches: number): void {
    const state = this.#state;
    const { peers, leases, locks } = this.#host;
    store.counts = state.store.counts;
    state.store = store;
    state.applied = index;
    state.appliedBytes = 0;
    state.snapshotIndex = index;
    state.membership = new Membership(members);
    peers.update(members);
    this.#observer?.restored(index, store);
    this.#runtime.trace("restored", { index, watches });
    this.#hub.restored(store);
    leases.restored();
    locks.restored();
  }

  #applyCommand(entry: Entry): void {
    if (isUpdate(entry.data)) {
      this.#applyUpdate(entry, decodeUpdate(entry.data));
      return;
    }
    const { bug, proposals, leases, locks } = this.#host;
    let command = commandOf(entry);
    if (bug === "txn-checked-by-one" && proposals.find(entry.data) === undefined)
      command = withoutRanges(command);
    if (bug === "lease-id-drawn-on-apply" && command.kind === "lease-grant")
      command = { ...command, id: String(1 + this.#runtime.random.below(1_000_000_000)) };
    const applied = this.#state.store.apply(command);
    this.#observer?.commandApplied(entry, command, applied);
    leases.applied(command, applied.response);
    this.#hub.notify(applied);
    this.#respond(entry, applied);
    if (applied.events.length > 0) locks.notify(applied.events, command.kind === "lease-revoke");
  }

  #applyChange(entry: Extract<Entry, { kind: "config" }>): void {
    const { membership } = this.#state;
    const { raft, peers, self } = this.#host;
    // Raft itself proposes to leave a joint configuration, with no data.
    if (entry.data.length > 0) {
      const text = new TextDecoder().decode(proposalBody(entry.data));
      membership.apply({ change: entry.change, member: JSON.parse(text) as Member });
      peers.update(membership.list());
    }
    // It may request a snapshot at once, to send it to a new member.
    const configuration = raft.applyConfigChange(entry.change);
    this.#observer?.configurationApplied(entry.index, configuration);
    this.#respond(entry, { members: membership.list() });
    if (membership.get(self) === undefined) this.removed = true;
  }

  #applyUpdate(entry: Entry, update: MemberUpdate): void {
    const { membership } = this.#state;
    membership.update(update);
    this.#host.peers.update(membership.list());
    this.#respond(entry, { members: membership.list() });
  }

  #respond(entry: Entry, outcome: Outcome): void {
    const pending = this.#host.proposals.find(entry.data);
    if (pending === undefined) return;
    this.#observer?.acknowledged(entry.index, entry.term);
    pending.settle(outcome);
  }
}
