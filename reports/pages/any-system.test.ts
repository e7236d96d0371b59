/** The report of a system that has no explainer, or a broken one. */
import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { RunResult } from "../../core/result.ts";
import { parsePlan } from "../../systems/plan.ts";
import { extracted } from "../html/html.ts";
import { type ReportOptions, renderReport } from "./run.ts";

const anomalies = [
  { name: "stale read", guarantee: "linearizability", explanation: "it read null after 7", witness: [0, 2] },
];
const run: FinishedRun = {
  plan: parsePlan({ system: "mine", faults: [] }),
  history: parseHistory(`
    1s 0@n1 invoke write 7
    2s 0@n1 ok     write null
    3s 1@n2 invoke read null
    4s 1@n2 ok     read null`),
  torn: false,
  trace: [{ time: 3e9, node: "n2", kind: "constructor", detail: {} }],
  messages: [{ from: "n1", to: "n2", what: "gossip", sent: 0, arrived: 3e9 }],
  result: {
    validity: "invalid",
    verdicts: [{ checker: "linearizable", validity: "invalid", reason: "", checked: 2, anomalies }],
    faults: [],
    scope: { checked: [], notCompared: [], notTried: [] },
    nodeEnds: [],
    counts: { virtualSeconds: 4 },
    phases: {},
    traceHash: "",
  } as unknown as RunResult,
};

async function text(options: Partial<ReportOptions> = {}): Promise<string> {
  const page = await renderReport(run, { repeat: "", ...options });
  const rows = extracted(page, "viewer-data", 1e6).rows.map((row) => row.text);
  return page.replace(/<(script|style|pre)[\s\S]*?<\/\1>/g, "").replace(/<[^>]*>/g, " ") + rows;
}

it("has the anomaly and the messages, and nothing of Raft", async () => {
  const said = await text();
  for (const fact of ["Stale read", "It read null after 7.", "gossip"]) expect(said).toContain(fact);
  expect(said).not.toMatch(/raft|leader|election|revision|planted/i);
});

it("is rendered without an explainer that throws", async () => {
  const violation = () => {
    throw new Error("oops");
  };
  expect(await text({ explainer: { violation } })).toMatch(/explainer of mine adds: oops[\s\S]*read null/);
});

it("names a part that cannot be made, and keeps the others", async () => {
  const omitted: string[] = [];
  const messages = [null] as unknown as FinishedRun["messages"];
  const page = await renderReport(
    { ...run, messages },
    { repeat: "", onOmission: (what) => omitted.push(what) },
  );
  expect(omitted).toEqual([expect.stringContaining("the messages")]);
  for (const part of ["Could not make the messages", "Stale read", 'id="lanes"'])
    expect(page).toContain(part);
});

it("keeps the verdict and its anomalies if nothing else can be made", async () => {
  const trace = [null] as unknown as FinishedRun["trace"];
  const page = await renderReport({ ...run, trace }, { repeat: "" });
  for (const part of ["Could not make the details", 'aria-label="invalid"', "it read null after 7"])
    expect(page).toContain(part);
});

it("says nothing of a plan or faults for a history that others recorded", async () => {
  const said = await text({ source: { name: "history.edn", notes: [] } });
  expect(said).toContain("history.edn");
  expect(said).not.toMatch(/seed|no fault|Plan/i);
});
