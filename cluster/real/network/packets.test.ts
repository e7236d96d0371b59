import * as fc from "fast-check";
import { expect, it } from "vitest";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { PacketFaults } from "./packets.ts";

const pairs = [["10.0.0.1", "10.0.0.2"]] as const;

/** Packets sent one millisecond after the other. */
function sent(faults: PacketFaults, count: number) {
  return Array.from({ length: count }, (_, now) => ({
    now,
    fate: faults.fate("10.0.0.1", "10.0.0.2", now),
  }));
}

it("delayed packets arrive no sooner than asked for, and none overtakes another", async () => {
  await fc.assert(
    fc.property(fc.nat(300), fc.nat(300), (delay, jitter) => {
      const faults = new PacketFaults();
      faults.add(1, pairs, { delay: delay * MILLISECOND, jitter: jitter * MILLISECOND });
      let last = 0;
      for (const { now, fate } of sent(faults, 20)) {
        const { at, copies } = fate;
        expect(copies).toBe(1);
        expect(at).toBeGreaterThanOrEqual(Math.max(last, now + delay));
        last = at;
      }
      expect(faults.remove(1)).toEqual(delay + jitter > 0 ? { delayed: 20 } : {});
    }),
    { numRuns: 20 },
  );
});

it("packets come twice, garbled or out of order as often as is counted", () => {
  const faults = new PacketFaults();
  faults.add(1, pairs, { duplicate: 0.2 });
  faults.add(2, pairs, { corrupt: 0.3 });
  faults.add(3, pairs, { reorder: 0.4 });
  const all = sent(faults, 1_000).map(({ fate }) => fate);
  const duplicated = all.filter(({ copies }) => copies === 2).length;
  const corrupted = all.filter(({ altered }) => altered).length;
  expect(faults.remove(1)).toEqual({ duplicated });
  expect(faults.remove(2)).toEqual({ corrupted });
  const { reordered } = faults.remove(3);
  for (const [count, expected] of [
    [duplicated, 200],
    [corrupted, 300],
    [reordered, 400],
  ] as const)
    expect(Math.abs((count as number) - expected)).toBeLessThan(60);
  expect(all.filter(({ at }, i) => at > (all[i + 1]?.at ?? at)).length).toBeGreaterThan(100);
});

it("other links are left alone, and all of them when the fault is over", () => {
  const faults = new PacketFaults();
  faults.add(1, pairs, { delay: MILLISECOND });
  const untouched = { at: 5, copies: 1, altered: false };
  expect(faults.fate("10.0.0.2", "10.0.0.1", 5)).toEqual(untouched);
  faults.remove(1);
  expect(faults.fate("10.0.0.1", "10.0.0.2", 5)).toEqual(untouched);
});
