/** The counters of the user's modules, in all guests of one run. */
import { basename } from "node:path";
import type { Block, Coverage } from "../../../../core/cluster/coverage.ts";

type Counts = Map<readonly Block[], Uint32Array>;
/** The values of `COUNTS` and `FIRST` in one module. */
export type ModuleCounters = readonly [counts: Uint32Array, first: (block: number) => void];

export class Counters {
  readonly #byGuest = new Map<object, Counts>();
  readonly #ended: Counts = new Map();
  readonly #reach: (block: string) => void;

  /** `reach` is called when a guest first enters a block, with a name that is the same on every machine. */
  constructor(reach: (block: string) => void) {
    this.#reach = reach;
  }

  /** For a module that `guest` is about to run. */
  of(guest: object, blocks: readonly Block[]): ModuleCounters {
    const own: Counts = this.#byGuest.get(guest) ?? new Map();
    const counts = own.get(blocks) ?? new Uint32Array(blocks.length);
    this.#byGuest.set(guest, own.set(blocks, counts));
    counts[0] = (counts[0] as number) + 1;
    return [counts, (block) => this.#reach(`${basename(blocks[0]?.file ?? "")} ${block}`)];
  }

  /** A guest that is killed within a callback still unwinds its stack, which a real process would not. */
  end(guest: object): void {
    add(this.#ended, this.#byGuest.get(guest));
    this.#byGuest.delete(guest);
  }

  get coverage(): Coverage {
    const total: Counts = new Map();
    for (const counts of [this.#ended, ...this.#byGuest.values()]) add(total, counts);
    return Array.from(total, ([blocks, counts]) => ({ blocks, counts }));
  }
}

function add(total: Counts, more: Counts | undefined): void {
  for (const [blocks, counts] of more ?? []) {
    const before = total.get(blocks);
    total.set(
      blocks,
      counts.map((count, i) => count + (before?.[i] ?? 0)),
    );
  }
}
