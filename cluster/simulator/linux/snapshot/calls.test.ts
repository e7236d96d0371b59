import fc from "fast-check";
import { expect, it } from "vitest";
import { overlay, type Span } from "./calls.ts";

const spans = fc
  .array(fc.tuple(fc.nat(3), fc.integer({ min: 1, max: 4 })), { maxLength: 5 })
  .map((sizes): Span[] => {
    let end = 0;
    return sizes.map(([gap, length]) => {
      end += gap + length;
      return { start: end - length, end };
    });
  });

it("visits each covered address once, with the spans that it lies in", () => {
  const holding = (all: Span[], at: number) => all.find(({ start, end }) => start <= at && at < end);
  const law = fc.property(spans, spans, (as, bs) => {
    const visited: unknown[] = [];
    overlay(as, bs, ({ start, end }, a, b) => {
      for (let at = start; at < end; at++) visited.push([at, a, b]);
    });
    const all = Array.from({ length: 40 }, (_, at) => [at, holding(as, at), holding(bs, at)]);
    expect(visited).toEqual(all.filter(([, a, b]) => a ?? b));
  });
  fc.assert(law, { seed: 1 });
});
