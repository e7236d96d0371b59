/** What Faultline itself sees of the nodes during one injection by commands. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeObserver } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { Knocks } from "./knocks.ts";
import type { Target } from "./targets.ts";

/** A node does not serve if so many probes fail in a row, or if none succeeds within that time. */
const PROBES = { count: 3, ms: 2_000 };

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
  #noted: string | undefined;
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

  get sign(): string | undefined {
    return this.#noted ?? [...this.#knocks].flatMap(([node, { sign }]) => (sign ? `${node} ${sign}` : []))[0];
  }

  /** Resolves when the commands may run. */
  async arm(): Promise<void> {
    await Promise.all([...this.#knocks.values()].map(({ armed }) => armed));
  }

  note(sign: string): void {
    this.#noted ??= sign;
  }

  keepTo(nodes: readonly NodeId[]): void {
    for (const [node, knocks] of this.#knocks)
      if (!nodes.includes(node) && this.#knocks.delete(node)) knocks.close();
  }

  async conclude(mayProbe: boolean): Promise<void> {
    if (this.sign === undefined) await Promise.all([...this.#knocks.values()].map((knocks) => knocks.end()));
    if (this.sign !== undefined || !mayProbe) return;
    const probe = async (node: NodeId): Promise<void> => {
      if (!(await Promise.race([this.#serves(node), sleep(PROBES.ms, false, { ref: false })])))
        this.note(`${node} failed its readiness probe`);
    };
    await Promise.all([...this.#knocks.keys()].map(probe));
  }

  close(): void {
    this.isClosed = true;
    for (const knocks of this.#knocks.values()) knocks.close();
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
