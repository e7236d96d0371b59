/** The record of a finding, a saved bug and an acceptance. They share the fields that have changed, and ids never change. */
import { type Fields, within } from "./fields.ts";
import { patternsFrom1 } from "./patterns.ts";
import { currentPlan } from "./plans.ts";

const withPlan = (script: Fields): Fields => within(script, { plan: currentPlan });

export function findingFrom1(stored: Fields): Fields {
  const bug = within(stored, {
    plan: currentPlan,
    plans: currentPlan,
    further: currentPlan,
    reproducers: withPlan,
    scripts: withPlan,
    suite: ({ beside: _, ...test }) => test,
    foundBy: (search) => within(search, { limits: ({ setupSnapshot: _, ...limits }) => limits }),
  });
  const { patterns, headline = "", plan = bug.plans?.[0] ?? bug.scripts?.[0]?.plan } = bug;
  return Array.isArray(patterns)
    ? { ...bug, patterns: patternsFrom1(patterns, plan, String(headline)) }
    : bug;
}

export function laterScriptsFrom1(stored: Fields): Fields {
  return within(stored, { scripts: withPlan });
}
