import fc from "fast-check";
import { expect, it } from "vitest";
import type { Omission, Scope } from "../../core/scope.ts";
import { briefLines } from "./brief.ts";
import { scopeBox, scopeSection } from "./section.ts";
import { fullLines } from "./words.ts";

const many = (name: string): Omission[] =>
  Array.from({ length: 200 }, (_, i) => ({ what: `${name}-${i}.`, why: `reason ${i % 20}`, detail: "<b>" }));
const large: Scope = {
  checked: [{ kind: "checker", what: "set", count: 1 }],
  notCompared: many("field"),
  notTried: many("call"),
};

it("lists omissions with the same reason together", () => {
  const notCompared = ["id", "at"].map((what) => ({ what, why: "varying" }));
  expect(briefLines({ notCompared })).toEqual({
    lines: [{ label: "not compared", text: "id and at (varying)" }],
    isCut: false,
  });
});

it("begins with what has a remedy, names a mask, and leaves out the fixed bounds", () => {
  const notTried = [
    { what: "three requests at once", why: "a bound", remedy: "hunt", isFixed: true },
    ...["a", "b", "c"].map((what) => ({ what, why: `no ${what}`, remedy: `--${what}` })),
  ];
  const { lines, isCut } = briefLines({ notCompared: [{ what: "id", why: "varying" }], notTried });
  expect(lines.map(({ text }) => text)).toEqual(["a (no a) → --a", "id (varying)", "b (no b) → --b"]);
  expect(isCut).toBe(true);
});

it("fits any scope into three lines, and admits what it leaves out", () => {
  const words = fc.oneof(fc.lorem({ maxCount: 25 }), fc.stringMatching(/^[a-z]{1,300}$/, { size: "max" }));
  const omission = fc.record(
    { what: words, why: fc.lorem({ maxCount: 9 }), detail: words, remedy: words, isFixed: fc.boolean() },
    { requiredKeys: ["what", "why"] },
  );
  fc.assert(
    fc.property(fc.array(omission, { maxLength: 4 }), (notTried) => {
      const { lines, isCut } = briefLines({ checked: large.checked, notTried }, 98, 20);
      const all =
        lines.map(({ label, text }) => `${label}: ${text}`).join("\n") + (isCut ? "#".repeat(20) : "");
      expect(all).toMatch(/^(.{1,98}(\n|$)){1,3}$/);
      for (const { text } of lines) expect(text).not.toMatch(/→.*…$/s);
      if (!isCut) for (const { what } of notTried) expect(all.replace(/\s+/g, " ")).toContain(what);
    }),
    { endOnFailure: true },
  );
});

it("has everything in full and on the page, as text", () => {
  const [page = "", box = ""] = [scopeSection(large)?.text, scopeBox(large)?.text];
  for (const text of [JSON.stringify(fullLines(large)), page])
    expect([...large.notCompared, ...large.notTried].filter(({ what }) => !text.includes(what))).toEqual([]);
  expect(page).not.toContain("<b>");
  expect(box).toContain('href="#scope"');
});
