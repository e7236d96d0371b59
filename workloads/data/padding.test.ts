import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Padding } from "./padding.ts";

const padding = new Padding(200, "\0");

it("returns each value, keeps the order of values, and notices any changed or missing byte", async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), fc.nat(199), (value, other, offset) => {
      const text = padding.pad(value);
      expect(text).toHaveLength(200);
      expect(padding.unpad(text, "k")).toEqual({ value });
      expect(text < padding.pad(other)).toBe(value < other);
      const [before, after] = [text.slice(0, offset), text.slice(offset + 1)];
      for (const damaged of [
        before,
        before + after,
        `${before}\xff${after}`,
        `${text}A`,
        `${text}\0`,
        before.padEnd(200, "\0"),
      ])
        expect(padding.unpad(damaged, "k")).toHaveProperty("damage");
    }),
    { seed: 1 },
  );
});
