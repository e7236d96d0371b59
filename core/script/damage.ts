/** The faults that a script has injected and not healed, and which nodes they leave. */

import { type Fields, fields, strings } from "../history/fault-spans.ts";
import { type Json, type Nanos, NEMESIS, type NodeId } from "../history/op.ts";
import { rosterOf } from "../runner/members.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Feed } from "./feed.ts";
import type { Scene } from "./scene.ts";

export interface Span {
  readonly fault: string;
  readonly name: string | undefined;
  /** Tells it from the other active spans of its fault. */
  readonly number: number;
  /** The evidence of its start. */
  did: Fields;
}

/** The faults that leave nothing of a node to disturb the others, if they take it down or cut all its links. */
const CLEAN: readonly string[] = ["kill", "power", "stop", "pause", "partition"];
export const MEMBERSHIP = "membership";
/** The seconds without a fault after which all nodes know of a change of members, and a new one has caught up. */
export const SETTLING_SECONDS = 5;

export class Damage {
  readonly #scene: Scene;
  readonly #feed: Feed;
  #spans: Span[] = [];
  #hasDestroyed = false;
  /** Whether a node may not have heard of the last change of members. */
  #isUnsettled = false;
  /** The nodes whose removal was requested, and has been seen not to have happened. */
  readonly #staying = new Set<NodeId>();
  #healedAt: Nanos = 0;

  constructor(scene: Scene, feed: Feed) {
    this.#scene = scene;
    this.#feed = feed;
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
    const span: Span = { fault, name, number, did: {} };
    this.#spans.push(span);
    this.#hasDestroyed ||= this.#scene.faults.some((each) => each.name === fault && each.destructive);
    const numbered = number === 0 ? value : { ...fields(value), span: number };
    const { type, value: did } = await this.#feed.perform([NEMESIS], {
      f: `start-${fault}`,
      value: numbered,
    });
    if (type === "ok") span.did = fields(did);
    if (fault === MEMBERSHIP) this.#noteChange(span);
    return span;
  }

  /** A change of members stays among the spans if its heal fails, since that needs a leader and a majority. */
  async heal(span: Span): Promise<void> {
    if (!this.#spans.includes(span)) return;
    this.#spans = this.#spans.filter((each) => each !== span);
    const isOnly = span.number === 0 && this.#spans.every(({ fault }) => fault !== span.fault);
    const { type } = await this.#feed.perform([NEMESIS], {
      f: `heal-${span.fault}`,
      value: isOnly ? null : { span: span.number },
    });
    if (type !== "ok" && span.fault === MEMBERSHIP) this.#spans.push(span);
    this.#noteChange(span);
  }

  /** Notes that `rest` has acknowledged a write. A node without which it would be no majority is still a member. */
  noteWrite(): void {
    const { rest } = this;
    if (this.#isUnsettled || this.#doubtful.length !== 1 || 2 * (rest.length - 1) > this.#members.length - 1)
      return;
    for (const node of rest)
      if (rosterOf(this.#scene.cluster).standing(node) === "leaving") this.#staying.add(node);
  }

  #noteChange({ fault, did }: Span): void {
    if (fault === MEMBERSHIP) this.#staying.clear();
    this.#isUnsettled ||= fault === MEMBERSHIP;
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

  /** Whether the system has promised to serve: nothing is broken, or only a minority that the others do not hear. */
  get isTolerable(): boolean {
    const { servesByMajority, plan } = this.#scene;
    const active = this.#active;
    // A schedule runs beside random faults, and a service may lack what it depends on.
    if (this.#hasDestroyed || plan.scriptSteps === undefined || plan.services !== undefined) return false;
    const { rest } = this;
    if (active.length === 0 && rest.length === this.#members.length) return true;
    const others = this.#running.filter((node) => !rest.includes(node));
    return (
      servesByMajority &&
      !this.#isUnsettled &&
      this.#doubtful.length === 0 &&
      2 * rest.length > this.#members.length &&
      active.every(({ fault }) => CLEAN.includes(fault)) &&
      rest.every((a) => rest.every((b) => !this.#isCut(a, b))) &&
      rest.every((a) => others.every((b) => this.#isCut(a, b) && this.#isCut(b, a)))
    );
  }

  /** Whether all its links are cut. If no node reaches another, `rest` has such nodes too. */
  isAlone(node: NodeId): boolean {
    const { nodes } = this.#scene;
    return nodes.length > 1 && nodes.every((other) => other === node || this.#isCut(node, other));
  }

  /** The spans that disturb the members. */
  get #active(): Span[] {
    return this.#spans.filter(
      ({ fault, did }) => fault !== MEMBERSHIP && did.instant !== true && did.awaits === undefined,
    );
  }

  /** The nodes that may be members. */
  get #members(): NodeId[] {
    const { nodes, cluster } = this.#scene;
    return nodes.filter((node) => rosterOf(cluster).standing(node) !== "removed");
  }

  /** Those of them that may also be none. */
  get #doubtful(): NodeId[] {
    const { members } = rosterOf(this.#scene.cluster);
    return this.#members.filter((node) => !members.includes(node) && !this.#staying.has(node));
  }

  get #running(): NodeId[] {
    const { processes } = this.#scene.cluster.can;
    return this.#members.filter((node) => (processes?.state(node) ?? "running") === "running");
  }

  #isCut(from: NodeId, to: NodeId): boolean {
    return this.#spans.some(({ did }) => strings(did.cut).includes(`${from}>${to}`));
  }
}
