/**
 * The timers of raft, counted in a node's own ticks, so that these rules hold under every fault: when it campaigns,
 * sends heartbeats, steps down and hands over (paper, 5.2; dissertation, 3.10, 4.2.3, 6.2 and 9.6).
 */
import type { ClusterEvent } from "../../../../core/cluster.ts";
import { isVoter } from "../../raft/configuration.ts";
import type { MemberId, Message, RaftStatus } from "../../raft/message.ts";
import type { Context, Subject } from "./subject.ts";

export class ElectionRules {
  readonly #context: Context;
  readonly #subject: Subject;
  /** The message that was stepped last in this tick, and the node's term before. */
  #last: Message | undefined;
  #term = 0;
  /** Whether that message asked for a vote while the node had a live leader. */
  #hadLeader = false;
  /** The ticks at which it last heard a leader, and last had a reason to restart its election timer. */
  #heard = Number.NEGATIVE_INFINITY;
  #restarted = 0;
  #preVoting = false;
  #toldToCampaign = false;
  /** As the leader, by member: the ticks of the last heartbeat or append sent, and of the last response. */
  readonly #sent = new Map<MemberId, number>();
  readonly #responded = new Map<MemberId, number>();
  /** The tick at which the leader's check of its quorum last began again. */
  #counting = 0;
  #toldSuccessor = false;
  /** The tick at which it applied its own removal. */
  #removed = Number.POSITIVE_INFINITY;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
  }

  received(message: Message): void {
    const { node, ticks } = this.#subject;
    const { raft } = node;
    this.#last = message;
    this.#term = raft.term;
    if (message.term < raft.term || message.to !== node.member) return;
    switch (message.type) {
      case "append":
      case "heartbeat":
      case "snapshot":
        this.#heard = ticks;
        this.#restarted = ticks;
        return;
      case "append-response":
      case "heartbeat-response":
        this.#responded.set(message.from, ticks);
        return;
      case "vote":
      case "pre-vote": {
        const recent = ticks - this.#heard < this.#context.options.electionTicks;
        this.#hadLeader = raft.role === "leader" || (raft.leader !== 0 && recent);
        return;
      }
      case "timeout-now":
        this.#toldToCampaign = raft.role === "follower" && this.#mayCampaign();
    }
  }

  sent({ type, to }: Message): void {
    if (type === "heartbeat" || type === "append") this.#sent.set(to, this.#subject.ticks);
    else if (type === "timeout-now") this.#toldSuccessor = true;
  }

  event({ kind, detail }: ClusterEvent): void {
    const { node, ticks } = this.#subject;
    if (kind === "config-applied" && node.members().every(({ id }) => id !== node.member))
      this.#removed = Math.min(this.#removed, ticks);
    if (kind === "become-candidate" || kind === "become-pre-candidate") this.#campaigns(kind);
    else if (kind === "vote-granted")
      this.#yields(`granted ${detail.pre === true ? "a pre-vote" : "its vote"}`);
    else if (kind === "become-follower" && Number(detail.term) > this.#term)
      this.#yields(`moved to term ${detail.term}`, true);
    else if (kind === "quorum-lost") this.#stepsDown();
    else if (kind === "transfer-started") this.#toldSuccessor = false;
    else if (kind === "become-leader") this.#sent.clear();
    if (kind === "become-leader" || kind === "config-applied" || kind === "transfer-started")
      this.#counting = ticks;
    if (kind.startsWith("become-")) this.#preVoting = kind === "become-pre-candidate";
    if (kind.startsWith("become-") || (kind === "vote-granted" && detail.pre !== true))
      this.#restarted = ticks;
  }

  tick(): void {
    const { name, node, ticks } = this.#subject;
    const { options, report } = this.#context;
    this.#last = undefined;
    if (this.#toldToCampaign)
      report("stalled transfer", `${name} received timeout-now from its leader, and did not campaign.`);
    if (ticks - this.#removed > 2 * options.electionTicks + 1)
      report(
        "removed member stays",
        `${name} applied its own removal ${ticks - this.#removed} ticks ago, and still runs.`,
      );
    const waited = ticks - this.#restarted;
    if (waited < 2) return;
    if (node.raft.role === "leader" || !this.#mayCampaign()) this.#restarted = ticks;
    else if (waited > 2 * options.electionTicks)
      report(
        "overdue election",
        `${name} has neither heard a leader nor granted a vote for ${waited} ticks, and has not campaigned; its election timeout is less than ${2 * options.electionTicks} ticks.`,
      );
  }

  sampleLeader({ id, term, progress, transferee, lastIndex }: RaftStatus): void {
    const { name, ticks } = this.#subject;
    const { options, report, nameOf } = this.#context;
    const { electionTicks, heartbeatTicks } = options;
    for (const { member, match } of progress) {
      if (member === id) continue;
      const sent = this.#sent.get(member);
      if (sent === undefined) this.#sent.set(member, ticks);
      else if (ticks - sent > 2 * heartbeatTicks + 1)
        report(
          "missing heartbeat",
          `${name}, the leader of term ${term}, has sent ${nameOf(member)} no heartbeat for ${ticks - sent} ticks; heartbeatTicks is ${heartbeatTicks}.`,
        );
      if (member === transferee && match === lastIndex && !this.#toldSuccessor)
        report(
          "stalled transfer",
          `${name} is transferring leadership to ${nameOf(member)}, which holds its whole log, and has not sent it timeout-now.`,
        );
    }
    const counted = ticks - this.#counting;
    if (transferee !== 0 && counted > electionTicks + 1)
      report(
        "stalled transfer",
        `${name} began to transfer leadership to ${nameOf(transferee)} ${counted} ticks ago, and has neither finished nor aborted within the election timeout of ${electionTicks}.`,
      );
    const window = 2 * electionTicks + 1;
    if (options.checkQuorum && counted > window && !this.#heardQuorum(window))
      report(
        "leader without quorum",
        `${name} still leads term ${term}, although no quorum has responded for ${window} ticks and checkQuorum is on.`,
      );
  }

  #campaigns(kind: string): void {
    const { name, ticks } = this.#subject;
    const { options, report } = this.#context;
    this.#toldToCampaign = false;
    if (this.#last?.type === "timeout-now") return;
    if (ticks - this.#heard < options.electionTicks)
      report(
        "needless election",
        `${name} campaigned ${ticks - this.#heard} ticks after it had heard its leader; the election timeout is at least ${options.electionTicks} ticks.`,
      );
    if (options.preVote && kind === "become-candidate" && !this.#preVoting)
      report("disrupted leader", `${name} raised its term without a pre-vote, although preVote is on.`);
  }

  /** The node has given way to the message that it stepped last. */
  #yields(how: string, raisedTerm = false): void {
    const last = this.#last;
    if ((last?.type !== "vote" && last?.type !== "pre-vote") || last.force || last.term <= this.#term) return;
    const { options, report, nameOf } = this.#context;
    const what = `${this.#subject.name} ${how} when ${nameOf(last.from)} requested a ${last.type}`;
    if (raisedTerm && last.type === "pre-vote")
      report("disrupted leader", `${what}; a pre-vote must not change any term.`);
    else if (options.checkQuorum && this.#hadLeader)
      report("disrupted leader", `${what}, although it had a live leader and checkQuorum is on.`);
  }

  #stepsDown(): void {
    const { name, ticks } = this.#subject;
    const window = this.#context.options.electionTicks - 1;
    if (ticks - this.#counting > window && this.#heardQuorum(window))
      this.#context.report(
        "needless step-down",
        `${name} stepped down for lack of a quorum, although a quorum had responded within the last ${window} ticks.`,
      );
  }

  #heardQuorum(window: number): boolean {
    const { node, ticks } = this.#subject;
    const { voters, votersOutgoing } = node.raft.configuration;
    const heard = (member: MemberId): boolean =>
      member === node.member || ticks - (this.#responded.get(member) ?? Number.NEGATIVE_INFINITY) <= window;
    const agrees = (half: readonly MemberId[]): boolean => 2 * half.filter(heard).length > half.length;
    return agrees(voters) && (votersOutgoing.length === 0 || agrees(votersOutgoing));
  }

  /** A node with unapplied entries may no longer be a voter. */
  #mayCampaign(): boolean {
    const { raft, member, applied } = this.#subject.node;
    return raft.commit === applied && isVoter(raft.configuration, member);
  }
}
