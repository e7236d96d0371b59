/**
 * Hangs the rules of progress on every node of a simulated cluster. It looks during the nodes' own ticks and sets no
 * timer, so a run is the same with and without it. The first stall of each kind is kept.
 */
import type { Simulation } from "../../../../cluster/simulator/definition.ts";
import type { Verdict } from "../../../../core/checker.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import type { NodeRuntime } from "../../../../core/runtime/runtime.ts";
import { Stalls } from "../../../../protocols/raft/journal/progress.ts";
import type { Node } from "../../node/node.ts";
import type { ProgressObserver } from "../../node/observer.ts";
import type { RaftKvOptions } from "../../options.ts";
import type { RaftStatus } from "../../raft/message.ts";
import { boundsOf } from "./bounds.ts";
import { NodeRules, observerOf } from "./node-rules.ts";
import { type Context, NEVER, type Subject } from "./subject.ts";

export class ProgressWatch {
  readonly #cluster: Simulation<RaftKvOptions>;
  readonly #context: Omit<Context, "report">;
  /** The newest incarnation of each node that has begun to take part. */
  readonly #subjects = new Map<NodeId, NodeRules>();
  readonly #stalls = new Stalls();
  #steadySamples = 0;

  constructor(cluster: Simulation<RaftKvOptions>) {
    const { options, plan, calm } = cluster;
    this.#cluster = cluster;
    this.#context = {
      options,
      calm,
      bounds: boundsOf(plan, options),
      nameOf: (member) =>
        [...this.#subjects.values()].find(({ node }) => node.member === member)?.name ?? `member ${member}`,
      alarms: {},
    };
    cluster.onEvent((event) => {
      if (event.kind === "process-started") this.#subjects.delete(event.node);
      this.#subjects.get(event.node)?.event(event);
    });
  }

  /** What the incarnation of `runtime` is to call. `node` gives it, once it has been constructed. */
  observer(runtime: NodeRuntime, node: () => Node): ProgressObserver {
    const report: Context["report"] = (name, explanation) =>
      this.#stalls.add(name, explanation, runtime.node, this.#cluster.runtime.clock.monotonic());
    let known: NodeRules | undefined;
    const rules = (): NodeRules => {
      if (known !== undefined) return known;
      known = new NodeRules({ ...this.#context, report }, runtime.node, node(), runtime.disk);
      this.#subjects.set(runtime.node, known);
      return known;
    };
    return observerOf(rules, (own) => this.#sample(own));
  }

  /** Once a Raft invariant is broken, from `brokenAt` on, progress is not required. */
  verdict(brokenAt: Nanos): Verdict | undefined {
    return this.#stalls.verdict(brokenAt, `, ${this.#steadySamples} of them under a steady leader`);
  }

  #sample(subject: NodeRules): void {
    const group = this.#context.calm
      .group(subject.name)
      .map((name) => this.#subjects.get(name))
      .filter((peer) => peer !== undefined);
    const leader = group.find(({ node }) => node.member === subject.node.leader);
    this.#updateSteadiness(subject, leader, group);
    this.#stalls.samples++;
    if (subject.steadySince <= this.#context.calm.now()) this.#steadySamples++;
    subject.sample(group);
  }

  #updateSteadiness(subject: NodeRules, leader: NodeRules | undefined, group: readonly Subject[]): void {
    const { calm, bounds } = this.#context;
    const backlog = leader && backlogOf(subject, leader.node.raft.status(), group);
    // Where requests take time, they queue without any limit that follows from the settings.
    if (leader === undefined || backlog === undefined || this.#cluster.plan.processor.requestMs > 0) {
      subject.unrest = calm.now();
      subject.steadySince = NEVER;
      return;
    }
    const since = Math.max(calm.since, subject.unrest, leader.unrest) + bounds.reconnect;
    subject.backlog = Math.max(backlog, since === subject.steadySince ? subject.backlog : 0);
    subject.steadySince = since;
  }
}

/** How far the slowest member in step with the leader is behind; undefined unless those are a quorum with `subject` among them. */
function backlogOf({ node }: Subject, leader: RaftStatus, group: readonly Subject[]): number | undefined {
  if (leader.role !== "leader" || leader.term !== node.raft.term || leader.transferee !== 0) return undefined;
  const { voters } = leader.configuration;
  let votes = 0;
  let slowest = node.applied;
  let included = false;
  for (const { member, state, match } of leader.progress) {
    if (state !== "replicate" || !group.some((peer) => peer.node.member === member)) continue;
    if (voters.includes(member)) votes++;
    included ||= member === node.member;
    slowest = Math.min(slowest, match);
  }
  return included && 2 * votes > voters.length ? leader.lastIndex - slowest : undefined;
}
