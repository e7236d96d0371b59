import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { mistakes } from "./mistakes.ts";

const original = (file: string): string =>
  readFileSync(new URL(`../../../examples/own-store/${file}`, import.meta.url), "utf8");

test.each(mistakes.map((mistake, i) => [i + 1, mistake] as const))(
  "each edit of mistake %i applies exactly once",
  (_, { edits }) => {
    const edited = new Map<string, string>();
    for (const [file, from, to] of edits) {
      expect(original(file).split(from)).toHaveLength(2);
      const parts = (edited.get(file) ?? original(file)).split(from);
      expect(parts).toHaveLength(2);
      edited.set(file, parts.join(to));
    }
  },
);
