/** The data that exists before the load. It is written once, and read back from every node when the run ends. */
import type { Damaged, InitialDataRead } from "../../checkers/durability/stored-data.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { EndingScene } from "../../core/runner/ending.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { UsageError } from "../../core/usage-error.ts";
import { describeFailure, shortened } from "../client-errors.ts";
import type { Access, Closable } from "./access.ts";
import { differenceOf, Padding } from "./padding.ts";

const BATCH_BYTES = 256 * 1024;
const WRITERS = 4;
/** For how long one batch may be refused. */
const PATIENCE: Nanos = 60 * SECOND;
const PAUSE: Nanos = SECOND / 2;
/** After so many errors in a row, a node is asked only for what no other node has served. */
const MOST_ERRORS = 3;

type Scene = Pick<EndingScene, "cluster" | "runtime" | "nodes" | "isOver">;

/** The reading of one node. */
interface Reading {
  readonly node: NodeId;
  /** The batches that it has yet to serve. */
  readonly open: Set<number>;
  readonly damage: { lost?: Damaged; corrupt?: Damaged };
  errors: number;
  error: string;
}

export class InitialData {
  readonly batches: number;
  readonly #access: Access;
  readonly #keys: number;
  readonly #batchSize: number;
  readonly #padding: Padding | undefined;

  /** Without a size, the values are integers. */
  constructor(access: Access, keys: number, size: number | undefined) {
    this.#access = access;
    this.#keys = keys;
    this.#padding = size === undefined ? undefined : new Padding(size, access.separator);
    this.#batchSize = Math.max(1, Math.min(access.mostKeys, Math.floor(BATCH_BYTES / (size ?? 1))));
    this.batches = Math.ceil(keys / this.#batchSize);
  }

  /** A writer moves on to the next node after an error, since only a leader may accept. Rejects with UsageError. */
  async write({ cluster, runtime, nodes, isOver }: Scene): Promise<void> {
    let next = 0;
    const writer = async (): Promise<void> => {
      let turn = 0;
      let api = cluster.api(nodes[0] as NodeId) as Closable;
      while (next < this.batches && !isOver()) {
        const entries = this.#entriesOf(next++);
        for (const deadline = runtime.clock.monotonic() + PATIENCE; !isOver();) {
          try {
            await this.#access.write(api, entries, this.#padding !== undefined);
            break;
          } catch (error) {
            api.close();
            if (runtime.clock.monotonic() > deadline)
              throw new UsageError(
                `no node accepted key ${entries[0]?.[0]} of the initial data (${shortened(describeFailure(error))}); lower initialData or valueSize, or raise the store's limits`,
              );
            if (++turn % nodes.length === 0) await wait(runtime, PAUSE);
            api = cluster.api(nodes[turn % nodes.length] as NodeId) as Closable;
          }
        }
      }
      api.close();
    };
    await Promise.all(Array.from({ length: WRITERS }, writer));
  }

  /** It gives up after `bound` without progress. If reads `mayBeStale`, a missing key counts only after that time. */
  async read(scene: Scene & Pick<EndingScene, "bound">, mayBeStale: boolean): Promise<InitialDataRead> {
    const { cluster, runtime, bound } = scene;
    const { clock } = runtime;
    const unread = new Set(Array.from({ length: this.batches }, (_, batch) => batch));
    const readings = scene.nodes.map(
      (node): Reading => ({ node, open: new Set(unread), damage: {}, errors: 0, error: "there was no time" }),
    );
    const settledAt = mayBeStale ? clock.monotonic() + bound : -Infinity;
    let deadline = clock.monotonic() + bound;
    const isWanted = ({ errors }: Reading, batch: number): boolean =>
      (errors < MOST_ERRORS || unread.has(batch)) && clock.monotonic() < deadline && !scene.isOver();
    const pass = async (reading: Reading): Promise<void> => {
      let api: Closable | undefined;
      for (const batch of reading.open) {
        if (!isWanted(reading, batch)) continue;
        const entries = this.#entriesOf(batch);
        api ??= cluster.api(reading.node) as Closable;
        try {
          const values = await this.#access.read(
            api,
            entries.map(([key]) => key),
            this.#padding !== undefined,
          );
          reading.errors = 0;
          deadline = clock.monotonic() + bound;
          if (values.includes(undefined) && clock.monotonic() < settledAt) break;
          for (const [i, [key, expected]] of entries.entries()) compare(reading, key, values[i], expected);
          reading.open.delete(batch);
          unread.delete(batch);
        } catch (error) {
          reading.errors++;
          reading.error = shortened(describeFailure(error));
          api.close();
          api = undefined;
        }
      }
      api?.close();
    };
    for (;;) {
      await Promise.all(readings.map(pass));
      if (!readings.some((reading) => [...reading.open].some((batch) => isWanted(reading, batch)))) break;
      await wait(runtime, PAUSE);
    }
    return {
      keys: this.#keys,
      unread: [...unread].reduce((sum, batch) => sum + this.#lengthOf(batch), 0),
      nodes: readings.map(({ node, damage, open, error }) => ({
        node,
        ...damage,
        ...(open.size > 0 && { error }),
      })),
    };
  }

  #lengthOf(batch: number): number {
    return Math.min(this.#batchSize, this.#keys - batch * this.#batchSize);
  }

  #entriesOf(batch: number): (readonly [key: string, value: string])[] {
    return Array.from({ length: this.#lengthOf(batch) }, (_, i) => {
      const position = batch * this.#batchSize + i;
      const value = String(position + 1);
      return [this.#access.keyAt(position), this.#padding?.pad(value) ?? value];
    });
  }
}

function compare({ damage }: Reading, key: string, found: string | undefined, expected: string): void {
  if (found === expected) return;
  const kind = found === undefined ? "lost" : "corrupt";
  const first = damage[kind]?.first ?? (found === undefined ? key : differenceOf(key, found, expected));
  damage[kind] = { keys: (damage[kind]?.keys ?? 0) + 1, first };
}
