/** How much of the heap is left. V8 cannot report a full heap to a program: it aborts the process. */
import v8 from "node:v8";
import vm from "node:vm";

// They are taken before the simulator replaces them, which refuses some of them to a client.
const { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } = v8;
const { runInNewContext } = vm;

export const MEGABYTE = 1 << 20;
/** The share of the heap that may be filled; above it, V8 spends its time collecting, and then gives up. */
const USABLE = 0.8;

/** Bytes for long-lived objects. V8's own figure includes the young generation, which is much of a small heap. */
export const heapLimit: number = (() => {
  const flags = `${process.env.NODE_OPTIONS ?? ""} ${process.execArgv.join(" ")}`;
  const given = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  return Math.min(given * MEGABYTE || Number.POSITIVE_INFINITY, getHeapStatistics().heap_size_limit);
})();

/** Whether this many more bytes fit. Garbage is collected before it returns false. */
export function hasRoomFor(bytes: number): boolean {
  const fits = (): boolean => getHeapStatistics().used_heap_size + bytes < USABLE * heapLimit;
  if (fits()) return true;
  collect();
  return fits();
}

/** The share of the heap that garbage may take before `isFullerThan` collects it, so that it does so rarely. */
const SLACK = 0.05;

/** Whether live objects and `bytes` more take over a `share` of the heap. It is cheap, and may notice a little late. */
export function isFullerThan(share: number, bytes: number): boolean {
  if (usedByOld() + bytes < (share + SLACK) * heapLimit) return false;
  const isFull = (): boolean => {
    collect();
    return usedByOld() + bytes > share * heapLimit;
  };
  // What a weak callback releases, such as a dead guest's realm, takes a second collection.
  return isFull() && isFull();
}

/** The heap may grow by this share, or else by these bytes, between two collections. */
const GROWTH = { share: 0.2, bytes: 40 * MEGABYTE };
/** A smaller heap is left to V8: a forced collection also discards much of the simulator's optimized code. */
const SMALL = { ofLargeGuests: 128 * MEGABYTE, ofSmallGuests: Math.min(400 * MEGABYTE, heapLimit / 4) };
/** The characters of code from which guests count as large. */
const LARGE_CODE = 2 * MEGABYTE;
/** Optimized code ends with its guest, so in large ones only the hottest repays its cost. */
const OPTIMIZE_LATE = "--invocation-count-for-turbofan=100000";
let survived = 0;
let guestCode = 0;
let gc: (() => void) | undefined;

export function noteGuestCode(length: number): void {
  guestCode += length;
}

/** Collects garbage if the heap has grown much. V8 alone would let dead guests pile up to four times the live heap. */
export function trimHeap(): void {
  survived ||= usedByOld();
  const isLarge = guestCode >= LARGE_CODE;
  const small = Math.max(SMALL.ofLargeGuests, isLarge ? 0 : SMALL.ofSmallGuests);
  if (usedByOld() < Math.max(small, survived * (1 + GROWTH.share), survived + GROWTH.bytes)) return;
  collect();
  if (isLarge) setFlagsFromString(OPTIMIZE_LATE);
  survived = usedByOld();
}

/** Buffers are freed only some time after a collection, and young objects need none. */
function usedByOld(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name: name }) => !name.startsWith("new_"))
    .reduce((sum, space) => sum + space.space_used_size, 0);
}

function collect(): void {
  if (gc === undefined) {
    setFlagsFromString("--expose-gc");
    gc = runInNewContext("gc") as () => void;
    // Contexts that are made later, such as those of guests, must not get the function.
    setFlagsFromString("--no-expose-gc");
  }
  // V8 keeps the hidden classes of optimized code, and with them their realm, for two more collections.
  setFlagsFromString("--retain-maps-for-n-gc=0");
  gc();
  setFlagsFromString("--retain-maps-for-n-gc=2");
}

const megabytes = Math.round(heapLimit / MEGABYTE);

/** The cause and the remedy, to follow the name of what is too large. */
export const TOO_LARGE = `does not fit in a heap of ${megabytes} MB; set NODE_OPTIONS=--max-old-space-size=${4 * megabytes}`;
