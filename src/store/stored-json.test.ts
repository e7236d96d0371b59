import { expect, it } from "vitest";
import { z } from "zod";
import { numberOr } from "../../core/result/schemas.ts";
import { mismatchesOf, parseJson, parseStored } from "./stored-json.ts";

const Stored = z.object({
  rows: z.array(z.object({ high: numberOr(Infinity), runs: z.number().default(1) })),
});

it("adds defaults, and keeps the fields of other releases", () => {
  expect(parseStored(Stored, { rows: [{ high: null, later: true }] }, "a.json")).toEqual({
    rows: [{ high: Infinity, runs: 1, later: true }],
  });
});

it("finds the written fields that a schema refuses or does not know", () => {
  expect(mismatchesOf(Stored, { rows: [{ high: 1 }] })).toEqual([]);
  expect(mismatchesOf(Stored, { rows: [{ high: 1, low: 0 }] })).toEqual([
    expect.stringContaining("rows.0.low"),
  ]);
  expect(mismatchesOf(Stored, { rows: ["text"] })).toHaveLength(1);
});

it("describes damage in one short line without control characters", () => {
  expect(() => parseStored(Stored, { rows: "x".repeat(9_999) }, "a.json")).toThrow(
    /^a.json: is damaged: rows.{1,300}$/,
  );
  expect(() => parseJson("\0\u001b[2J\n!", "a.json")).toThrow(/^a.json: is not JSON: [ -~]+$/);
  expect(() => parseJson("\n", "a.json")).toThrow("it is empty");
});

it("reads a file that an editor has given a byte order mark", () => {
  expect(parseJson("\uFEFF[1]\r\n", "a.json")).toEqual([1]);
});
