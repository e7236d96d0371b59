/**
 * The faults that a script has injected and not healed, which nodes they leave, and whether the system must serve.
 *
 * A system owes service only while its damage is tolerable. That is so if no fault is active and all members run. For a
 * system that declares a majority quorum, it is also so if a majority of members that are sure of their membership run
 * and reach each other, all other nodes are down, paused or cut off from that majority in both directions, and each active
 * fault declares one of these effects. It is never so after a destructive fault, or while a fault whose start or heal has
 * failed may be partly in force. A script convicts the system only if no node served for a whole bound, and the damage was
 * tolerable for all of that bound. A crash at a call starts the bound again, since nothing says how long its node was down.
 * A stall is never tolerable, since a leader with one thread held may keep its followers from electing another.
 */

import { effectOf, takesNodesOut, type Unfinished } from "../fault.ts";
import { type Fields, fields, strings } from "../history/fault-spans.ts";
import { type Json, type Nanos, NEMESIS, type NodeId, type Op } from "../history/op.ts";
import { rosterOf } from "../runner/members.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Feed } from "./feed.ts";
import { Rejoining } from "./rejoining.ts";
import type { Scene } from "./scene.ts";

export interface Span {
  readonly fault: string;
  readonly name: string | undefined;
  /** Whether its fault adds or removes members. */
  readonly changesMembers: boolean;
  /** Tells it from the other active spans of its fault. */
  readonly number: number;
  /** The evidence of its start. */
  did: Fields;
  /** The index of the invocation of its start, once that start has completed. */
  index?: number | undefined;
  hasStarted: boolean;
  isOver: boolean;
  /** The first line of the error of its start, or of its last heal. */
  error?: string | undefined;
  /** Its own visible effects so far. */
  hits(): number;
  /** How far it came, if its fault has several stages and it has not reached the last. */
  progress(): string | undefined;
}

/** The seconds without a fault after which all nodes know of a change of members, and a new one has caught up. */
export const SETTLING_SECONDS = 5;

export class Damage {
  readonly #scene: Scene;
  readonly #feed: Feed;
  #spans: Span[] = [];
  #hasDestroyed = false;
  /** Whether a node may not have heard of the last change of members. */
  #isUnsettled = false;
  #healedAt: Nanos = 0;
  /** All spans so far. */
  readonly #started: Span[] = [];
  /** Whether a heal has failed. The runner tries it again only in the recovery. */
  #isUnhealed = false;
  #tolerableSince: Nanos | undefined;
  /** How many crashes at calls each span had caused when `#tolerableSince` was last brought up to date. */
  readonly #crashes = new Map<Span, number>();
  readonly #rejoining: Rejoining;

  constructor(scene: Scene, feed: Feed) {
    this.#scene = scene;
    this.#feed = feed;
    this.#rejoining = new Rejoining(scene.nodes, scene.bound);
  }

  get spans(): readonly Span[] {
    return this.#spans;
  }

  async inject(fault: string, value: Json, name: string | undefined): Promise<Span> {
    const isCalm =
      this.#active.length === 0 && this.#scene.now() - this.#healedAt >= SETTLING_SECONDS * SECOND;
    if (isCalm) this.#isUnsettled = false;
    let number = 0;
    while (this.#spans.some((each) => each.fault === fault && each.number === number)) number++;
    const span = this.#open(fault, name, number);
    this.#hasDestroyed ||= this.#scene.faults.some((each) => each.name === fault && each.destructive);
    const numbered = number === 0 ? value : { ...fields(value), span: number };
    const completion = await this.#feed.perform([NEMESIS], {
      f: `start-${fault}`,
      value: numbered,
    });
    span.index = this.#feed.invocations.get(completion);
    span.hasStarted = completion.type === "ok";
    span.error = errorOf(completion);
    if (span.hasStarted) span.did = fields(completion.value);
    if (span.changesMembers) this.#noteChange(span);
    this.#update();
    return span;
  }

  /** The runner counts the effects of all spans that have had one number, so each span gets those until the next begins. */
  #open(fault: string, name: string | undefined, number: number): Span {
    const total = (): number => this.#scene.hitsOf(fault, number);
    const earlier = this.#started.findLast((each) => each.fault === fault && each.number === number);
    const [last, before] = [earlier?.hits() ?? 0, total()];
    const unfinished = (): Unfinished | undefined => this.#scene.unfinishedOf(fault, number);
    const [lastProgress, unfinishedBefore] = [earlier?.progress(), unfinished()?.hits ?? 0];
    if (earlier !== undefined) Object.assign(earlier, { hits: () => last, progress: () => lastProgress });
    const span: Span = {
      fault,
      name,
      changesMembers: this.#scene.faults.some(
        (each) => each.name === fault && each.needs.includes("memberChanges"),
      ),
      number,
      did: {},
      hasStarted: false,
      isOver: false,
      hits: () => total() - before,
      progress: () => ((unfinished()?.hits ?? 0) > unfinishedBefore ? unfinished()?.progress : undefined),
    };
    this.#started.push(span);
    this.#spans.push(span);
    return span;
  }

  /** Resolves to false if the heal fails. A change of members then stays among the spans, since it needs a leader and a majority. */
  async heal(span: Span): Promise<boolean> {
    if (!this.#spans.includes(span)) return true;
    this.#spans = this.#spans.filter((each) => each !== span);
    const isOnly = span.number === 0 && this.#spans.every(({ fault }) => fault !== span.fault);
    const completion = await this.#feed.perform([NEMESIS], {
      f: `heal-${span.fault}`,
      value: isOnly ? null : { span: span.number },
    });
    span.isOver = completion.type === "ok";
    span.error = errorOf(completion) ?? span.error;
    if (!span.isOver && span.changesMembers) this.#spans.push(span);
    else this.#isUnhealed ||= !span.isOver;
    this.#noteChange(span);
    this.#update(strings(fields(completion.value).struck));
    return span.isOver;
  }

  #noteChange({ changesMembers, did }: Span): void {
    this.#isUnsettled ||= changesMembers;
    if (did.instant !== true) this.#healedAt = this.#scene.now();
  }

  /** The running members that reach a majority. If none does, those that reach any other node, or else all that run. */
  get rest(): readonly NodeId[] {
    const running = this.#running;
    const reaching = (least: number): NodeId[] =>
      running.filter((a) => running.filter((b) => !this.#isCut(a, b) && !this.#isCut(b, a)).length >= least);
    const groups = [Math.floor(this.#members.length / 2) + 1, 2].map(reaching);
    return groups.find(({ length }) => length > 0) ?? running;
  }

  /** The time since which the system has had to serve without a break. Undefined if it need not serve now. */
  get tolerableSince(): Nanos | undefined {
    this.#update();
    return this.#tolerableSince;
  }

  /** The nodes that a majority needs now, and that the store may not have made voters again since their return. */
  get rejoining(): readonly NodeId[] {
    this.#update();
    return this.#scene.mayDemote ? this.#rejoining.needed : [];
  }

  /** A fault that has just ended has restarted the `struck` nodes. */
  #update(struck: readonly NodeId[] = []): void {
    const crashed = this.#started.filter(
      (span) => span.did.awaits !== undefined && span.hits() > (this.#crashes.get(span) ?? 0),
    );
    for (const span of crashed) this.#crashes.set(span, span.hits());
    // Only its heal tells which node a crash at a call has hit.
    const restarted = crashed.some(({ isOver }) => !isOver) ? this.#members : struck;
    this.#rejoining.update(this.#members, this.rest, restarted, this.#scene.now());
    if (!this.isTolerable) this.#tolerableSince = undefined;
    else if (this.#tolerableSince === undefined || crashed.length > 0)
      this.#tolerableSince = this.#scene.now();
  }

  /** Whether the system owes service at this moment. */
  get isTolerable(): boolean {
    const { servesByMajority, plan, faults } = this.#scene;
    const active = this.#active;
    // A schedule runs beside random faults, and a service may lack what it depends on.
    if (this.#hasDestroyed || plan.scriptSteps === undefined || plan.services !== undefined) return false;
    if (this.#isUnhealed) return false;
    const { rest } = this;
    if (active.length === 0 && rest.length === this.#members.length) return true;
    const others = this.#running.filter((node) => !rest.includes(node));
    const isClean = ({ fault, hasStarted }: Span): boolean => {
      return hasStarted && takesNodesOut(effectOf(fault, faults));
    };
    return (
      servesByMajority &&
      !this.lacksEssentialNode &&
      !this.#isUnsettled &&
      this.#doubtful.length === 0 &&
      2 * rest.length > this.#members.length &&
      active.every(isClean) &&
      rest.every((a) => rest.every((b) => !this.#isCut(a, b))) &&
      rest.every((a) => others.every((b) => this.#isCut(a, b) && this.#isCut(b, a)))
    );
  }

  /** Whether one of the plan's `essentialNodes` is down, paused or cut off. */
  get lacksEssentialNode(): boolean {
    const { essentialNodes = [] } = this.#scene.plan;
    return essentialNodes.some((node) => !this.rest.includes(node) || this.isAlone(node));
  }

  /** Whether a stall lasts. Any call may then hang, since its node may wait for the node whose thread is held. */
  get hasStall(): boolean {
    return this.#spans.some(({ fault }) => effectOf(fault, this.#scene.faults) === "stalled");
  }

  /** Whether a node runs, but does not reach the others. */
  isCutOff(node: NodeId): boolean {
    return this.#running.includes(node) && (!this.rest.includes(node) || this.isAlone(node));
  }

  /** Whether all its links are cut. If no node reaches another, `rest` has such nodes too. */
  isAlone(node: NodeId): boolean {
    const { nodes } = this.#scene;
    return nodes.length > 1 && nodes.every((other) => other === node || this.#isCut(node, other));
  }

  /** The spans that disturb the members. */
  get #active(): Span[] {
    return this.#spans.filter(
      ({ changesMembers, did }) => !changesMembers && did.instant !== true && did.awaits === undefined,
    );
  }

  /** The nodes that may be members. */
  get #members(): NodeId[] {
    const { nodes, cluster } = this.#scene;
    return nodes.filter((node) => rosterOf(cluster).standing(node) !== "removed");
  }

  /**
   * Those of them that may also be none. A removal without a response may take effect at any later time, even after a
   * write or an addition has shown that its node is a member: a leader that has stepped down may pass the request on.
   */
  get #doubtful(): NodeId[] {
    const { members, mayLeave } = rosterOf(this.#scene.cluster);
    return this.#members.filter((node) => !members.includes(node) || mayLeave.has(node));
  }

  get #running(): NodeId[] {
    const { processes } = this.#scene.cluster.can;
    return this.#members.filter((node) => (processes?.state(node) ?? "running") === "running");
  }

  #isCut(from: NodeId, to: NodeId): boolean {
    return this.#spans.some(({ did }) => strings(did.cut).includes(`${from}>${to}`));
  }
}

/** The first line of the error, if there is one. */
export function errorOf(completion: Op): string | undefined {
  return "error" in completion ? completion.error.trim().split("\n", 1)[0] : undefined;
}
