/** When the garbage of dead guests is collected, on an invented heap. */
import { beforeEach, expect, it, vi } from "vitest";

const heap = vi.hoisted(() => ({ live: 0, garbage: 0, limit: 0, flags: [] }));
vi.mock("node:v8", () => ({
  default: {
    getHeapSpaceStatistics: () => [
      { space_name: "old_space", space_used_size: (heap.live + heap.garbage) * 2 ** 20 },
    ],
    getHeapStatistics: () => ({ heap_size_limit: heap.limit * 2 ** 20 }),
    setFlagsFromString: (flag) => heap.flags.push(flag),
  },
}));
vi.mock("node:vm", () => ({ default: { runInNewContext: () => () => Object.assign(heap, { garbage: 0 }) } }));
beforeEach(() => void vi.resetModules());

// All sizes are in megabytes.
it.each([
  { guests: "small guests", code: 0.1, live: 60, limit: 4096, peak: 400, optimizesLate: false },
  {
    guests: "small guests in a small heap",
    code: 0.1,
    live: 60,
    limit: 600,
    peak: 150,
    optimizesLate: false,
  },
  { guests: "large guests", code: 3, live: 60, limit: 4096, peak: 128, optimizesLate: true },
  { guests: "large guests with much data", code: 3, live: 300, limit: 4096, peak: 360, optimizesLate: true },
])("the heap of $guests peaks at $peak MB", async ({ code, live, limit, peak, optimizesLate }) => {
  Object.assign(heap, { live, limit, garbage: 0, flags: [] });
  const { MEGABYTE, noteGuestCode, trimHeap } = await import("./heap.ts");
  noteGuestCode(code * MEGABYTE);
  const sizes = Array.from({ length: 1000 }, () => {
    trimHeap();
    heap.garbage += 2;
    return live + heap.garbage;
  });
  expect(Math.max(...sizes)).toBe(peak);
  expect(heap.flags.some((flag) => /budget|turbofan/.test(flag))).toBe(optimizesLate);
});
