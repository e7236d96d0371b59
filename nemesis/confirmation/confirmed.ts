/**
 * A command may exit with 0 and do nothing. So an injection by commands counts only if something has shown its effect: the
 * user's command that confirms it, the backend's own look at the nodes, or the probes. The heal records that sign, or that
 * there was none.
 */
import type { Cluster, NodeObserver } from "../../core/cluster.ts";
import {
  type Calls,
  type Fault,
  type FaultEffect,
  haltsNodes,
  type Injector,
  type Unfinished,
} from "../../core/fault.ts";
import { causesIn } from "../../core/history/causes.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { type FaultSpan, type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import { type Json, type Nanos, NEMESIS, type NodeId, type Op } from "../../core/history/op.ts";
import type { ProbeRecord } from "../../core/history/probe-records.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { nanosOf } from "../../core/timeline/gaps.ts";
import { type Course, hasServedSince, stalledAmong, wentOnServing } from "./probed.ts";

interface Subject {
  /** The names of the commands that the fault may run. */
  readonly commands: readonly string[];
  /** A fault without an effect may do anything to its victims. */
  readonly effect: FaultEffect | undefined;
  /** Whether the user's commands confirm whatever the fault does, so that it needs no probes. */
  readonly hasConfirmation: boolean;
}

/** A cluster may take so long to become ready again after another fault. */
const AFTERMATH: Nanos = 5 * SECOND;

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
    isConfirmedByProbes: !subject.hasConfirmation,
    schedule: (options) => fault.schedule(options),
    open: (cluster, runtime, calls) =>
      new Confirming(fault.open(cluster, runtime, calls), subject, cluster, calls),
  };
}

interface Injection {
  readonly observer: NodeObserver | undefined;
  /** The invocation of its start. */
  readonly start: Op | undefined;
  /** The nodes at which its effect must show. */
  readonly victims: readonly NodeId[];
  /** The effects that the fault had claimed before. */
  readonly before: number;
  /** What had shown when the heal was first tried. */
  shown?: Shown;
}

interface Shown {
  /** How a victim has stopped serving, if one has. */
  readonly sign: string | undefined;
  /** The nodes whose readiness would say more than the probes do. */
  readonly doubtful: readonly NodeId[];
  /** True if the fault should have halted its victims, and all of them went on serving. */
  readonly isRefuted: boolean;
}

class Confirming implements Injector {
  readonly #inner: Injector;
  readonly #subject: Subject;
  readonly #cluster: Cluster<unknown>;
  readonly #calls: Calls | undefined;
  #active: Injection | undefined;
  /** The effects that the fault has claimed for injections without a sign. */
  #unproven = 0;

  constructor(inner: Injector, subject: Subject, cluster: Cluster<unknown>, calls: Calls | undefined) {
    this.#inner = inner;
    this.#subject = subject;
    this.#cluster = cluster;
    this.#calls = calls;
  }

  async invoke(f: string, value: Json): Promise<Json> {
    const { verb } = faultCall(f);
    if (verb === "heal") return this.#healed(() => this.#inner.invoke(f, value));
    if (verb !== "start") return this.#inner.invoke(f, value);
    const start = this.#calls?.history?.findLast((event) => event.f === f && event.type === "invoke");
    if (this.#active !== undefined) await this.heal();
    const before = this.#inner.hits();
    const observer = await this.#cluster.can.commands?.observe?.(this.#subject.commands);
    try {
      const evidence = await this.#inner.invoke(f, value);
      const victims = this.#cluster.nodes.filter((node) => isVictim(node, evidence));
      observer?.begin(victims, this.#subject.effect === "down" ? victims : []);
      this.#active = { observer, start, victims, before };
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
    if (active.shown === undefined) {
      const { sign, doubtful } = this.#look(active);
      if (sign === undefined && this.#endedBy(active) === undefined)
        await active.observer?.conclude(doubtful);
      active.shown = this.#look(active);
    }
    const evidence = await heal();
    const [sign, claimed] = [this.#signOf(active), this.#inner.hits() - active.before];
    active.observer?.close();
    this.#active = undefined;
    if (claimed === 0) return evidence;
    if (sign !== undefined) return { ...fields(evidence), sign };
    this.#unproven += claimed;
    const { hits: _, ...rest } = fields(evidence);
    return { ...rest, ...(active.shown.isRefuted ? refutation(active.victims) : { unconfirmed: true }) };
  }

  /** The user's command that confirms a fault runs within the heal. If it fails, only the end of a process still counts. */
  #signOf(injection: Injection): string | undefined {
    const { observer } = injection;
    if (observer?.proof !== undefined) return observer.proof;
    const ended = this.#endedBy(injection);
    if (ended !== undefined) return `${ended} broke or refused a connection`;
    return observer?.isDenied ? undefined : (injection.shown ?? this.#look(injection)).sign;
  }

  /** A node whose process has ended just when the injection tried to end it, and no other fault did. */
  #endedBy(injection: Injection): NodeId | undefined {
    const { effect = "down" } = this.#subject;
    if (effect !== "down") return undefined;
    const { course, others } = this.#timesOf(injection);
    const kills = others.filter((span) => span.effect === "down" && span.from >= course.from);
    const isKilled = (node: NodeId, at: Nanos): boolean =>
      kills.some(({ from, did }) => from <= at && isVictim(node, did));
    return injection.observer
      ?.breaks()
      .find(({ node, after, isPrompt }) => isPrompt && !isKilled(node, course.doneBy + after))?.node;
  }

  #look(injection: Injection): Shown {
    const { observer, victims } = injection;
    const { course, others } = this.#timesOf(injection);
    const probes = this.#probes;
    // A pause keeps all connections. Any other fault may close those of its own victims, as a firewall that rejects packets does.
    const mayClose = (node: NodeId): boolean => this.#subject.effect !== "paused" && victims.includes(node);
    // A crash may stall any node, so nothing later is a sign.
    const crashes = (observer?.breaks() ?? []).filter(({ node }) => !mayClose(node));
    const until = Math.min(course.until, ...crashes.map(({ after }) => course.doneBy + after));
    const isAlone = crashes.length === 0 && others.every((span) => span.until < course.until - AFTERMATH);
    const silent = victims.filter(
      (node) => !hasServedSince(node, probes, (course.doneBy + course.until) / 2),
    );
    const [seen] = [...(observer?.stalls() ?? [])].filter(
      ([node, how]) =>
        silent.includes(node) && { silent: true, refusing: mayClose(node), unready: isAlone }[how],
    );
    const stalled = stalledAmong(victims, probes, { ...course, until }, others);
    return {
      sign: stalled ? `${stalled} stopped serving probes` : seen && `${seen[0]} ${STALLS[seen[1]]}`,
      doubtful: isAlone ? silent : [],
      isRefuted:
        haltsNodes(this.#subject.effect) &&
        victims.length > 0 &&
        victims.every((node) => wentOnServing(node, probes, course)),
    };
  }

  get #probes(): readonly ProbeRecord[] {
    return this.#calls?.probes ?? [];
  }

  /** The course of the injection so far, and the injections of all other faults. */
  #timesOf({ start }: Injection): { course: Course; others: FaultSpan[] } {
    const events = this.#calls?.history ?? [];
    const until = Math.max(events.at(-1)?.time ?? 0, nanosOf(this.#probes.at(-1)?.sent ?? 0));
    const nemesis = events.filter(({ process }) => process === NEMESIS);
    const { time: from = until, index = Infinity, f = "" } = start ?? {};
    const doneBy = nemesis.find((event) => event.index > index)?.time ?? until;
    const spans = causesIn({ nemesis, end: until })({ from: 0, until });
    return {
      course: { from, doneBy, until },
      others: spans.filter(({ fault }) => fault !== faultCall(f).fault),
    };
  }
}

function refutation(victims: readonly NodeId[]): Fields {
  return {
    hits: 0,
    obstacle: `${victims.join(", ")} went on answering although the command exited with 0; correct the command, or add a command confirm-NAME, such as confirm-kill, that checks the effect`,
  };
}

/**
 * Whether the start with this evidence is aimed at the node. The victims of a cut are the nodes that lose the most links,
 * and a start that names no node may hit any.
 */
function isVictim(node: NodeId, did: Json): boolean {
  const { nodes, cut } = fields(did);
  const named = nodes === undefined ? strings(cut).flatMap((link) => link.split(">")) : strings(nodes);
  const mentions = (each: NodeId): number => named.filter((other) => other === each).length;
  return named.every((other) => mentions(other) <= mentions(node));
}
