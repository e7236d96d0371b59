/** What Faultline itself sees of the nodes during one injection by commands. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeObserver } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { onsetOf } from "../../core/timeline/confirmation.ts";
import { Knocks } from "./knocks.ts";
import type { Target } from "./targets.ts";

/** A node does not serve if so many probes fail in a row, or if none succeeds within that time. */
const PROBES = { count: 3, ms: 2_000 };
/** The commands wait so long for the probes before them. */
const FIRST_PROBE_MS = 300;
/** The probes during a fault are at least so far apart, and become rarer as the fault goes on. */
const PROBE_PAUSE_MS = 1_000;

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
  #injectedAt = Infinity;
  #concludedAt: number | undefined;
  #confirmation: string | undefined;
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
    this.#knocks = new Map(
      [...observed.targets].map(([node, target]) => [
        node,
        new Knocks(target, (since) => isExplained(node, since)),
      ]),
    );
  }

  get proof(): string | undefined {
    const [node] = [...this.#knocks].find(([, { hasBroken }]) => hasBroken) ?? [];
    return this.#confirmation ?? (node && `${node} broke or refused a connection`);
  }

  /** Resolves when the commands may run. */
  async arm(): Promise<void> {
    const probes = Promise.race([this.#probeAll(), sleep(FIRST_PROBE_MS)]);
    await Promise.all([probes, ...[...this.#knocks.values()].map(({ armed }) => armed)]);
  }

  /** Notes the result of the user's command that confirms the fault. */
  noteCheck(label: string, hasSucceeded: boolean): void {
    if (hasSucceeded) this.#confirmation ??= `the command ${label} succeeded`;
    else this.isDenied = true;
  }

  begin(nodes: readonly NodeId[] | undefined): void {
    this.#injectedAt = performance.now();
    for (const [node, knocks] of this.#knocks)
      if (nodes?.includes(node) === false && this.#knocks.delete(node)) knocks.close();
    void this.#keepProbing();
  }

  stalls(): Map<NodeId, string> {
    const onset = onsetOf(this.#injectedAt, this.#concludedAt ?? performance.now());
    const stalls = new Map<NodeId, string>();
    for (const [node, { silentSince = Infinity }] of this.#knocks)
      if (silentSince <= onset) stalls.set(node, `${node} stopped responding`);
      else if (this.#unready.has(node) && (this.#readyAt.get(node) ?? Infinity) <= onset)
        stalls.set(node, `${node} failed its readiness probe`);
    return stalls;
  }

  async conclude(probed: readonly NodeId[]): Promise<void> {
    this.#concludedAt = performance.now();
    if (this.proof === undefined) await Promise.all([...this.#knocks.values()].map((knocks) => knocks.end()));
    if (this.proof !== undefined || this.stalls().size > 0) return;
    const probe = async (node: NodeId): Promise<void> => {
      if (!(await Promise.race([this.#serves(node), sleep(PROBES.ms, false, { ref: false })])))
        this.#unready.add(node);
    };
    await Promise.all(probed.filter((node) => this.#knocks.has(node)).map(probe));
  }

  close(): void {
    this.isClosed = true;
    for (const knocks of this.#knocks.values()) knocks.close();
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
    await Promise.all([...this.#knocks.keys()].map(probe));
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
