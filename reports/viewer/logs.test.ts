import { expect, it } from "vitest";
import { logRows } from "./logs.ts";

const BEGAN = 1_767_323_045_000;
const trace = [{ time: 0, node: "tester", kind: "began", detail: { wall: BEGAN } }];

/** The rows of a node that logs one of the texts each millisecond. */
function rows(texts: readonly string[], foci: readonly number[] = []) {
  const lines = texts.map((text, i) => ({ wall: BEGAN + i, text }));
  return logRows({ trace, logs: [{ node: "n1", lines }] }, foci);
}

it("has the message of a line of JSON, and the whole line for its details", () => {
  const line = `{"level":30,"time":${BEGAN},"pid":7,"msg":"became leader","term":3}`;
  expect(rows(["2026-01-02T03:04:05.000Z plain", line])).toMatchObject([
    { time: 0, from: "n1", text: "plain" },
    { time: 1_000, text: 'became leader {"term":3}', more: line },
  ]);
});

it("keeps the ends of a long log and both sides of each focus, and counts the rest", () => {
  const texts = rows(
    Array.from({ length: 10_000 }, (_, i) => String(i)),
    [7e9, 3e9],
  ).map(({ text }) => text);
  expect(texts).toEqual(expect.arrayContaining(["0", "2999", "3000", "6999", "7000", "9999"]));
  expect(texts).not.toContain("5000");
  expect(texts.reduce((sum, text) => sum + Number(/^… (\d+)/.exec(text)?.[1] ?? 1), 0)).toBe(10_000);
});

it("has the period of the lines that it leaves out", () => {
  const gaps = rows(Array.from({ length: 1_000 }, () => "again")).filter(({ omitted }) => omitted);
  expect(gaps).toMatchObject([{ time: 800_000, omitted: { from: 199_000, count: 600 } }]);
});
