/**
 * A command may exit with 0 and do nothing. So an injection by commands counts only if something has shown its effect: the
 * backend's own look at the nodes, or the requests of the clients. The heal records that sign, or that there was none.
 * `core/timeline/confirmation.ts` says when a stall is a sign.
 */
import type { Cluster, NodeObserver } from "../../core/cluster.ts";
import type { Calls, Fault, Injector } from "../../core/fault.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import type { Json, NodeId, Op } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { isTarget } from "../../core/timeline/confirmation.ts";
import { type Signs, signsIn } from "./signs.ts";

interface Subject {
  /** The names of the commands that the fault may run. */
  readonly commands: readonly string[];
  /** True if the fault's victims do not run from the start until the heal. */
  readonly halts: boolean;
}

/** Returns the fault with only those effects that are confirmed. */
export function confirmed(fault: Fault, subject: Subject): Fault {
  return {
    ...fault,
    isConfirmedAtHeal: true,
    schedule: (options) => fault.schedule(options),
    open: (cluster, runtime, calls) =>
      new Confirming(fault.open(cluster, runtime, calls), subject, cluster, calls),
  };
}

interface Injection {
  readonly observer: NodeObserver | undefined;
  /** The invocation of its start. */
  readonly start: Op | undefined;
  /** The evidence of its start. */
  readonly did: Json;
  /** The victims of a fault that halts nodes, if it names any. */
  readonly nodes: readonly NodeId[] | undefined;
  /** The effects that the fault had claimed before. */
  readonly before: number;
  /** What the requests and the backend showed when the heal was first tried. */
  signs?: Signs;
}

class Confirming implements Injector {
  readonly #inner: Injector;
  readonly #subject: Subject;
  readonly #cluster: Cluster<unknown>;
  readonly #events: readonly Op[];
  #active: Injection | undefined;
  /** The effects that the fault has claimed for injections without a sign. */
  #unproven = 0;

  constructor(inner: Injector, subject: Subject, cluster: Cluster<unknown>, calls: Calls | undefined) {
    this.#inner = inner;
    this.#subject = subject;
    this.#cluster = cluster;
    this.#events = calls?.history ?? [];
  }

  async invoke(f: string, value: Json): Promise<Json> {
    const { verb } = faultCall(f);
    if (verb === "heal") return this.#healed(() => this.#inner.invoke(f, value));
    if (verb !== "start") return this.#inner.invoke(f, value);
    const start = this.#events.findLast((event) => event.f === f && event.type === "invoke");
    if (this.#active !== undefined) await this.heal();
    const before = this.#inner.bites();
    const observer = await this.#cluster.can.commands?.observe?.(this.#subject.commands);
    try {
      const evidence = await this.#inner.invoke(f, value);
      const named = fields(evidence).nodes;
      const nodes = this.#subject.halts && named !== undefined ? strings(named) : undefined;
      observer?.begin(nodes);
      this.#active = { observer, start, did: evidence, nodes, before };
      return evidence;
    } catch (error) {
      observer?.close();
      throw error;
    }
  }

  heal(): Promise<Json> {
    return this.#healed(() => this.#inner.heal());
  }

  settle(): Promise<void> | undefined {
    return this.#inner.settle?.();
  }

  bites(): number {
    const active = this.#active;
    return (
      (active === undefined || this.#signOf(active) ? this.#inner.bites() : active.before) - this.#unproven
    );
  }

  idle(): number {
    return this.#inner.idle();
  }

  isIneffective(): boolean {
    return (
      this.#inner.isIneffective?.() === true || (this.#active !== undefined && !this.#signOf(this.#active))
    );
  }

  lateError(): string | undefined {
    return this.#inner.lateError?.();
  }

  async #healed(heal: () => Promise<Json>): Promise<Json> {
    const active = this.#active;
    if (active === undefined) return heal();
    if (active.signs === undefined) {
      const signs = this.#ofRequests(active);
      const probed = this.#cluster.nodes.filter((node) => signs.isAlone && !signs.serving.includes(node));
      if (isOffTarget(signs, active)) await active.observer?.conclude(probed);
      active.signs = withStalls(signs, active.observer);
    }
    const evidence = await heal();
    const [sign, claimed] = [this.#signOf(active), this.#inner.bites() - active.before];
    active.observer?.close();
    this.#active = undefined;
    if (claimed === 0) return evidence;
    const stalledMs = Math.round(active.signs.length / MILLISECOND);
    const stall = { stalledMs, ...(isOffTarget(active.signs, active) && { offTarget: true }) };
    if (sign !== undefined) return { ...fields(evidence), sign, ...(!active.observer?.proof && stall) };
    this.#unproven += claimed;
    const { bites: _, ...rest } = fields(evidence);
    return { ...rest, ...this.#withoutSign(active.nodes, active.signs.answering) };
  }

  /** A command that names no node may halt any node, so only the responses of all nodes refute it. */
  #withoutSign(nodes: readonly NodeId[] | undefined, answering: readonly NodeId[]): Fields {
    const victims = nodes ?? this.#cluster.nodes;
    const isRefuted =
      this.#subject.halts && victims.length > 0 && victims.every((node) => answering.includes(node));
    if (!isRefuted) return { unconfirmed: true };
    return {
      bites: 0,
      obstacle: `${victims.join(", ")} went on answering although the command exited with 0; correct the command`,
    };
  }

  #signOf(injection: Injection): string | undefined {
    const { observer, signs } = injection;
    if (observer?.proof !== undefined || observer?.isDenied) return observer.proof;
    const [sign] = (signs ?? withStalls(this.#ofRequests(injection), observer)).stalls.values();
    return sign;
  }

  #ofRequests({ start, nodes }: Injection): Signs {
    if (start === undefined)
      return { stalls: new Map(), answering: [], serving: [], length: 0, isAlone: true };
    return signsIn(this.#events, faultCall(start.f).fault, start, nodes);
  }
}

/** A stall that the backend has seen is no sign if the node has served requests meanwhile. */
function withStalls(signs: Signs, observer: NodeObserver | undefined): Signs {
  const seen = [...(observer?.stalls() ?? [])].filter(
    ([node]) => !signs.serving.includes(node) && !signs.stalls.has(node),
  );
  return { ...signs, stalls: new Map([...signs.stalls, ...seen]) };
}

/** True unless a victim of the injection has stalled. */
function isOffTarget({ stalls }: Signs, { did }: Injection): boolean {
  return ![...stalls.keys()].some((node) => isTarget(node, did));
}
