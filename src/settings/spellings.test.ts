import { expect, it } from "vitest";
import { z } from "zod";
import { PlanFields } from "../../core/plan.ts";
import { seconds } from "./numbers.ts";
import { planOf, SPELLINGS } from "./spellings.ts";

it.each([
  ["90", 90],
  ["0.2m", 12],
  ["300ms", 0.3],
  ["1m30s", 90],
  ["1h 30min", 5_400],
  ["1.1h", 3_960],
  ["2 s", 2],
  ["1d", 86_400],
])("%s is %d seconds", (text, expected) => {
  expect(seconds("-d", text)).toBe(expected);
});

it.each(["", "soon", "1m30", "-2s", "1,5s", "2sx", "s"])("%j is no time", (text) => {
  expect(() => seconds("-d", text)).toThrow(/^-d: .* is not a time/);
});

const TIMES = [...SPELLINGS].flatMap(([path, spelling]) => (spelling.endsWith("seconds") ? path : []));

it("takes a time for each setting whose description speaks of seconds", () => {
  const inSeconds = ({ properties = {} }, prefix = ""): string[] =>
    Object.entries(properties).flatMap(([name, field]) =>
      /\bseconds\b/.test(field.description) ? prefix + name : inSeconds(field, `${prefix}${name}.`),
    );
  const paths = inSeconds(z.toJSONSchema(PlanFields, { io: "input" }));
  expect(paths).toContain("retry.after");
  expect(paths.filter((path) => !TIMES.includes(path))).toEqual([]);
});

it.each(["1800ms", "1.8s", "1.8 sec", "1s800ms", "0.03m", "0.03min", "0.0005h"])(
  "%s is the same time in every field, whatever the field's own unit",
  (text) => {
    const plansWith = (timeIn: (field: string) => unknown) => {
      const layers = TIMES.map((path) => {
        const [outer, field] = path.split(".*.");
        return { [outer]: field ? [{ [field]: timeIn(field) }] : timeIn(path) };
      });
      return layers.map((layer) => planOf([layer], "f"));
    };
    const inOwnUnit = (field: string): number => (field.endsWith("Ms") ? 1_800 : 1.8);
    expect(plansWith(() => text)).toEqual(plansWith(inOwnUnit));
    expect(plansWith((field) => String(inOwnUnit(field)))).toEqual(plansWith(inOwnUnit));
  },
);

it.each<[object, object]>([
  [{ bug: "none" }, { bug: "" }],
  [{ bug: null }, { bug: "" }],
  [{ faults: "none" }, { faults: [] }],
  [{ faults: ["none"] }, { faults: [] }],
  [{ faults: "kill, pause" }, { faults: ["kill", "pause"] }],
  [{ faults: ["kill,pause", "clock"] }, { faults: ["kill", "pause", "clock"] }],
  [{ concurrency: "2n" }, { concurrency: 10 }],
  [
    { concurrency: "2n", nodes: "3" },
    { concurrency: 6, nodes: 3 },
  ],
  [
    { "fail-fast": true, "retry.after": "250ms" },
    { failFast: true, retry: { after: 0.25 } },
  ],
  [{ script: [{ at: "1m" }, { at: 2 }, null] }, { script: [{ at: 60 }, { at: 2 }, null] }],
  [{ workloadOptions: { duration: "2s" } }, { workloadOptions: { duration: "2s" } }],
])("reads %j", (given, plan) => {
  expect(planOf([{ ...given }], "f")).toEqual(plan);
});

it.each<[object, RegExp]>([
  [{ timeout: "soon" }, /^f: timeout: soon is not a time/],
  [{ faults: "none,kill" }, /^f: faults: none,kill names faults and none/],
  [{ ["a.".repeat(50_000)]: 1 }, /^f: is nested too deeply/],
])("refuses what has no meaning, case %#", (given, message) => {
  expect(() => planOf([{ ...given }], "f")).toThrow(message);
});
