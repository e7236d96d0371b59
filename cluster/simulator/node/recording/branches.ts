/**
 * The branch of a store's code that led to a message. One line often sends all replies, and the function that decided
 * has returned by then, so no stack shows it.
 */
import type { CallSite } from "../../../../core/call-site.ts";
import type { Block } from "../../../../core/coverage.ts";
import { groupBy } from "../../../../core/history/group.ts";
import { CLIENTS } from "../../../../core/regions.ts";
import { keepLast } from "../../message-log.ts";
import { Sources } from "../../sources.ts";
import type { ModuleCounters } from "../modules/counters.ts";

/** The blocks that one callback entered, in order, and how many of them came before a write. */
export interface Path {
  readonly blocks: readonly Block[];
  readonly length: number;
}

interface Sent {
  readonly path: Path;
  readonly record: { readonly to: string; site?: CallSite };
}

export class Branches {
  /** By guest, what its present callback has entered. */
  readonly #callbacks = new Map<object, { readonly blocks: Block[]; readonly counters: Set<Uint32Array> }>();
  readonly #sent: Sent[] = [];

  /** Counters that report a block once in each callback, so that a hot loop is no slower. */
  watch(guest: object, blocks: readonly Block[], [counts, first]: ModuleCounters): ModuleCounters {
    const recent = new Uint32Array(counts.length);
    const entered = (block: number): void => {
      const callback = this.#callbacks.get(guest) ?? { blocks: [], counters: new Set() };
      this.#callbacks.set(guest, callback);
      callback.blocks.push(blocks[block] as Block);
      callback.counters.add(recent);
      counts[block] = (counts[block] as number) + 1;
      if (counts[block] === 1) first(block);
    };
    return [recent, entered];
  }

  /** A new callback of the guest begins. */
  begin(guest: object): void {
    for (const recent of this.#callbacks.get(guest)?.counters ?? []) recent.fill(0);
    this.#callbacks.delete(guest);
  }

  pathOf(guest: object): Path | undefined {
    const { blocks } = this.#callbacks.get(guest) ?? {};
    return blocks && { blocks, length: blocks.length };
  }

  sent(path: Path, record: Sent["record"]): void {
    keepLast(this.#sent, { path, record });
  }

  /** Adds to each site the block that the fewest of its messages came after. Of equals, it takes the last. */
  attribute(): void {
    const sources = new Sources();
    const replies = groupBy(
      this.#sent.filter(({ record }) => record.to === CLIENTS),
      ({ path }) => path.blocks,
    );
    for (const [site, all] of groupBy(this.#sent, ({ record }) => record.site)) {
      if (site === undefined) continue;
      const counts = new Map<Block, number>();
      for (const { path } of all)
        for (const block of blocksOf(path)) counts.set(block, (counts.get(block) ?? 0) + 1);
      const countOf = (block: Block): number => counts.get(block) ?? 0;
      for (const { path, record } of all) {
        // A callback that replies to several clients has taken the branches of all.
        if ((replies.get(path.blocks)?.length ?? 0) > 1) continue;
        const rarest = blocksOf(path).reduce((best, each) => (countOf(each) <= countOf(best) ? each : best));
        const after = sources.site(rarest.file, rarest.line);
        if (countOf(rarest) < all.length && (after.file !== site.file || after.line !== site.line))
          record.site = { ...site, after };
      }
    }
  }
}

function blocksOf({ blocks, length }: Path): Block[] {
  return blocks.slice(0, length);
}
