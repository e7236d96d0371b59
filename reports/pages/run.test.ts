import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import type { RunResult } from "../../core/result.ts";
import { parsePlan } from "../../systems/plan.ts";
import { explainer } from "../../systems/raftkv/explain/explainer.ts";
import { real } from "../../systems/raftkv/explain/testdata/stories.ts";
import { renderReport } from "./run.ts";

it.each([
  ["in term 2, led by n1.", "2 n1 become-leader\n5 n2 vote-granted"],
  ["in term 2.", "2 n1 become-leader\n3 n1 process-ended\n5 n2 vote-granted"],
])("without any operation, a broken rule was seen %s", async (where, trace) => {
  const verdict = {
    checker: "raft-invariants",
    validity: "invalid",
    reason: "broken",
    checked: 1,
    anomalies: [{ name: "equal-state", guarantee: "raft: equal-state", explanation: "broken", witness: [] }],
    evidence: { time: 4e9, node: "n2", term: 2 },
  };
  const report = await renderReport(
    {
      plan: parsePlan({}),
      history: parseHistory(""),
      torn: false,
      trace: trace.split("\n").map((line) => {
        const [time, node = "", kind = ""] = line.split(" ");
        return { time: Number(time) * 1e9, node, kind, detail: { term: 2 } };
      }),
      messages: [],
      result: {
        validity: "invalid",
        summary: "broken",
        verdicts: [verdict],
        faults: [],
        nodeEnds: [],
        reached: {},
        counts: { operations: 0, events: 0, virtualSeconds: 5 },
        phases: {},
        notes: [],
      } as unknown as RunResult,
    },
    { repeat: "", explainer },
  );
  expect(report).toContain(`It was seen at 4.000 s on n2, ${where}`);
});

it("counts the cut by which recovery is tested among the faults", async () => {
  const line = async (...functions: string[]) => {
    const script = functions.map((f, i) => ({ at: 2 + i, f, value: null }));
    const report = await renderReport(await real({ nodes: 3, seed: 1, faults: [], script }), { repeat: "" });
    return /a script of [^<]*/.exec(report)?.[0];
  };
  expect(await line("heal-core", "heal-all")).toContain("; faults: a cut to test recovery;");
  expect(await line("heal-all")).toContain("; no faults;");
});
