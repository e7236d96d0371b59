import { expect, it } from "vitest";
import { type Omission, routine, type Scope } from "../../../core/scope.ts";
import { scopeFields } from "./scope.ts";
import { plain } from "./table.ts";

const linesOf = (scope: Partial<Scope>, isVerbose = false): string[] =>
  scopeFields(scope, { isVerbose }).flatMap(([label, text]) => (text ? `${label}: ${plain(text)}` : []));
const several = (length: number): Omission[] =>
  Array.from({ length }, (_, i) => ({ what: `hook${i}`, why: `reason ${i}` }));

it("names guarantees and decisive caveats, and leaves the routine ones to --verbose", () => {
  const scope: Scope = {
    checked: [{ kind: "checker", what: "linearizable", count: 1 }],
    notCompared: ["id", "at"].map((what) => ({ what, why: "varying" })),
    notTried: routine([...several(2), { what: "the recovery", why: "cut short", isRequired: true }]),
  };
  expect(linesOf(scope)).toEqual([
    "Checked: linearizability",
    "Not tested: the recovery (cut short).",
    "Not checked: id and at (varying).",
  ]);
  expect(linesOf(scope, true)).toContain("Not tested: hook1 (reason 1).");
});

it("still names the decisive caveats that it has no room to explain", () => {
  const text = linesOf({ notTried: several(10) }).join("\n");
  for (const { what } of several(10)) expect(text).toContain(what);
  expect(text).toMatch(/--verbose says why$/);
  expect(linesOf({ notTried: several(500) }).join("").length).toBeLessThan(400);
});
