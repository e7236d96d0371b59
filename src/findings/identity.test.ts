import { expect, it } from "vitest";
import { errors } from "../../checkers/progress/errors.ts";
import { History } from "../../core/history/history.ts";
import { group } from "./grouping.ts";
import { explains, narrowed, Pattern, patternOf } from "./pattern.ts";
import { showing } from "./recheck.ts";
import type { Sighting } from "./sightings.ts";
import { kindOf, type Violation, violationsOf } from "./violation.ts";

function explored(violation: Partial<Violation>, ...during: string[]): Sighting {
  return {
    violation: { signature: "a: b", failure: { checker: "a", anomaly: "b" }, summary: "", ...violation },
    traits: { faults: [], services: [], functions: [...during, "read"] },
    workload: "",
    given: {},
    settings: [],
    trials: [1],
    plans: [{ exploredCase: { during: during.map((f) => ({ f })) } }],
  };
}

it("two operations that break one property are two findings, unless they race", async () => {
  const lab = { shrink: async () => undefined, without: async () => [], hasOwnFunctions: () => true };
  const cases = [["pay"], ["refund"], ["pay", "tip"]].map((each) => explored({ detail: "final" }, ...each));
  const bugs = await group(cases, [], lab as never);
  expect(bugs.map((bug) => bug.cases)).toEqual([[cases[0], cases[2]], [cases[1]]]);
  expect(explains(bugs[0].patterns[0], cases[1])).toBe(false);
});

it("errors of one status differ by their messages, but not by their data", () => {
  const messages = ["no row 12 for ann", "no row 345 for bob", "deadlock detected"];
  const events = messages.flatMap((message, i) => {
    const call = { process: i, f: "pay", value: ["ann", "bob"], node: "api-1" };
    const error = `POST /pay: 500 ${JSON.stringify({ error: message })}`;
    return [
      { ...call, type: "invoke", index: 2 * i, time: i * 10e9 },
      { ...call, type: "info", index: 2 * i + 1, time: i * 10e9 + 1, error },
    ];
  });
  const history = new History(events as never);
  const checker = errors({ reads: [], failOn: ["5xx"], timeout: 5e9, isRace: true });
  const result = { validity: "invalid", nodeEnds: [], verdicts: [checker.check(history, undefined)] };
  const violations = violationsOf({ result, history } as never);
  expect(violations).toHaveLength(2);
  for (const { formerKinds } of violations) expect(formerKinds).toEqual(["errors: server error (pay: 500)"]);
});

it("a pattern of release 0.3 stands for what its plan shows, or else for the first case", () => {
  const old = Pattern.parse({ signature: "a: b", detail: "pay" });
  const cases = ["pay: audit with extra items", "pay: totals.due too high"].map((detail) =>
    explored({ detail, formerKinds: [kindOf(old)] }, "pay"),
  );
  const explained = (failing?: Sighting) =>
    cases.map((each) => explains(narrowed(old, "Wrong state", failing, cases), each));
  expect(explained(cases[1])).toEqual([false, true]);
  expect(explained()).toEqual([true, false]);
});

it("a node that does not serve and an operation that keeps failing explain each other only by an old pattern", () => {
  const all = [{ nodes: ["n1"] }, { f: "add", signature: "add" }].map((facts) => {
    const anomalies = [{ name: "no recovery", guarantee: "liveness", explanation: "", witness: [], facts }];
    const verdicts = [{ checker: "liveness", validity: "invalid", anomalies }];
    const result = { validity: "invalid", nodeEnds: [], verdicts };
    return explored(violationsOf({ result, history: new History([]) } as never)[0]);
  });
  const explained = (pattern: Pattern) => all.map((each) => explains(pattern, each));
  const [ofNode, ofAdd] = all.map((each) => patternOf([each], false));
  expect(explained(ofNode)).toEqual([true, false]);
  expect(explained(ofAdd)).toEqual([false, true]);
  expect(explained(Pattern.parse({ signature: "liveness: no recovery" }))).toEqual([true, true]);
  // A script that shows the other symptom has not been fixed.
  expect(showing([ofAdd], [all[0]])).toBe(all[0]);
});

it("an accepted operation that keeps failing covers no other operation", async () => {
  const ofLoad = (...stalled: string[]) => ({ f: stalled[0], stalled });
  const runs = {
    add: [ofLoad("add")],
    "add at the end": [{ f: "add", signature: "add" }],
    pay: [ofLoad("pay")],
    "pay at the end": [{ f: "pay", signature: "pay" }],
    "both at once": [ofLoad("add", "pay")],
    "both in turn": [ofLoad("add"), ofLoad("pay")],
    all: [{ f: "add" }],
  };
  const all = Object.entries(runs).map(([name, each]) => {
    const anomaly = { name: "no recovery", guarantee: "liveness", explanation: "", witness: [] };
    const anomalies = each.map((facts) => ({ ...anomaly, facts }));
    const verdicts = [{ checker: "liveness", validity: "invalid", anomalies }];
    const result = { validity: "invalid", nodeEnds: [], verdicts };
    return { ...explored(violationsOf({ result, history: new History([]) } as never)[0]), name };
  });
  const lab = { shrink: async () => undefined, without: async () => [], hasOwnFunctions: () => false };
  const coveredBy = async (own: Sighting) => {
    const accepted = { patterns: [patternOf([own], false)], cases: [], acceptance: {} };
    await group(all, [accepted as never], lab as never);
    return accepted.cases.map(({ name }) => name);
  };
  expect(await coveredBy(all[0])).toEqual(["add", "add at the end"]);
  expect(await coveredBy(all[1])).toEqual(["add", "add at the end"]);
  expect(await coveredBy(all[6])).toEqual(Object.keys(runs));
  expect(showing([patternOf([all[0]], false)], [all[2]])).toBe(all[2]);
});
