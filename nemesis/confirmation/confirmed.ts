/**
 * A command may exit with 0 and do nothing. So an injection by commands counts only if something has shown its effect: the
 * backend's own look at the nodes, or the requests of the clients. The heal records that sign, or that there was none.
 * `core/timeline/confirmation.ts` says when a stall is a sign.
 */
import type { Cluster, NodeObserver } from "../../core/cluster.ts";
import {
  type Calls,
  type Fault,
  type FaultEffect,
  haltsNodes,
  type Injector,
  takesShape,
  type Unfinished,
} from "../../core/fault.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import type { Json, NodeId, Op } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { isTarget } from "../../core/timeline/confirmation.ts";
import { NO_SIGNS, type Signs, signsIn } from "./signs.ts";

interface Subject {
  /** The names of the commands that the fault may run. */
  readonly commands: readonly string[];
  /** A fault without an effect may do anything to its victims. */
  readonly effect: FaultEffect | undefined;
}

const STALLS = {
  silent: "stopped responding",
  refusing: "refused connections",
  unready: "failed its readiness probe",
};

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
    const before = this.#inner.hits();
    const observer = await this.#cluster.can.commands?.observe?.(this.#subject.commands);
    try {
      const evidence = await this.#inner.invoke(f, value);
      const { effect } = this.#subject;
      const named = fields(evidence).nodes;
      const nodes = haltsNodes(effect) && named !== undefined ? strings(named) : undefined;
      observer?.begin(nodes, effect === "down" ? (nodes ?? this.#cluster.nodes) : []);
      this.#active = { observer, start, did: evidence, nodes, before };
      // Commands cut and heal one link after another, so the links are certainly as recorded only between the two.
      const isGradual = this.#subject.commands.includes("partition") && "cut" in fields(evidence);
      return isGradual ? { ...fields(evidence), isGradual } : evidence;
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

  hits(): number {
    const active = this.#active;
    return (
      (active === undefined || this.#signOf(active) ? this.#inner.hits() : active.before) - this.#unproven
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

  unfinished(): Unfinished | undefined {
    return this.#inner.unfinished?.();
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
      if (isOffTarget(signs, active) && this.#endedBy(active, signs) === undefined)
        await active.observer?.conclude(probed);
      active.signs = this.#withStalls(signs, active);
    }
    const evidence = await heal();
    active.signs = await this.#withoutDead(active.signs, active);
    const [sign, claimed] = [this.#signOf(active), this.#inner.hits() - active.before];
    active.observer?.close();
    this.#active = undefined;
    if (claimed === 0) return evidence;
    if (sign !== undefined) return { ...fields(evidence), sign, ...this.#groundsOf(active, active.signs) };
    this.#unproven += claimed;
    const { hits: _, ...rest } = fields(evidence);
    return { ...rest, ...this.#withoutSign(active.nodes, active.signs.answering) };
  }

  /** A command that names no node may halt any node, so only the responses of all nodes refute it. */
  #withoutSign(nodes: readonly NodeId[] | undefined, answering: readonly NodeId[]): Fields {
    const victims = nodes ?? this.#cluster.nodes;
    const isRefuted =
      haltsNodes(this.#subject.effect) &&
      victims.length > 0 &&
      victims.every((node) => answering.includes(node));
    if (!isRefuted) return { unconfirmed: true };
    return {
      hits: 0,
      obstacle: `${victims.join(", ")} went on answering although the command exited with 0; correct the command`,
    };
  }

  /** What `unconfirmedIn` needs in order to tell the sign from a coincidence. */
  #groundsOf(injection: Injection, signs: Signs): Fields {
    if (injection.observer?.proof !== undefined) return {};
    if (this.#endedBy(injection, signs) !== undefined) return { broke: true };
    return {
      stalledMs: Math.round(signs.length / MILLISECOND),
      stalled: [...signs.stalls.keys()],
      ...(isOffTarget(signs, injection) && { offTarget: true }),
    };
  }

  #signOf(injection: Injection): string | undefined {
    const { observer } = injection;
    if (observer?.proof !== undefined) return observer.proof;
    const signs = injection.signs ?? this.#withStalls(this.#ofRequests(injection), injection);
    const ended = this.#endedBy(injection, signs);
    if (ended !== undefined) return `${ended} broke or refused a connection`;
    const [sign] = observer?.isDenied ? [] : signs.stalls.values();
    return sign;
  }

  /** A node whose process has ended just when the injection tried to end it. */
  #endedBy({ observer }: Injection, signs: Signs): NodeId | undefined {
    const { effect = "down" } = this.#subject;
    if (effect !== "down") return undefined;
    return observer?.breaks().find(({ node, after, isPrompt }) => isPrompt && !signs.isKilled(node, after))
      ?.node;
  }

  /** A pause keeps all connections. Any other fault may close those of its own victims, as a firewall that rejects packets does. */
  #mayClose({ did }: Injection, node: NodeId): boolean {
    return this.#subject.effect !== "paused" && isTarget(node, did);
  }

  #ofRequests(injection: Injection): Signs {
    const { start, nodes, observer } = injection;
    if (start === undefined) return NO_SIGNS;
    const mayClose = (node: NodeId): boolean => this.#mayClose(injection, node);
    return signsIn(this.#events, { start, nodes, mayClose, breaks: observer?.breaks() });
  }

  /** Adds the stalls that the backend has seen. Such a stall is no sign if the node has served requests meanwhile. */
  #withStalls(signs: Signs, injection: Injection): Signs {
    const { observer } = injection;
    const stalls = new Map([...signs.stalls].filter(([node]) => !observer?.wasDown(node)));
    for (const [node, how] of observer?.stalls() ?? []) {
      const fits = { silent: true, refusing: this.#mayClose(injection, node), unready: signs.isAlone }[how];
      if (fits && !signs.serving.includes(node) && !stalls.has(node))
        stalls.set(node, `${node} ${STALLS[how]}`);
    }
    return { ...signs, stalls };
  }

  /** A cut ends no process. So a node that is still closed after the heal has crashed, which explains any stall. */
  async #withoutDead(signs: Signs, injection: Injection): Promise<Signs> {
    const { observer } = injection;
    if (!takesShape(this.#subject.effect) || signs.stalls.size === 0 || observer === undefined) return signs;
    const closed = [...new Set(signs.closed)].filter((node) => this.#mayClose(injection, node));
    const areOpen = await Promise.all(closed.map((node) => observer.reopens(node)));
    return areOpen.every(Boolean) ? signs : { ...signs, stalls: new Map() };
  }
}

/** True unless a victim of the injection has stalled. */
function isOffTarget({ stalls }: Signs, { did }: Injection): boolean {
  return ![...stalls.keys()].some((node) => isTarget(node, did));
}
