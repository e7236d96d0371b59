/** What Faultline itself sees of the nodes during one injection by commands. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeObserver } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { Knocks } from "./knocks.ts";
import type { Target } from "./targets.ts";

/** A node does not serve if so many probes fail in a row, or if none succeeds within that time. */
const PROBES = { count: 3, ms: 2_000 };
/** The commands wait so long for the probes before them. */
const FIRST_PROBE_MS = 300;
/** The probes during a fault are at least so far apart, and become rarer as the fault goes on. */
const PROBE_PAUSE_MS = 1_000;
/** A process that a command ends has broken its connections so long after that command. */
const ENDING_MS = 1_000;
/** These commands leave the process alive. */
const SPARING: readonly string[] = ["pause", "partition"];

/** A time of `performance.now` in which the fault tried to end the process of a node, or of any node. */
interface Attempt {
  readonly node: NodeId | undefined;
  readonly from: number;
  until: number;
}

export interface Observed {
  readonly targets: ReadonlyMap<NodeId, Pick<Target, "host" | "port">>;
  /** Rejects unless the node serves. */
  serves(node: NodeId): Promise<void>;
}

export class Observer implements NodeObserver {
  /** The names of the commands whose effects are being looked for. */
  readonly commands: readonly string[];
  readonly #observed: Observed;
  readonly #knocks: Map<NodeId, Knocks>;
  /** When the last probe that each node has passed was sent, by `performance.now`. */
  readonly #readyAt = new Map<NodeId, number>();
  /** The nodes that have failed the last probe before the heal. */
  readonly #unready = new Set<NodeId>();
  readonly #attempts: Attempt[] = [];
  /** The nodes whose stalls matter. The others are watched only for crashes. */
  #victims: readonly NodeId[];
  #armedAt = Infinity;
  #injectedAt = Infinity;
  #concludedAt: number | undefined;
  proof: string | undefined;
  isDenied = false;
  isClosed = false;

  /** `isExplained` says whether other commands may have changed a node's response since a time of `performance.now`. */
  constructor(
    observed: Observed,
    commands: readonly string[],
    isExplained: (node: NodeId, since: number) => boolean,
  ) {
    this.commands = commands;
    this.#observed = observed;
    this.#victims = [...observed.targets.keys()];
    this.#knocks = new Map(
      [...observed.targets].map(([node, target]) => [
        node,
        new Knocks(target, (since) => isExplained(node, since)),
      ]),
    );
  }

  /** Resolves when the commands may run. */
  async arm(): Promise<void> {
    const probes = Promise.race([this.#probeAll(), sleep(FIRST_PROBE_MS)]);
    await Promise.all([probes, ...[...this.#knocks.values()].map(({ armed }) => armed)]);
    this.#armedAt = performance.now();
  }

  /** Notes that one of the fault's commands begins. Returns the function that notes its end. */
  noteCommand(name: string, node: NodeId | undefined): () => void {
    const attempt = { node, from: performance.now(), until: Infinity };
    if (!SPARING.includes(name)) this.#attempts.push(attempt);
    return () => {
      attempt.until = performance.now();
    };
  }

  /** Notes the result of the user's command that confirms the fault. */
  noteCheck(label: string, hasSucceeded: boolean): void {
    if (hasSucceeded) this.proof ??= `the command ${label} succeeded`;
    else this.isDenied = true;
  }

  begin(victims: readonly NodeId[], ended: readonly NodeId[]): void {
    this.#injectedAt = performance.now();
    this.#victims = victims;
    for (const node of ended) this.#attempts.push({ node, from: this.#armedAt, until: this.#injectedAt });
    void this.#keepProbing();
  }

  breaks(): ReturnType<NodeObserver["breaks"]> {
    return [...this.#knocks].flatMap(([node, { breaks }]) =>
      breaks.map((at) => ({
        node,
        after: Math.round((at - this.#injectedAt) * MILLISECOND),
        isPrompt: this.#attempts.some(
          (each) => (each.node ?? node) === node && each.from <= at && at <= each.until + ENDING_MS,
        ),
      })),
    );
  }

  stalls(): ReturnType<NodeObserver["stalls"]> {
    const half = (this.#injectedAt + (this.#concludedAt ?? performance.now())) / 2;
    const stalls = new Map<NodeId, "silent" | "refusing" | "unready">();
    for (const [node, { silentSince = Infinity, refusingSince = Infinity, breaks }] of this.#ofVictims())
      if (silentSince <= half) stalls.set(node, "silent");
      else if (refusingSince <= half && breaks.includes(refusingSince)) stalls.set(node, "refusing");
      else if (this.#unready.has(node) && (this.#readyAt.get(node) ?? Infinity) <= half)
        stalls.set(node, "unready");
    return stalls;
  }

  async conclude(probed: readonly NodeId[]): Promise<void> {
    this.#concludedAt = performance.now();
    if (this.proof === undefined) await Promise.all(this.#ofVictims().map(([, knocks]) => knocks.end()));
    if (this.proof !== undefined || this.stalls().size > 0) return;
    const probe = async (node: NodeId): Promise<void> => {
      if (!(await Promise.race([this.#serves(node), sleep(PROBES.ms, false, { ref: false })])))
        this.#unready.add(node);
    };
    await Promise.all(probed.filter((node) => this.#victims.includes(node)).map(probe));
  }

  close(): void {
    this.isClosed = true;
    for (const knocks of this.#knocks.values()) knocks.close();
  }

  #ofVictims(): [NodeId, Knocks][] {
    return [...this.#knocks].filter(([node]) => this.#victims.includes(node));
  }

  async #keepProbing(): Promise<void> {
    for (;;) {
      const pause = Math.max(PROBE_PAUSE_MS, (performance.now() - this.#injectedAt) / 2);
      await sleep(pause, undefined, { ref: false });
      if (this.isClosed || this.#concludedAt !== undefined || this.proof !== undefined) return;
      await this.#probeAll();
    }
  }

  async #probeAll(): Promise<void> {
    const sent = performance.now();
    const probe = async (node: NodeId): Promise<void> => {
      if (await this.#serves(node)) this.#readyAt.set(node, sent);
    };
    await Promise.all(this.#victims.map(probe));
  }

  async #serves(node: NodeId): Promise<boolean> {
    for (let attempt = 0; attempt < PROBES.count && !this.isClosed; attempt++)
      if (
        await this.#observed.serves(node).then(
          () => true,
          () => false,
        )
      )
        return true;
    return false;
  }
}
