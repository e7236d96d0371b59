import { stripVTControlCharacters } from "node:util";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { widthOf } from "../../../reports/html/width.ts";
import { wrapLinesOf, wrapped } from "./wrap.ts";

const SEEDED = { seed: 1, numRuns: 300 };
const widths = fc.integer({ min: 1, max: 140 });
const words = fc.oneof(
  fc.lorem({ maxCount: 1 }),
  fc.constantFrom("", "夜间测试", "\u001b[31mred\u001b[39m", "store/set/2030-01-31-020000-seed7/report.html"),
);
const lines = fc.array(words, { maxLength: 40, size: "max" }).map((all) => all.join(" "));

it("breaks no word and loses none at any width, and only a word that is too wide overflows", async () => {
  const law = fc.property(lines, widths, (line, columns) => {
    const rows = wrapped(line, columns);
    expect(rows.join(" ").match(/\S+/g)).toEqual(line.match(/\S+/g));
    for (const row of rows.map(stripVTControlCharacters).filter((each) => widthOf(each) > columns)) {
      expect(row.trim()).not.toContain(" ");
      expect(widthOf(row.trim())).toBeGreaterThan(columns);
    }
  });
  await fc.assert(law, SEEDED);
});

it.each([
  ["repeat: ", "TOKEN=a npx faultline run --seed 1", ""],
  ["report: ", "my store/latest/report.html", ""],
  ["resume with ", "npx faultline suite --resume 'a, b.  c' --store . -f kill,pause", "; then wait"],
  ["Run ", "`npx faultline hunt`", " to search further."],
  ["add these flags: ", "--set a=1 --set 'b=x y'", ""],
])("keeps whole what follows %j", async (before, copied, after) => {
  const law = fc.property(lines, widths, (line, columns) => {
    expect(wrapped(`${line} ${before}${copied}${after}`, columns).join("\n")).toContain(copied);
  });
  await fc.assert(law, { ...SEEDED, numRuns: 50 });
});

it("breaks the sentence that goes on after a command", () => {
  expect(wrapped("Run npm run build to get the new code", 18)).toEqual([
    "Run npm run build",
    "  to get the new",
    "  code",
  ]);
});

it("keeps the meaning of a script and of JSON at any width", () => {
  const script = [
    "  workloadOptions: { keys: 1, staleRead: 0 }",
    '  script:  # the same failure; "faultline repro F-123456" runs it',
    '    - { call: write, key: "a b", on: old-leader }  # returns 1, but 2 was expected',
    "    - partition: [n1, n2]",
    "    # n1 is stuck here",
  ];
  const json = JSON.stringify({ summary: "no violation was found" });
  for (let columns = 1; columns < 90; columns++) {
    expect(parse(script.flatMap((line) => wrapped(line, columns)).join("\n"))).toEqual(
      parse(script.join("\n")),
    );
    expect(wrapped(json, columns)).toEqual([json]);
  }
});

it.each([
  [true, "VALID  no violation\n       was found\n"],
  [false, "VALID  no violation was found\n"],
])("wraps a stream only if it is a terminal: %s", (isTTY, expected) => {
  const written: string[] = [];
  const stream = { isTTY, columns: 20, write: (text: string) => written.push(text) };
  wrapLinesOf(stream as unknown as NodeJS.WriteStream);
  stream.write("VALID  no violation was found\n");
  expect(written).toEqual([expected]);
});
