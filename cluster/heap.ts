/** How much of the heap is left. V8 cannot report a full heap to a program: it aborts the process. */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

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
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  // Contexts that are made later, such as those of guests, must not get the function.
  setFlagsFromString("--no-expose-gc");
  collect();
  return fits();
}

const megabytes = Math.round(heapLimit / MEGABYTE);

/** The cause and the remedy, to follow the name of what is too large. */
export const TOO_LARGE = `does not fit in a heap of ${megabytes} MB; set NODE_OPTIONS=--max-old-space-size=${4 * megabytes}`;
