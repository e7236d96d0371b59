/**
 * The contents of one file twice: as the page cache shows them, and as they are on the platter. Any byte may be written
 * at any time, and what was never written takes no room.
 *
 * Both hold the same page as long as it is synced; a write to one of these makes the cache a copy of its own first.
 * An append does not, since logs are synced after each: the others ignore what lies beyond their size.
 */
import type { Random } from "../../core/runtime/random.ts";

export const PAGE = 4096;
const SECTOR = 512;
const HOLE = new Uint8Array(PAGE);

/** Pages by their place in the file. One that is missing is a hole: all zeros. */
type Pages = Map<number, Uint8Array | undefined>;

/** A sync in flight: what it makes durable, as it was when it was requested. */
export interface PendingSync {
  readonly pages: Pages;
  /** The first byte that had changed. */
  readonly from: number;
  readonly size: number;
  readonly cutTo: number;
  readonly isReshaped: boolean;
}

export class Contents {
  /** Its bytes beyond the size are zeros. */
  #cache: Pages = new Map();
  #size = 0;
  readonly #platter: Pages = new Map();
  #platterSize = 0;
  /** Pages written or cut since the last sync was requested, and the first such byte. */
  #dirty: Pages = new Map();
  #dirtyFrom = 0;
  /** The least size to which the file was cut since the last sync was requested. */
  #cutTo = Infinity;
  #syncs: PendingSync[] = [];
  #keepsHoles = false;
  #isReshaped = false;

  get size(): number {
    return this.#size;
  }

  /** Whether it has got another size, or a page that it did not have, since the last sync was requested. */
  get isReshaped(): boolean {
    return this.#isReshaped;
  }

  get isDirty(): boolean {
    return this.#dirty.size > 0;
  }

  /** A copy of at most `length` bytes from `offset` on. */
  read(offset: number, length: number): Uint8Array {
    return bytesOf(this.#cache, offset, Math.min(offset + length, this.#size));
  }

  /** A copy of the first bytes, as far as no power loss can change them. */
  durable(): Uint8Array {
    const changes = this.#syncs.map(({ from }) => from);
    return bytesOf(this.#platter, 0, Math.min(this.#platterSize, this.#dirtyFrom, ...changes));
  }

  /** The offsets of the pages that are not holes. */
  pages(): number[] {
    return Array.from(this.#cache.keys(), (index) => index * PAGE);
  }

  /** The page of the cache at `offset`, only for reading. */
  page(offset: number): Uint8Array {
    return this.#cache.get(pageAt(offset)) ?? HOLE;
  }

  /** Whether a power loss certainly changes nothing. */
  get isDurable(): boolean {
    if (this.#dirty.size + this.#syncs.length > 0) return false;
    if (this.#size !== this.#platterSize || this.#cache.size !== this.#platter.size) return false;
    for (const [index, page] of this.#cache) if (this.#platter.get(index) !== page) return false;
    return true;
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    for (let at = offset; at < end; at = nextPage(at)) {
      const isWhole = at === offset && end <= nextPage(at);
      this.#writable(at).set(isWhole ? bytes : bytes.subarray(at - offset, nextPage(at) - offset), at % PAGE);
    }
    this.#dirtyFrom = Math.min(this.#dirtyFrom, offset);
    if (end <= this.#size) return;
    this.#size = end;
    this.#isReshaped = true;
  }

  append(bytes: Uint8Array): void {
    this.write(this.#size, bytes);
  }

  /** Whether a write would need room that the file does not have yet: beyond its end, or in a hole. */
  grows(offset: number, length: number): boolean {
    for (let at = offset; at < offset + length; at = nextPage(at))
      if (!this.#cache.has(pageAt(at))) return true;
    return offset + length > this.#size;
  }

  /** Whether the platter holds nothing but holes. */
  get hollow(): boolean {
    return this.#platter.size === 0;
  }

  /** Cuts the file to `size` bytes; grows it by a hole if it is shorter. */
  truncate(size: number): void {
    if (size < this.#size) {
      this.#cutTo = Math.min(this.#cutTo, size);
      for (const index of this.#cache.keys())
        if (index * PAGE >= size) {
          this.#cache.delete(index);
          this.#dirty.set(index, undefined);
        }
      if (this.#cache.has(pageAt(size))) this.#writable(size).fill(0, size % PAGE);
    }
    this.#dirtyFrom = Math.min(this.#dirtyFrom, size);
    this.#isReshaped ||= size !== this.#size;
    this.#size = size;
  }

  /** It covers the size, and the pages with bytes in [from, to). */
  beginSync(from = 0, to = Infinity): PendingSync {
    const sync = {
      pages: this.#dirty,
      from: this.#dirtyFrom,
      size: this.#size,
      cutTo: this.#cutTo,
      isReshaped: this.#isReshaped,
    };
    this.#markClean();
    this.#isReshaped = false;
    if (to < Infinity)
      for (const [index, page] of sync.pages) {
        if (page === undefined || (index >= pageAt(from) && index * PAGE < to)) continue;
        sync.pages.delete(index);
        this.#dirty.set(index, page);
        this.#dirtyFrom = sync.from;
        this.#isReshaped = sync.isReshaped;
      }
    this.#syncs.push(sync);
    return sync;
  }

  /** Completes a sync, and with it all that were requested earlier. */
  endSync(sync: PendingSync): void {
    for (let left = this.#syncs.indexOf(sync); left >= 0; left--) {
      const { pages, from, size } = this.#syncs.shift() as PendingSync;
      const first = this.#keepsHoles ? pages.get(pageAt(from))?.slice() : undefined;
      if (first !== undefined) {
        first.set(bytesOf(this.#platter, pageAt(from) * PAGE, from));
        pages.set(pageAt(from), first);
      }
      for (const [index, page] of pages)
        if (page === undefined) this.#platter.delete(index);
        else this.#platter.set(index, page);
      this.#resizePlatter(size);
    }
  }

  /** Makes the data of the syncs in flight dirty again. */
  abandonSyncs(): void {
    for (const { pages, from, cutTo, isReshaped } of this.#syncs.splice(0)) {
      this.#cutTo = Math.min(this.#cutTo, cutTo);
      this.#isReshaped ||= isReshaped;
      for (const index of pages.keys()) this.#dirty.set(index, this.#cache.get(index));
      this.#dirtyFrom = Math.min(this.#dirtyFrom, from);
    }
  }

  /**
   * Takes unsynced data for written, as Linux does after a write-back error: the cache is clean, the platter old. A later
   * append to the same page writes the data after all, unless it is lost `forGood`, as if the page had ended there.
   */
  forgetDirty({ forGood = true } = {}): void {
    this.#keepsHoles = forGood;
    trim(this.#platter, this.#platterSize);
    for (const { pages, size } of this.#syncs) trim(pages, size);
    this.#markClean();
  }

  /**
   * Decides what will be left of unsynced data. What is written until the `restart` is lost.
   *
   * If a file was cut and then written again, its new data goes to new blocks. So either the cut is lost, and the file keeps
   * its old size and its old blocks, or the old data is gone. The old data never shows with the new size.
   */
  powerOff(random: Random): { readonly lost: number; readonly torn: number } {
    this.abandonSyncs();
    const [size, cutTo] = [this.#size, this.#cutTo];
    let [lost, torn, end] = [0, 0, 0];
    if (this.#dirtyFrom >= Math.max(size, this.#platterSize)) return { lost, torn };
    const isRewritten = cutTo < Math.min(size, this.#platterSize);
    const isCutLost = isRewritten && random.chance(1 / 3);
    if (isRewritten && !isCutLost) this.#resizePlatter(cutTo);
    const old = this.#platterSize;
    trim(this.#platter, old);
    for (const index of [...this.#dirty.keys()].sort((a, b) => a - b)) {
      if (index * PAGE >= size) break;
      const isInNewBlock = isCutLost && index * PAGE >= cutTo;
      const { written, missing } = isInNewBlock ? { written: 0, missing: 1 } : this.#writeBack(index, random);
      if (written > 0) end = index * PAGE + written;
      if (missing > 0 && written > 0) torn++;
      else if (missing > 0) lost++;
    }
    if (isCutLost) return { lost, torn };
    // The size is metadata of its own: the new one, the old one, or just enough for the data.
    this.#resizePlatter(random.pick([size, Math.max(end, old), Math.max(end, Math.min(size, old))]));
    return { lost, torn };
  }

  /** Makes the page cache what the platter holds. */
  restart(): void {
    trim(this.#platter, this.#platterSize);
    this.#cache = new Map(this.#platter);
    this.#size = this.#platterSize;
    this.#markClean();
    this.#isReshaped = false;
    this.#syncs = [];
  }

  #markClean(): void {
    this.#dirty = new Map();
    this.#dirtyFrom = this.#size;
    this.#cutTo = Infinity;
  }

  /** One page in three is written whole, one not at all, one in part. `written` is where its last new sector ends. */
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
        written = start + sector.length;
      } else missing++;
    }
    if (written > 0) this.#platter.set(index, result);
    return { written, missing };
  }

  /** Flips one bit of what the platter holds, and of what is cached of it. It must not be hollow. */
  flip(random: Random): { readonly at: number; readonly mask: number } {
    const index = random.pick([...this.#platter.keys()]);
    const bit = random.below(8 * Math.min(PAGE, this.#platterSize - index * PAGE));
    const at = bit >> 3;
    const isClean = index * PAGE + at < this.#dirtyFrom && this.#syncs.length === 0;
    for (const page of new Set([this.#platter.get(index), isClean ? this.#cache.get(index) : undefined]))
      if (page !== undefined) page[at] = (page[at] as number) ^ (1 << (bit & 7));
    return { at: index * PAGE + at, mask: 1 << (bit & 7) };
  }

  /**
   * Cuts bytes off the end of the data, on the platter and in the cache. Zeros that a file was given in advance are no
   * data. Returns how many bytes of data it cut.
   */
  shorten(bytes: number): number {
    this.abandonSyncs();
    trim(this.#platter, this.#platterSize);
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

  /** The page of the cache that holds `offset`, which may be changed from there on. */
  #writable(offset: number): Uint8Array {
    const index = pageAt(offset);
    let page = this.#cache.get(index);
    if (page === undefined || (offset < this.#size && this.#isShared(index, page))) {
      this.#isReshaped ||= page === undefined;
      page = page?.slice() ?? new Uint8Array(PAGE);
      this.#cache.set(index, page);
    }
    this.#dirty.set(index, page);
    return page;
  }

  #isShared(index: number, page: Uint8Array): boolean {
    return this.#platter.get(index) === page || this.#syncs.some(({ pages }) => pages.get(index) === page);
  }

  #resizePlatter(size: number): void {
    if (size < this.#platterSize) {
      for (const index of this.#platter.keys()) if (index * PAGE >= size) this.#platter.delete(index);
      trim(this.#platter, size);
    }
    this.#platterSize = size;
  }
}

const pageAt = (offset: number): number => Math.floor(offset / PAGE);
const nextPage = (offset: number): number => (pageAt(offset) + 1) * PAGE;

/** Replaces the last page by a copy that has zeros beyond `size`. */
function trim(pages: Pages, size: number): void {
  const last = pages.get(pageAt(size));
  if (last !== undefined) pages.set(pageAt(size), last.slice().fill(0, size % PAGE));
}

function bytesOf(pages: Pages, from: number, to: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(0, to - from));
  for (let at = from; at < to; at = nextPage(at)) {
    const page = pages.get(pageAt(at));
    if (page !== undefined) bytes.set(page.subarray(at % PAGE, (at % PAGE) + to - at), at - from);
  }
  return bytes;
}
