import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { Verdict } from "./checker.ts";
import { scopeOfFaults, scopeOfUnsuccessful, scopeOfVerdicts } from "./runner/run-scope.ts";
import { mergeScopes, type Scope } from "./scope.ts";

const verdict = (checker: string, more: Partial<Verdict> = {}): Verdict => ({
  checker,
  validity: "valid",
  reason: "no reason",
  checked: 3,
  anomalies: [],
  ...more,
});
const names = ({ checked, notCompared, notTried }: Scope): string[][] =>
  [checked, notCompared, notTried].map((all) => all.map(({ what }) => what));

it("does not count a checker that is undecided or had nothing to check", () => {
  const scope = scopeOfVerdicts([
    verdict("set"),
    verdict("slow", { validity: "unknown" }),
    verdict("serial", { checked: 0, notCompared: [{ what: "id", why: "varying" }] }),
  ]);
  expect(names(scope)).toEqual([["set"], ["slow", "serial", "id"], []]);
});

it("drops what another run has covered, but keeps what one run has masked", () => {
  const masked = verdict("serial", { notCompared: [{ what: "serial", why: "varying" }] });
  const runs = [
    scopeOfVerdicts([masked]),
    scopeOfVerdicts([masked, verdict("set", { validity: "unknown" })]),
    scopeOfVerdicts([verdict("set")]),
    scopeOfFaults(["kill", "pause"].map((fault) => ({ fault, starts: 1, hits: 0 }))),
    scopeOfFaults([{ fault: "kill", starts: 1, hits: 2 }]),
  ];
  const merged = mergeScopes(runs);
  expect(names(merged)).toEqual([["serial", "set", "kill"], ["serial"], ["pause"]]);
  expect(merged.checked.map(({ count }) => count)).toEqual([6, 3, 1]);
  expect(runs.reduce((sum, scope) => mergeScopes([sum, scope]))).toEqual(merged);
});

it("lists an operation that ran in some run as unsuccessful, with its refusal", () => {
  const errors = ["", "timed out", "POST /pay: 403", "timed out"];
  const merged = mergeScopes(errors.map((error) => scopeOfUnsuccessful({ "POST /pay": error })));
  expect(merged).toMatchObject({ notCompared: [{ what: "POST /pay", detail: "HTTP 403" }], notTried: [] });
});

it("lists nothing as both checked and left out, however the runs differ", async () => {
  const [checker, part] = [fc.constantFrom("set", "raft"), fc.constantFrom("votes", "logs")];
  const why = fc.constantFrom("unread", "undecided");
  const omission = fc.oneof(
    fc.record({ kind: fc.constant("checker"), what: fc.oneof(checker, part), why }),
    fc.record({ what: part, why }),
  );
  const check = { kind: fc.constant("checker"), what: checker, count: fc.nat(2), parts: fc.array(part) };
  const run = fc.oneof(
    ...Object.entries({ checked: fc.record(check), notCompared: omission, notTried: omission }).map(
      ([field, item]) => fc.record({ [field]: fc.array(item, { maxLength: 2 }) }),
    ),
  );
  const law = fc.property(fc.array(run), (runs) => {
    for (const merged of [mergeScopes(runs), runs.reduce((a, b) => mergeScopes([a, b]), mergeScopes([]))]) {
      const checked = merged.checked.flatMap(({ what, parts }) => [what, ...parts]);
      const omitted = [...merged.notCompared, ...merged.notTried].map(({ what }) => what);
      expect(omitted.filter((what) => checked.includes(what))).toEqual([]);
    }
  });
  await fc.assert(law, { seed: 1, numRuns: 300 });
});
