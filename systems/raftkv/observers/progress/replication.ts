/**
 * What raft promises among nodes that are free of faults, with or without new traffic: they elect a leader, and every
 * entry is replicated, committed and applied on each of them. A wait counts only while nothing gets any further, so
 * that a long backlog is no stall.
 */
import type { Nanos } from "../../../../core/history/op.ts";
import { toldApart } from "../../../../core/runtime/distinct-times.ts";
import { SECOND, seconds } from "../../../../core/runtime/runtime.ts";
import type { MemberId, Message, RaftStatus } from "../../raft/message.ts";
import { type Context, type Subject, Wait } from "./subject.ts";

/** Until an idle connection whose other end is gone breaks. Only over a new one is an unknown leader met. */
const HALF_OPEN: Nanos = 20 * SECOND;

type Progress = RaftStatus["progress"][number];

interface Follower {
  readonly replication: Wait;
  readonly commit: Wait;
  /** Steps so far: a greater match, or a probe that went further back than any before. */
  steps: number;
  match: number;
  probed: number;
}

export class ReplicationRules {
  readonly #context: Context;
  readonly #subject: Subject;
  readonly #apply = new Wait();
  readonly #election = new Wait();
  /** As the leader of `#term`. */
  readonly #followers = new Map<MemberId, Follower>();
  #term = 0;
  /** The commit index of the heartbeat that was stepped last. */
  #told = 0;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
  }

  received(message: Message): void {
    const { name, node } = this.#subject;
    const { commit, term } = node.raft;
    if (commit < this.#told)
      this.#context.report(
        "stalled commit",
        `${name} received a heartbeat with commit index ${this.#told}, but its commit index stayed at ${commit}.`,
      );
    this.#told =
      message.type === "heartbeat" && message.term >= term && message.to === node.member ? message.commit : 0;
  }

  /** `group`: the nodes that are free of faults together with this one; empty if it is not. */
  sample(group: readonly Subject[]): void {
    if (group.length === 0) return;
    const { name, node } = this.#subject;
    const { calm, bounds, report } = this.#context;
    const { raft, applied } = node;
    const now = calm.now();
    const waited = this.#apply.elapsed(applied < raft.commit ? applied : undefined, now, calm.since);
    if (waited > bounds.replication && waited > bounds.replication + this.#restoring())
      report(
        "stalled apply",
        `${name} knows that entry ${raft.commit} is committed, and has applied nothing beyond ${applied} in ${seconds(waited)} without faults.`,
      );
    const due = raft.leader === 0 && canElect(group) ? 0 : undefined;
    const leaderless = this.#election.elapsed(due, now, calm.since + bounds.reconnect);
    if (leaderless > bounds.leader)
      report(
        "no leader",
        `${group.map((each) => each.name).join(", ")} are a quorum, and have elected no leader in ${seconds(leaderless)} without faults.`,
      );
  }

  sampleLeader(status: RaftStatus, group: readonly Subject[]): void {
    if (status.term !== this.#term) this.#followers.clear();
    this.#term = status.term;
    this.#checkCommit(status);
    const { name, node } = this.#subject;
    for (const progress of status.progress) {
      if (progress.state === "snapshot" && !node.sendsSnapshot(progress.member))
        this.#context.report(
          "stalled replication",
          `${name}, the leader of term ${status.term}, waits for a snapshot to reach ${this.#context.nameOf(progress.member)}, and is not sending one.`,
        );
      const peer = group.find(({ node }) => node.member === progress.member);
      if (peer !== undefined) this.#checkFollower(status, progress, peer);
    }
  }

  #checkCommit({ configuration, progress, commit, term }: RaftStatus): void {
    const { voters, votersOutgoing } = configuration;
    const { name, node } = this.#subject;
    const beyond = progress.filter(({ member, match }) => match > commit && voters.includes(member));
    if (votersOutgoing.length > 0 || 2 * beyond.length <= voters.length) return;
    const held = Math.min(...beyond.map(({ match }) => match));
    if (node.log.term(held) === term)
      this.#context.report(
        "stalled commit",
        `${name} knows that a quorum holds entry ${held} of its own term, and has committed only up to ${commit}.`,
      );
  }

  #checkFollower(leader: RaftStatus, progress: Progress, peer: Subject): void {
    const { name, node } = this.#subject;
    const { calm, bounds, report } = this.#context;
    const { match, next, state } = progress;
    const follower = this.#follower(progress);
    const now = calm.now();
    const from = calm.since + bounds.reconnect;
    const behind = follower.replication.elapsed(
      match < leader.lastIndex ? follower.steps : undefined,
      now,
      from,
    );
    const { commit } = peer.node.raft;
    const unaware = follower.commit.elapsed(
      commit < Math.min(match, leader.commit) ? commit : undefined,
      now,
      from,
    );
    if (Math.max(behind, unaware) <= bounds.replication) return;
    const needsSnapshot = state === "snapshot" || match + 1 < node.log.firstIndex;
    const allowed =
      bounds.replication +
      (needsSnapshot || peer.node.applied < commit ? bounds.snapshot(node.store) : 0) +
      (peer.node.members().some(({ id }) => id === leader.id) ? 0 : HALF_OPEN);
    if (behind > allowed)
      report(
        "stalled replication",
        `${name}, the leader of term ${leader.term}, has entries up to ${leader.lastIndex}, and ${peer.name} has not got beyond ${match} in ${toldApart(behind, allowed, seconds)[0]} without faults (state ${state}, next ${next}, ${progress.inflight} in flight); ${toldApart(behind, allowed, seconds)[1]} are allowed.`,
      );
    if (unaware > allowed)
      report(
        "stalled commit",
        `${name} has committed entry ${leader.commit}, and ${peer.name}, which holds up to ${match}, has not learnt of a commit beyond ${commit} in ${seconds(unaware)} without faults.`,
      );
  }

  #follower({ member, match, next, state }: Progress): Follower {
    let follower = this.#followers.get(member);
    if (follower === undefined) {
      follower = { replication: new Wait(), commit: new Wait(), steps: 0, match, probed: next };
      this.#followers.set(member, follower);
    }
    if (match > follower.match || (state === "probe" && next < follower.probed)) {
      follower.steps++;
      follower.match = match;
      follower.probed = next;
    }
    return follower;
  }

  /** What is committed beyond the node's log may be a snapshot, which has to be saved first. */
  #restoring(): Nanos {
    const { raft, log, store } = this.#subject.node;
    return raft.commit > log.lastIndex || log.term(raft.commit) !== raft.term
      ? this.#context.bounds.snapshot(store)
      : 0;
  }
}

/** Whether the nodes agree on who votes, and are a quorum of those. */
function canElect(group: readonly Subject[]): boolean {
  const voters = group[0]?.node.raft.configuration.voters ?? [];
  const agree = group.every(({ node: { raft, applied } }) => {
    const own = raft.configuration.voters;
    const same = own.length === voters.length && own.every((voter, i) => voter === voters[i]);
    return raft.role !== "leader" && raft.commit === applied && same;
  });
  return agree && 2 * group.filter(({ node }) => voters.includes(node.member)).length > voters.length;
}
