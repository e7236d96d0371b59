import { afterEach, expect, it, vi } from "vitest";
import { z } from "zod";
import { numberOr } from "../../core/result/schemas.ts";
import { forgetSecrets } from "../../core/secrets/declared.ts";
import { formsOf } from "../../core/secrets/secrets.ts";
import { readProjectSecrets } from "./secrets/references.ts";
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
  forgetSecrets();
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
  "stores a reference to the secret %s in any field, and reads it back",
  (secret) => {
    const later = { [`of ${secret}`]: [`it is\n${secret}`] };
    const value = { nodeEnds: "G-single", later, plan: { password: secret }, runs: 123456 };
    declare(secret);
    const text = storedText(Told, value, "a.json");
    expect(parseStored(Told, JSON.parse(text), "a.json")).toEqual(value);
    declare(undefined);
    const { later: shown, plan, ...rest } = parseStored(Told, JSON.parse(text), "a.json");
    expect({ ...rest, later, plan: value.plan }).toEqual(value);
    // The first two equal words that the schema needs.
    if (!["nodeEnds", "G-single"].includes(secret)) expect(plan.password).toMatch(/^\*{3}secret \w{4}\*{3}$/);
    expect(JSON.stringify(shown)).toMatch(/^\{"of (\*{3}secret \w{4}\*{3})":\["it is\\n\1"\]\}$/);
  },
);

const LONG_SECRET = 'c0f"<fee>&_9/9 ä-4f9a1c77e2d05b38';

it("reads back every form of a secret, also one that is cut short", () => {
  const texts = formsOf(LONG_SECRET).flatMap((form) => [
    `a ${form} b`,
    `${form.slice(0, 21)}!`,
    `${form.slice(0, 9)}…`,
  ]);
  declare(LONG_SECRET);
  const stored = JSON.parse(storedText(z.array(z.string()), texts, "a.json"));
  for (const text of stored) expect(text).toMatch(/^(?:a )?\*{3}secret [\w ]+\*{3}(?: b|!|…)$/);
  expect(parseStored(z.array(z.string()), stored, "a.json")).toEqual(texts);
});

it("restores no part of a secret that would stay unmasked", () => {
  declare(LONG_SECRET);
  const part = JSON.parse(storedText(z.string(), LONG_SECRET, "a.json")).replace(/\*{3}$/, " 0 9***");
  expect(parseStored(z.string(), part, "a.json")).toBe(part);
});
