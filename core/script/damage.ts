/** The faults that a script has injected and not healed, and which nodes they leave. */
import { type Fields, fields, strings } from "../history/fault-spans.ts";
import { type Json, NEMESIS, type NodeId } from "../history/op.ts";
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

export class Damage {
  readonly #scene: Scene;
  readonly #feed: Feed;
  #spans: Span[] = [];
  #hasDestroyed = false;

  constructor(scene: Scene, feed: Feed) {
    this.#scene = scene;
    this.#feed = feed;
  }

  get spans(): readonly Span[] {
    return this.#spans;
  }

  async inject(fault: string, value: Json, name: string | undefined): Promise<Span> {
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
    return span;
  }

  async heal(span: Span): Promise<void> {
    if (!this.#spans.includes(span)) return;
    this.#spans = this.#spans.filter((each) => each !== span);
    const isOnly = span.number === 0 && this.#spans.every(({ fault }) => fault !== span.fault);
    await this.#feed.perform([NEMESIS], {
      f: `heal-${span.fault}`,
      value: isOnly ? null : { span: span.number },
    });
  }

  /** The running nodes that reach a majority. If none does, those that reach any other node, or else all that run. */
  get rest(): readonly NodeId[] {
    const running = this.#running;
    const reaching = (least: number): NodeId[] =>
      running.filter((a) => running.filter((b) => !this.#isCut(a, b) && !this.#isCut(b, a)).length >= least);
    const groups = [Math.floor(this.#scene.nodes.length / 2) + 1, 2].map(reaching);
    return groups.find(({ length }) => length > 0) ?? running;
  }

  /** Whether the system has promised to serve: nothing is broken, or only a minority that the others do not hear. */
  get isTolerable(): boolean {
    const { nodes, servesByMajority, plan } = this.#scene;
    const active = this.#spans.filter(({ did }) => did.instant !== true && did.awaits === undefined);
    // A schedule runs beside random faults, and a service may lack what it depends on.
    if (this.#hasDestroyed || plan.scriptSteps === undefined || plan.services !== undefined) return false;
    const { rest } = this;
    if (active.length === 0 && rest.length === nodes.length) return true;
    const others = this.#running.filter((node) => !rest.includes(node));
    return (
      servesByMajority &&
      2 * rest.length > nodes.length &&
      active.every(({ fault }) => CLEAN.includes(fault)) &&
      rest.every((a) => rest.every((b) => !this.#isCut(a, b))) &&
      rest.every((a) => others.every((b) => this.#isCut(a, b) && this.#isCut(b, a)))
    );
  }

  get #running(): NodeId[] {
    const { nodes, cluster } = this.#scene;
    return nodes.filter((node) => (cluster.can.processes?.state(node) ?? "running") === "running");
  }

  #isCut(from: NodeId, to: NodeId): boolean {
    return this.#spans.some(({ did }) => strings(did.cut).includes(`${from}>${to}`));
  }
}
