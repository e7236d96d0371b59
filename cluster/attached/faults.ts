/** The abilities of an attached cluster: what the user's commands and the proxies can do. */
import type { Abilities, Commands, Links, Processes } from "../../core/cluster.ts";
import { NotInjectedError } from "../../core/fault.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Attached } from "./attachment.ts";
import { confirmationOf, filled, healOf, isConfirmed, type NodeVariables, scopeOf } from "./commands.ts";
import { type Observed, Observer } from "./observer.ts";
import type { Labelled, Order, Reply } from "./reap.ts";
import type { ReaperHandle } from "./reaper-handle.ts";

interface Injected {
  readonly name: string;
  readonly node: NodeId | undefined;
  readonly peer: NodeId | undefined;
  /** When its command or its heal last ended, by `performance.now`. It is Infinity while either runs. */
  changedAt: number;
}

export class CommandFaults implements Commands {
  /** Each reason for which a command has failed. */
  readonly failures = new Set<string>();
  readonly #attached: Attached;
  readonly #namespace: string;
  readonly #nodes: ReadonlyMap<NodeId, NodeVariables>;
  readonly #reaper: ReaperHandle;
  /** How many injections share each active fault, by label. */
  readonly #inForce = new Map<string, number>();
  /** Each fault that has been injected so far, by label. */
  readonly #injected = new Map<string, Injected>();
  readonly #observed: Observed;
  #observers: Observer[] = [];

  constructor(
    attached: Attached,
    namespace: string,
    nodes: ReadonlyMap<NodeId, NodeVariables>,
    reaper: ReaperHandle,
    observed: Observed,
  ) {
    this.#observed = observed;
    this.#attached = attached;
    this.#namespace = namespace;
    this.#nodes = nodes;
    this.#reaper = reaper;
  }

  async inject(name: string, node?: NodeId, peer?: NodeId): Promise<Json> {
    const fault = this.#labelled(name, node, peer);
    if (fault === undefined) throw new NotInjectedError(`this run has no command ${name}`);
    const shares = this.#inForce.get(fault.label) ?? 0;
    this.#inForce.set(fault.label, shares + 1);
    if (shares > 0) return "in force already";
    this.#injected.set(fault.label, { name, node, peer, changedAt: Infinity });
    const heal = this.#labelled(healOf(name), node, peer);
    const ends = this.#observersOf(name).map((observer) => observer.noteCommand(name, node));
    const [failure] = await this.#change(fault.label, { kind: "inject", fault, heal, group: name, node });
    for (const end of ends) end();
    if (failure === undefined) return { command: name };
    this.#inForce.delete(fault.label);
    this.failures.add(failure);
    throw new NotInjectedError(failure);
  }

  heal(name: string, node?: NodeId, peer?: NodeId): Promise<Json> {
    return this.#heal([labelOf(name, node, peer)]);
  }

  async observe(commands: readonly string[]): Promise<Observer> {
    // A node that is cut off from its peers may still respond, and then shows whether it is halted. Any other
    // command may halt the node.
    const isExplained = (node: NodeId, since: number): boolean =>
      [...this.#injected].some(([label, other]) => {
        if (commands.includes(other.name) || (other.node ?? node) !== node) return false;
        return other.changedAt >= since || (other.name !== "partition" && this.#inForce.has(label));
      });
    const observer = new Observer(this.#observed, commands, isExplained);
    this.#observers = [...this.#observers.filter(({ isClosed }) => !isClosed), observer];
    await observer.arm();
    return observer;
  }

  close(): void {
    for (const observer of this.#observers) observer.close();
  }

  async healAll(): Promise<void> {
    const labels = [...this.#inForce.keys()].reverse();
    const isLink = (label: string): boolean => this.#injected.get(label)?.peer !== undefined;
    for (const label of labels)
      while (this.#inForce.has(label)) await this.#heal(isLink(label) ? labels.filter(isLink) : [label]);
  }

  /**
   * `ready` resolves when a node serves. Until then a node that was started counts as dead, so no fault hits it. The nodes
   * that are `absent` may be no members, and owe no recovery until they are added again.
   */
  abilities(
    proxies: Links | undefined,
    ready: (node: NodeId) => Promise<void>,
    absent: ReadonlySet<NodeId>,
  ): Abilities {
    const starting = new Set<NodeId>();
    const isOn = (name: string, node: NodeId): boolean => this.#inForce.has(labelOf(name, node));
    const processes: Processes = {
      haltsTogether: true,
      kill: (node) => this.inject("kill", node),
      stop: (node) => this.inject("stop", node),
      pause: (node) => this.inject("pause", node),
      start: async (node) => {
        const evidence = await this.heal(isOn("stop", node) ? "stop" : "kill", node);
        starting.add(node);
        void ready(node).then(() => starting.delete(node));
        return evidence;
      },
      resume: (node) => this.heal("pause", node),
      state: (node) =>
        starting.has(node) || isOn("kill", node) || isOn("stop", node)
          ? "dead"
          : isOn("pause", node)
            ? "paused"
            : "running",
    };
    const links: Links = {
      onlyClients: true,
      inject: (pairs, fault) =>
        proxies === undefined || (fault.cut === true && !pairs.flat().includes(CLIENTS))
          ? this.#cut(pairs)
          : proxies.inject(pairs, fault),
      reset: async () => 0,
      resetClients: async (node) => (await proxies?.resetClients(node)) ?? 0,
    };
    const bound = this.#attached.patienceMs * MILLISECOND;
    const healCore = async () => {
      await this.healAll();
      return { core: [...this.#nodes.keys()].filter((node) => !absent.has(node)) };
    };
    const recovery = { bound, patience: bound / 10, healCore, releaseCore: async () => {} };
    return { processes, links, connections: true, commands: this, recovery };
  }

  /** Runs the partition command for each node that must no longer receive from its peer, on all nodes at once. */
  async #cut(pairs: readonly (readonly [NodeId, NodeId])[]): ReturnType<Links["inject"]> {
    const { partition } = this.#attached.commands;
    const cut: string[] = [];
    const all = partition !== undefined && scopeOf(partition) === "pair" ? pairs : [];
    try {
      await allEnded(
        all.map(async ([from, to]) => {
          await this.inject("partition", to, from);
          cut.unshift(labelOf("partition", to, from));
        }),
      );
    } catch (error) {
      await this.#heal(cut);
      throw error;
    }
    const links = cut.length;
    const heal = async (): Promise<{ links: number }> => {
      await this.#heal(cut);
      return { links };
    };
    return { heal };
  }

  /** Ends one injection of each of the faults, on all nodes at once. It takes those that it has ended out of `labels`. */
  async #heal(labels: string[]): Promise<Json> {
    const last = labels.filter((label) => this.#inForce.get(label) === 1);
    for (const label of last) await this.#confirm(label);
    await allEnded(
      [...labels].map(async (label) => {
        await this.#release(label);
        labels.splice(labels.indexOf(label), 1);
      }),
    );
    return last.length > 0 ? "healed" : null;
  }

  async #release(label: string): Promise<void> {
    const shares = this.#inForce.get(label) ?? 0;
    if (shares > 1) this.#inForce.set(label, shares - 1);
    if (shares !== 1) return;
    const { name, node, peer } = this.#injected.get(label) as Injected;
    const group = peer === undefined ? undefined : healOf(name);
    const [failure] = await this.#change(label, { kind: "heal", label, group, node });
    if (failure !== undefined) {
      this.failures.add(failure);
      throw new Error(failure);
    }
    this.#inForce.delete(label);
  }

  async #change(label: string, order: Order): Promise<Reply> {
    const injected = this.#injected.get(label) as Injected;
    injected.changedAt = Infinity;
    const reply = await this.#reaper.send(order);
    injected.changedAt = performance.now();
    return reply;
  }

  /** Runs the user's check of a fault that is about to be healed, unless its effect is proven. */
  async #confirm(label: string): Promise<void> {
    const { name = "", node, peer } = this.#injected.get(label) ?? {};
    const waiting = this.#observersOf(name).filter(({ proof }) => proof === undefined);
    const check = this.#labelled(confirmationOf(name), node, peer);
    if (check === undefined || waiting.length === 0 || !isConfirmed(name, this.#attached.commands)) return;
    const [failure] = await this.#reaper.send({ kind: "confirm", check });
    for (const observer of waiting) observer.noteCheck(check.label, failure === undefined);
  }

  #observersOf(name: string): Observer[] {
    return this.#observers.filter(({ isClosed, commands }) => !isClosed && commands.includes(name));
  }

  #labelled(name: string, node?: NodeId, peer?: NodeId): Labelled | undefined {
    const command = this.#attached.commands[name];
    const [own, other] = [node, peer].map((each) => (each === undefined ? each : this.#nodes.get(each)));
    return (
      command && { label: labelOf(name, node, peer), command: filled(command, this.#namespace, own, other) }
    );
  }
}

function labelOf(name: string, node?: NodeId, peer?: NodeId): string {
  return [name, node, peer && `from ${peer}`].filter(Boolean).join(" ");
}

/** Rejects with the first error, but only when no command is under way any more. */
async function allEnded(commands: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(commands);
  await Promise.all(commands);
}
