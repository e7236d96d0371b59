import { expect, it } from "vitest";
import { scopeOfFaults, withRoutineFailures } from "../../core/runner/run-scope.ts";
import type { Omission, Scope } from "../../core/scope.ts";
import { mergeScopes } from "../../core/scope.ts";
import { caveatsOf } from "./decisive.ts";
import { scopeBox, scopeLink, scopeLists } from "./section.ts";
import { fullLines } from "./words.ts";

const many = (name: string): Omission[] =>
  Array.from({ length: 200 }, (_, i) => ({ what: `${name}-${i}.`, why: `reason ${i % 20}`, detail: "<b>" }));
const large: Scope = {
  checked: [{ kind: "checker", what: "set", count: 1 }],
  notCompared: many("field"),
  notTried: many("call"),
};

it("makes a sentence of a remedy that is only a flag, as earlier releases stored it", () => {
  const notTried = [{ what: "kill", why: "no time", remedy: "--keep-going" }];
  expect(fullLines({ notTried })[0]?.text).toBe("kill (no time). To cover this: --keep-going.");
});

it("names the cases of a store in the reader's words", () => {
  const checked = [{ kind: "case", what: "drawn", count: 2 }] as const;
  expect(fullLines({ checked })[0]?.text).toBe("random fault sequences x2.");
});

it("has everything in full and on the page, as text", () => {
  const [page = "", box = ""] = [scopeLists(large).text, scopeBox(large)?.text];
  for (const text of [JSON.stringify(fullLines(large)), page])
    expect([...large.notCompared, ...large.notTried].filter(({ what }) => !text.includes(what))).toEqual([]);
  expect(page).not.toContain("<b>");
  expect(box).toContain('href="#scope"');
});

it("opens a page with what prevents a pass, and only counts routine omissions", () => {
  const routine = { what: "longer runs", why: "every search ends", isRoutine: true };
  expect(scopeBox({ notTried: [routine] })).toBeUndefined();
  expect(scopeLink({ notTried: [routine] })?.text).toContain("1 caveat");
  const notTried = [...large.notTried, { what: "kill", why: "it failed", isRequired: true }];
  expect(scopeBox({ ...large, notTried })?.text).toMatch(/kill \(it failed\).*field-0/);
});

it("names in one phrase the random faults that nearly always failed, and only counts the others", () => {
  const faults = Object.entries({ transfer: 2, compact: 40, depose: 30 }).map(([fault, failed]) => ({
    fault,
    failed,
    colour: "",
    starts: 3,
    hits: 3,
    error: "no leader",
  }));
  const scripted = scopeOfFaults(faults);
  const random = withRoutineFailures(scripted, faults);
  expect(fullLines(caveatsOf(random).decisive).map(({ text }) => text)).toEqual([
    "some injections of compact and depose (they failed; compact: no leader; depose: no leader).",
  ]);
  expect(caveatsOf(mergeScopes([random, scripted, random])).decisive.notTried).toHaveLength(3);
});
