/**
 * The contents of one file twice: as the page cache shows them, and as they are on the platter. Any byte may be written
 * at any time, and what was never written takes no room. (The simulator's inode knows logs only, and is quicker.)
 *
 * Both hold the same page as long as it is synced; a write to one of these makes the cache a copy of its own first.
 */
import type { Random } from "../../core/runtime/random.ts";

export const PAGE = 4096;
const SECTOR = 512;
const HOLE = new Uint8Array(PAGE);

/** Pages by their place in the file. One that is missing is a hole: all zeros. */
type Pages = Map<number, Uint8Array>;

/** A sync on its way: what it makes durable, as it was when it was asked for. */
export interface ContentsSync {
  readonly pages: ReadonlyMap<number, Uint8Array | undefined>;
  readonly size: number;
}

/** Bytes beyond the size are zeros, in both. */
export class Contents {
  #cache: Pages = new Map();
  #size = 0;
  readonly #platter: Pages = new Map();
  #platterSize = 0;
  /** Pages written or cut since the last sync was asked for. Those in the cache are the cache's alone. */
  readonly #dirty = new Set<number>();
  #syncs: ContentsSync[] = [];

  get size(): number {
    return this.#size;
  }

  /** A copy of at most `length` bytes from `offset` on. */
  read(offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.#size - offset)));
    for (const { index, start, at, count } of pieces(offset, bytes.length)) {
      const page = this.#cache.get(index);
      if (page !== undefined) bytes.set(page.subarray(start, start + count), at);
    }
    return bytes;
  }

  /** The pages that are not holes. The last one may reach beyond the end of the file. */
  pages(): Iterable<readonly [index: number, page: Uint8Array]> {
    return this.#cache;
  }

  write(offset: number, bytes: Uint8Array): void {
    for (const { index, start, at, count } of pieces(offset, bytes.length))
      this.#own(index).set(bytes.subarray(at, at + count), start);
    this.#size = Math.max(this.#size, offset + bytes.length);
  }

  /** Whether a write would need room that the file does not have yet: beyond its end, or in a hole. */
  grows(offset: number, length: number): boolean {
    return (
      offset + length > this.#size || pieces(offset, length).some(({ index }) => !this.#cache.has(index))
    );
  }

  /** Whether the platter holds nothing but holes. */
  get hollow(): boolean {
    return this.#platter.size === 0;
  }

  /** Cuts the file to `size` bytes; grows it by a hole if it is shorter. */
  truncate(size: number): void {
    if (size < this.#size) {
      for (const index of this.#cache.keys())
        if (index * PAGE >= size) {
          this.#cache.delete(index);
          this.#dirty.add(index);
        }
      const last = Math.floor(size / PAGE);
      if (this.#cache.has(last)) this.#own(last).fill(0, size % PAGE);
    }
    this.#size = size;
  }

  beginSync(): ContentsSync {
    const pages = new Map([...this.#dirty].map((index) => [index, this.#cache.get(index)]));
    const sync = { pages, size: this.#size };
    this.#dirty.clear();
    this.#syncs.push(sync);
    return sync;
  }

  /** Completes a sync, and with it all that were requested earlier. */
  endSync(sync: ContentsSync): void {
    const complete = this.#syncs.splice(0, this.#syncs.indexOf(sync) + 1);
    for (const { pages, size } of complete) {
      for (const [index, page] of pages)
        if (page === undefined) this.#platter.delete(index);
        else this.#platter.set(index, page);
      this.#resizePlatter(size);
    }
  }

  /** Takes unsynced data for written, as Linux does after a write-back error: the cache is clean, the platter old. */
  forgetDirty(): void {
    this.#dirty.clear();
  }

  /** Decides what will be left of unsynced data. From now on only `restart` makes sense, and whoever still writes errs. */
  powerOff(random: Random): { readonly lost: number; readonly torn: number } {
    for (const { pages } of this.#syncs) for (const index of pages.keys()) this.#dirty.add(index);
    let lost = 0;
    let torn = 0;
    let end = 0;
    for (const index of this.#dirty) {
      const { written, missing } = this.#writeBack(index, random);
      if (written > 0) end = Math.max(end, Math.min(this.#size, (index + 1) * PAGE));
      if (missing > 0 && written > 0) torn++;
      else if (missing > 0) lost++;
    }
    // The size is metadata of its own: the new one, the old one, or just enough for the data.
    const [size, old] = [this.#size, this.#platterSize];
    this.#resizePlatter(random.pick([size, Math.max(end, old), Math.max(end, Math.min(size, old))]));
    return { lost, torn };
  }

  /** Makes the page cache what the platter holds. */
  restart(): void {
    this.#cache = new Map(this.#platter);
    this.#size = this.#platterSize;
    this.#dirty.clear();
    this.#syncs = [];
  }

  /** Writes some sectors of a page: one page in three is written whole, one not at all, one in part. */
  #writeBack(index: number, random: Random): { readonly written: number; readonly missing: number } {
    const chance = random.below(3) / 2;
    const fresh = this.#cache.get(index) ?? HOLE;
    const old = this.#platter.get(index) ?? HOLE;
    const result = old.slice();
    const length = Math.min(PAGE, this.#size - index * PAGE);
    let written = 0;
    let missing = 0;
    for (let start = 0; start < length; start += SECTOR) {
      const sector = fresh.subarray(start, Math.min(start + SECTOR, length));
      if (sector.every((byte, i) => byte === old[start + i])) continue;
      if (random.chance(chance)) {
        result.set(sector, start);
        written++;
      } else missing++;
    }
    if (written > 0) this.#platter.set(index, result);
    return { written, missing };
  }

  /** Flips one bit of what the platter holds, and of what is cached of it. It must not be hollow. */
  flip(random: Random): void {
    const [index, page] = random.pick([...this.#platter]);
    const bit = random.below(8 * Math.min(PAGE, this.#platterSize - index * PAGE));
    page[bit >> 3] = (page[bit >> 3] as number) ^ (1 << (bit & 7));
  }

  /**
   * Cuts bytes off the end of the data, on the platter and in the cache. Zeros that a file was given in advance are no
   * data. Returns how many bytes of data it cut.
   */
  shorten(bytes: number): number {
    const end = this.#endOfData();
    const size = Math.max(0, end - bytes);
    this.#resizePlatter(size);
    if (this.#size > size) this.truncate(size);
    return end - size;
  }

  #endOfData(): number {
    for (const index of [...this.#platter.keys()].sort((a, b) => b - a)) {
      const last = (this.#platter.get(index) as Uint8Array).findLastIndex((byte) => byte !== 0);
      if (last >= 0) return index * PAGE + last + 1;
    }
    return 0;
  }

  /** A page of the cache that may be changed. */
  #own(index: number): Uint8Array {
    const known = this.#cache.get(index);
    if (known !== undefined && this.#dirty.has(index)) return known;
    const page = known?.slice() ?? new Uint8Array(PAGE);
    this.#cache.set(index, page);
    this.#dirty.add(index);
    return page;
  }

  #resizePlatter(size: number): void {
    if (size < this.#platterSize) {
      for (const index of this.#platter.keys()) if (index * PAGE >= size) this.#platter.delete(index);
      this.#platter.get(Math.floor(size / PAGE))?.fill(0, size % PAGE);
    }
    this.#platterSize = size;
  }
}

/** A range of bytes, page by page: `count` bytes from `start` on in page `index`, which are `at` in the range. */
function pieces(offset: number, length: number) {
  const found: {
    readonly index: number;
    readonly start: number;
    readonly at: number;
    readonly count: number;
  }[] = [];
  for (let at = 0; at < length; ) {
    const start = (offset + at) % PAGE;
    const count = Math.min(PAGE - start, length - at);
    found.push({ index: Math.floor((offset + at) / PAGE), start, at, count });
    at += count;
  }
  return found;
}
