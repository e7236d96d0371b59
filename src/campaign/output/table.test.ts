import * as fc from "fast-check";
import { expect, it } from "vitest";
import { numeric } from "./summary.ts";
import { plain, tableLines } from "./table.ts";

const cell = fc.array(fc.stringMatching(/^[a-z]{1,14}$/), { minLength: 1, maxLength: 12 });
const columns = ["Test", "Figure", "Result", ...numeric("Before", "Since the change")];

it("fits any table of words into 100 columns, and loses no word", async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell, cell), { minLength: 1, maxLength: 4 }), (all) => {
      const rows = all.map((cells) => [...cells.map((words) => words.join(" ")), "1.10 s", "2.60 s"]);
      const lines = tableLines({ title: "", from: "terminal", columns, rows }).map(plain);
      expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(100);
      const shown = lines
        .slice(lines[0].endsWith("change") ? 1 : 2)
        .join(" ")
        .trim()
        .split(/ +/);
      expect(shown.sort()).toEqual(rows.flat().join(" ").split(" ").sort());
      expect(lines.filter((line) => line.endsWith("2.60 s"))).toHaveLength(rows.length);
    }),
    { seed: 1 },
  );
});
