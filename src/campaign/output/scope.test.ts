import { expect, it } from "vitest";
import { type Omission, routine, type Scope } from "../../../core/scope.ts";
import { rowsOf } from "./half-screen.ts";
import { scopeText } from "./scope.ts";
import { plain } from "./table.ts";

const linesOf = (scope: Partial<Scope>, isVerbose = false): string[] =>
  scopeText(scope, { isVerbose, rest: "the page" }).map(plain);
const several = (length: number): Omission[] =>
  Array.from({ length }, (_, i) => ({ what: `hook${i}`, why: `reason ${i}` }));

it("names guarantees and decisive caveats, and only counts the routine ones", () => {
  const scope: Scope = {
    checked: [{ kind: "checker", what: "linearizable", count: 1 }],
    notCompared: ["id", "at"].map((what) => ({ what, why: "varying" })),
    notTried: routine([...several(2), { what: "the recovery", why: "cut short", isRequired: true }]),
  };
  expect(linesOf(scope)).toEqual([
    "Checked: linearizability.",
    "Not tested: the recovery (cut short).",
    "Not checked: id and at (varying).",
    "The page lists 2 routine caveats.",
  ]);
  expect(linesOf(scope, true)).toContain("Not tested: hook1 (reason 1).");
});

it("still names the decisive caveats that it has no room to explain", () => {
  const text = linesOf({ notTried: several(10) }).join("\n");
  for (const { what } of several(10)) expect(text).toContain(what);
  expect(text).toMatch(/See the page for the rest\.$/);
  expect(rowsOf(linesOf({ notTried: several(500) }))).toBeLessThan(8);
});
