import { afterEach, expect, it, vi } from "vitest";
import { z } from "zod";
import { numberOr } from "../../core/result/schemas.ts";
import { readProjectSecrets } from "./secrets/placeholders.ts";
import { mismatchesOf, parseJson, parseStored, storedText } from "./stored-json.ts";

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

function declare(secret) {
  vi.stubEnv("MY_SECRET", secret);
  readProjectSecrets();
}
afterEach(() => declare(undefined));

const Told = z.object({
  nodeEnds: z.enum(["lost-write", "G-single"]).optional(),
  later: z.record(z.string(), z.array(z.string())),
  plan: z.object({ password: z.string() }),
  runs: z.number(),
});

it.each(["4f9a1c77e2", 'a"b\\c', "hunter2", "marmalade", "nodeEnds", "G-single", "123456"])(
  "stores a placeholder for the secret %s in any field but a plan, and reads it back",
  (secret) => {
    const later = { [`of ${secret}`]: [`it is\n${secret}`] };
    const value = { nodeEnds: "G-single", later, plan: { password: secret }, runs: 123456 };
    declare(secret);
    const text = storedText(Told, value, "a.json");
    expect(parseStored(Told, JSON.parse(text), "a.json")).toEqual(value);
    declare(undefined);
    const { later: shown, ...rest } = parseStored(Told, JSON.parse(text), "a.json");
    expect({ ...rest, later }).toEqual(value);
    expect(JSON.stringify(shown)).toMatch(/^\{"of (\*{3}secret \w{4}\*{3})":\["it is\\n\1"\]\}$/);
  },
);
