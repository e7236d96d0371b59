import * as fc from "fast-check";
import { expect, it } from "vitest";
import { draws } from "../../core/testing/thorough.ts";
import type { Diagram } from "./diagram.ts";
import { layOut } from "./layout.ts";
import { timeScale } from "./scale.ts";
import { captionWidth, clipped, widthOf } from "./text.ts";

const lanes = ["client", "client", "node", "node"].map((kind, i) => ({
  kind,
  name: `lane ${i}`,
  short: `${i}`,
}));
const text = fc.oneof(fc.string({ maxLength: 60 }), fc.constant("値".repeat(80)));
const time = fc.oneof(
  fc.nat(5),
  fc.nat(1e9),
  fc.nat(1e9).map((n) => n * 1e4),
);

const diagrams = fc
  .tuple(
    fc.array(
      fc.record({
        shape: fc.constantFrom("operation", "operation", "event", "leader", "down"),
        lane: fc.constantFrom(...lanes),
        times: fc.tuple(time, time),
        parts: fc.array(text, { minLength: 1, maxLength: 2 }),
        steps: fc.subarray([1, 2, 3]),
      }),
      { minLength: 1, maxLength: 20 },
    ),
    fc.array(fc.tuple(fc.nat(), fc.nat(), text), { maxLength: 8 }),
  )
  .map(([drawn, pairs]): Diagram => {
    const items = drawn.map(({ times: [from, took], ...item }) => ({
      ...item,
      from,
      until: item.shape === "event" ? from : from + took + 1,
    }));
    const links = pairs
      .map(([a, b, text]) => ({
        from: items[a % items.length],
        to: items[b % items.length],
        kind: "wrong",
        text,
        steps: [],
      }))
      .filter(({ from, to }) => from !== to);
    return { lanes, items, links, moments: items.flatMap(({ from, until }) => [from, until]), isTimed: true };
  });

it.each([800, 360])("places every text within %i pixels, and none over another", async (width) => {
  await fc.assert(
    fc.property(diagrams, (diagram) => {
      const { labels, left } = layOut(diagram, width);
      expect(labels).toHaveLength(diagram.items.length + diagram.links.length);
      const spans = labels.map(({ lane, row, x, caption }) => ({
        lane,
        row,
        x,
        end: x + captionWidth(caption),
      }));
      const misplaced = spans.filter(
        (a) =>
          a.x < left ||
          a.end > width ||
          spans.some((b) => b !== a && b.lane === a.lane && b.row === a.row && b.x < a.end && a.x < b.end),
      );
      expect(misplaced).toEqual([]);
    }),
    { seed: 1, numRuns: draws(100) },
  );
});

it("gives a microsecond the room that it asks for beside an hour, and keeps the order", () => {
  const moments = [0, 1e3, 3_600e9, 3_600e9 + 1e3];
  const { x } = timeScale(moments, [{ from: 0, until: 1e3, width: 200 }], 0, 500);
  const xs = [-1, 0, 1e3, 1e9, 3_600e9, 3_600e9 + 1e3, 1e15].map(x);
  expect(xs).toEqual([...new Set(xs)].sort((a, b) => a - b));
  expect(xs[2] - xs[1]).toBeGreaterThanOrEqual(200);
  expect([xs[0], xs[6]]).toEqual([0, 500]);
  expect(timeScale(moments, [{ from: 0, until: 1e3, width: 600 }], 0, 500)).toBeUndefined();
});

it("measures text as it is shown", () => {
  expect(widthOf("値")).toBe(widthOf("ab"));
  expect(clipped("a\u202eb\nc", 1_000)).toBe("a\\u202eb c");
  expect(clipped("abcdefgh", widthOf("abcd"))).toBe("abc…");
});
