import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { Verdict } from "../../core/checker.ts";
import { scopeOfVerdicts } from "../../core/runner/run-scope.ts";
import { mergeScopes, type Omission, type Scope } from "../../core/scope.ts";
import { RULES } from "./breaches.ts";
import { Wire } from "./testing/wire.ts";

const YES = { term: 1, success: true };
/** Runs of one store, whose messages suffice for no rule, for some rules or for all rules. */
const RUNS = [
  new Wire(),
  new Wire().post("ab", "/ping", { hello: 1 }),
  new Wire().elect("ab", 1),
  new Wire().elect("ab", 1).append("ab", 0, YES),
  new Wire({ membership: "dynamic" }).elect("ab", 1).append("ab", 0, YES),
  new Wire().elect("ab", 1).elect("cb", 1),
].map(({ verdict }) => verdict);

const scopeOf = (run: Partial<Verdict & Omission>): Partial<Scope> =>
  run.checker ? scopeOfVerdicts([run as Verdict]) : { notCompared: [run as Omission] };
const hasChecked = (run: Partial<Verdict>, name: string): boolean =>
  run.checker !== undefined && !run.notCompared?.some(({ what }) => what === name);

it("no merged scope lists a rule as not checked that one of its runs has checked, or hides a gap", async () => {
  const law = fc.property(fc.array(fc.constantFrom(...RUNS), { minLength: 1 }), (runs) => {
    const scopes = runs.map(scopeOf);
    for (const merged of [mergeScopes(scopes), scopes.reduce((sum, each) => mergeScopes([sum, each]))]) {
      const omitted = (merged.notCompared ?? []).map(({ what }) => what);
      for (const name of ["Raft's rules", ...Object.values(RULES).map(({ rule }) => rule)]) {
        const isChecked = runs.some((run) => hasChecked(run, name));
        const hasGap = scopes.some(({ notCompared }) => notCompared?.some(({ what }) => what === name));
        expect([omitted.includes(name), omitted.includes(`${name} in some runs`)], name).toEqual([
          hasGap && !isChecked,
          hasGap && isChecked,
        ]);
      }
    }
  });
  await fc.assert(law, { seed: 1, numRuns: 100 });
});
