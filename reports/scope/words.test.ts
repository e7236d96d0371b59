import fc from "fast-check";
import { expect, it } from "vitest";
import type { Omission, Scope } from "../../core/scope.ts";
import { briefLines, SCOPE_ROWS } from "./brief.ts";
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
    lines: [{ label: "Not checked", text: "id and at (varying)." }],
    isCut: false,
  });
});

it("begins with what has a remedy, names a mask, and leaves out the fixed bounds", () => {
  const notTried = [
    { what: "three requests at once", why: "a bound", remedy: "hunt", isFixed: true },
    ...["a", "b", "c"].map((what) => ({ what, why: `no ${what}`, remedy: `Add --${what}.` })),
  ];
  const { lines, isCut } = briefLines({ notCompared: [{ what: "id", why: "varying" }], notTried });
  expect(lines.map(({ text }) => text)).toEqual([
    "a (no a). Add --a.",
    "id (varying).",
    "b (no b). Add --b.",
  ]);
  expect(isCut).toBe(true);
});

it("makes a sentence of a remedy that is only a flag, as earlier releases stored it", () => {
  const notTried = [{ what: "kill", why: "no time", remedy: "--keep-going" }];
  expect(fullLines({ notTried })[0]?.text).toBe("kill (no time). To cover this: --keep-going.");
});

it("names the cases of a store in the reader's words", () => {
  const checked = [{ kind: "case", what: "drawn", count: 2 }] as const;
  expect(fullLines({ checked })[0]?.text).toBe("random fault sequences x2.");
});

it.each(Object.values(SCOPE_ROWS))("fits any scope into %i rows, and admits what it leaves out", (rows) => {
  const words = fc.oneof(fc.lorem({ maxCount: 25 }), fc.stringMatching(/^[a-z]{1,300}$/, { size: "max" }));
  const omission = fc.record(
    { what: words, why: fc.lorem({ maxCount: 9 }), detail: words, remedy: words, isFixed: fc.boolean() },
    { requiredKeys: ["what", "why"] },
  );
  fc.assert(
    fc.property(fc.array(omission, { maxLength: 4 }), (notTried) => {
      const { lines, isCut } = briefLines(
        { checked: large.checked, notTried },
        { rows, columns: 98, reserved: 20 },
      );
      const all =
        lines.map(({ label, text }) => `${label}: ${text}`).join("\n") + (isCut ? "#".repeat(20) : "");
      expect(all).toMatch(new RegExp(`^(.{1,98}(\\n|$)){1,${rows}}$`));
      for (const { text } of lines) expect(text).not.toMatch(/To cover this.*…$/s);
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
