import { expect, it } from "vitest";
import { type ElectionSignature, electionChecker } from "../../../checkers/coordination/election.ts";
import { Budget } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { type Story, tellStory } from "../../../reports/explain/story.ts";
import { parsePlan } from "../../plan.ts";
import { explainer } from "./explainer.ts";

/** Process 0 leads in term 5, process 1 waits with the key of term 6, and process 2 is shown that one as the leader. */
const text = `
  1s 0@n1 invoke campaign {"ttl":60,"value":50}
  2s 0@n1 ok     campaign {"term":5,"revision":5,"ttl":60,"renewed":0}
  3s 1@n2 invoke campaign {"ttl":60,"value":60}
  4s 0@n1 invoke proclaim {"value":70}
  5s 0@n1 ok     proclaim {"accepted":true,"revision":7}
  6s 2@n3 invoke observe
  7s 2@n3 ok     observe {"revision":7,"leader":{"term":6,"value":60,"changed":6}}`;

function told(isThere: boolean): Story | undefined {
  const done = (index: number, revision: number, process: number, asked: number): ClusterEvent => {
    const detail: { [field: string]: Json } = {
      index,
      term: 1,
      did: "txn",
      revision,
      process,
      asked: asked * 1e9,
    };
    return { time: (asked + 0.5) * 1e9, node: "n1", kind: "carried-out", detail };
  };
  const proclaimed = done(4, 7, 0, 4);
  const verdict = electionChecker({ clockSlack: 0 }).check(
    parseHistory<ElectionSignature>(text),
    new Budget(0),
  );
  const run = {
    plan: parsePlan({}),
    history: parseHistory(text),
    torn: false,
    trace: [
      done(2, 5, 0, 1),
      done(3, 6, 1, 3),
      { ...proclaimed, detail: { ...proclaimed.detail, held: isThere } },
      { ...proclaimed, time: 6e9, node: "n3" },
    ],
    messages: [],
    result: { validity: "invalid", verdicts: [verdict], nodeEnds: [] } as unknown as RunResult,
  };
  return tellStory(run, { nodes: ["n1", "n2", "n3"], spans: [], reigns: [] }, explainer);
}

it("the log tells who had to lead: whose key was there when it proclaimed something", () => {
  const found = JSON.stringify(told(true)?.chapters);
  expect(found).toContain("The key of term 5 was there when the proclamation was carried out, entry 4");
  expect(found).toContain(
    "that was accepted rightly, and what is wrong is the answer to process 2's observe",
  );
  expect(found).toContain(
    "The candidate of term 6, by process 1's campaign of 3.000 s, had to wait behind it.",
  );
  expect(found).toMatch(
    /created at revision 5, and changed at 7.* first by last change: .* last changed at 6/,
  );
  expect(told(true)?.headline).toContain("wrong leader shown");
});

it("no observation is blamed if the key was gone by then", () => {
  const found = told(false);
  expect(found?.anomaly.name).toBe("past leader");
  expect(JSON.stringify(found?.chapters)).not.toContain("accepted rightly");
  expect(found?.headline).not.toContain("wrong leader shown");
});
