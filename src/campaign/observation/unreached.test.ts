import { resolve } from "node:path";
import { expect, it } from "vitest";
import { linesOf, unreachedInBoth, unreachedOf, unreachedWords } from "./unreached.ts";

const block = (line, column, endLine, endColumn) => ({
  file: resolve("a.js"),
  line,
  column,
  endLine,
  endColumn,
});
// The module, both arms of a conditional on line 2, a function with a branch in it, and a branch that declares a function.
const blocks = [
  block(1, 0, 20, 0),
  block(2, 5, 2, 8),
  block(2, 11, 2, 14),
  block(4, 0, 9, 1),
  block(5, 8, 7, 3),
  block(11, 0, 15, 1),
  block(12, 2, 14, 3),
];
const run = (...counts) => unreachedOf([{ blocks, counts: Uint32Array.from(counts) }]);
const lines = (unreached) =>
  linesOf(unreached).map(({ file, line, endLine }) => `${file}:${line}-${endLine}`);

it("lists the outermost blocks that did not run, but none with a function that did", () => {
  expect(lines(run(1, 1, 0, 0, 0, 0, 1))).toEqual(["a.js:2-2", "a.js:4-9"]);
});

it("keeps only what no run has reached", () => {
  const both = unreachedInBoth(run(1, 1, 0, 0, 0, 1, 1), run(1, 0, 1, 1, 0, 1, 1));
  expect(lines(both)).toEqual(["a.js:5-7"]);
  expect(lines(unreachedInBoth(both, {}))).toEqual(["a.js:5-7"]);
});

it("names a few ranges, and counts many", () => {
  const ranges = Array.from({ length: 30 }, (_, i) => ({ file: `${i % 2}.js`, line: i + 1, endLine: i + 1 }));
  expect(unreachedWords(ranges.slice(0, 2))).toEqual(["0.js:1", "1.js:2"]);
  expect(unreachedWords(ranges)).toEqual([expect.stringContaining("30 places in 2 files")]);
});
