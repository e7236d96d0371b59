/** What the reports of a few small runs say about their faults. */
import { expect, it } from "vitest";
import { run } from "../../core/runner/run.ts";
import { extracted } from "../../reports/html/html.ts";
import { renderReport } from "../../reports/pages/run.ts";
import { scopeLists } from "../../reports/scope/section.ts";
import { parsePlan } from "../../systems/plan.ts";
import { explainer } from "../../systems/raftkv/explain/explainer.ts";
import { scopeOfSuite } from "../campaign/suite/scope.ts";
import { assemble } from "./assemble.ts";

async function reported(input) {
  const plan = parsePlan(input);
  const test = assemble(plan);
  const finished = await run(test, { messages: true, record() {} });
  const page = await renderReport(
    { ...finished, plan },
    { repeat: "", explainer, checkers: test.workload.checkers },
  );
  return { ...finished, page, firstScreen: /<header.*?<\/section>/s.exec(page)[0] };
}

const faultsIn = (page: string) => /<dt>Faults<\/dt><dd>(.*?)<\/dd>/.exec(page)[1].replace(/<.*?>/g, "");

const UNHEALED = {
  ...{ workload: "register", nodes: 3, concurrency: 2, timeout: 0.5, seed: 23 },
  workloadOptions: { keys: 1, staleRead: 0, cas: 0 },
  bug: "read-without-quorum",
  faults: ["partition"],
  script: [
    { at: 3.48, f: "start-partition", value: { shape: "halves", round: 1 } },
    { at: 4.64, thread: 1, f: "write", key: "r0", value: 15 },
    { at: 4.71, thread: 0, f: "read", key: "r0" },
  ],
};

it("gives no end to a partition that was never healed, nor to its two leaders", async () => {
  const { page, firstScreen } = await reported(UNHEALED);
  expect(firstScreen).toContain("Fault from 3.480 s: partition");
  expect(page).not.toMatch(/3\.480 s to \d/);
  expect(faultsIn(page)).toMatch(/^partition ×1 /);
  const [picture, width] = /<svg class="picture wide" viewBox="0 0 (\d+).*?<\/svg>/s.exec(firstScreen);
  const bars = [...picture.matchAll(/<rect class="(?:fault|leader)".*? x="(.*?)".*? width="(.*?)"/g)];
  expect(bars.map(([, x, wide]) => Number(x) + Number(wide) > Number(width))).toEqual([true, true, true]);
});

it("prefers the read with a wrong value to an earlier one that has only an old revision", async () => {
  const { firstScreen, result } = await reported({
    ...{ workload: "register", nodes: 3, concurrency: 60, rate: 10, duration: 15, seed: 1 },
    ...{ faults: ["partition", "clock"], faultInterval: 4, availability: { awaits: "outage" } },
    network: { latencyMs: 50 },
    workloadOptions: { consistency: "serializable" },
  });
  expect(result.verdicts.find(({ checker }) => checker === "revisions").validity).toBe("invalid");
  expect(firstScreen).toMatch(/Stale read<\/b>: a read of r\d returned \d+ after the value had become \d+/);
});

it("gives the length of the load without the boot and the recovery", async () => {
  const { firstScreen, result } = await reported({ nodes: 3, duration: 5, seed: 1 });
  expect(result.counts.virtualSeconds).toBeGreaterThan(6);
  expect(firstScreen).toContain("10 clients, 5.0 s of load");
});

it("plots every kind of operation, and puts each fault on the nodes that it hit", async () => {
  const faults = ["kill", "pause"];
  const { page, history } = await reported({ nodes: 3, duration: 8, faults, faultInterval: 1, seed: 1 });
  const { service, rows } = extracted(page, "viewer-data", 1e8);
  const [all, ...kinds] = service.kinds;
  expect(all.count).toBe(history.client.length);
  expect(kinds.map(({ f }) => f).sort()).toEqual([...new Set(history.client.map(({ f }) => f))].sort());
  const hits = rows.flatMap(({ hits = [] }) => hits);
  expect(new Set(hits.map(({ text }) => text))).toEqual(new Set(["killed", "paused"]));
  expect(hits.map(({ node, from }) => `${node} ${from}`).sort()).toEqual(
    rows.flatMap(({ kind, from, time }) => (kind === "outage" ? `${from} ${time}` : [])).sort(),
  );
});

it("gives the size of a strobe on the first screen, and draws its jumps", async () => {
  const strobe = { at: 3, f: "start-clock", value: { kind: "strobe", target: "n2", byMs: 4_000 } };
  const { page, firstScreen, trace } = await reported({
    ...UNHEALED,
    faults: ["partition", "clock"],
    script: [strobe, ...UNHEALED.script],
  });
  expect(firstScreen).toContain("clock (strobe by 4.0 s) on n2");
  const [{ points }] = extracted(page, "viewer-data", 1e8).gauges[0].lines;
  const jumps = points.filter(([, offset], i) => i > 0 && offset !== points[i - 1][1]);
  expect(jumps.length).toBeGreaterThan(5);
  expect(jumps).toHaveLength(trace.filter(({ kind }) => kind === "clock-jumped").length);
});

it("has the linearization, the held messages and the number of partitions of a split brain", async () => {
  // The run ends during a partition, which then still holds messages.
  const { page, result, history, messages } = await reported({
    workloadOptions: { keys: 1 },
    nodes: 4,
    bug: "quorum-half",
    faults: ["partition"],
    target: "n1,n2|n3,n4",
    faultInterval: 5,
    duration: 15,
    failFast: true,
    seed: 1,
  });
  const { anomalies } = result.verdicts.find(({ checker }) => checker === "linearizable");
  expect(page.match(/: not linearizable<\/option>/g)).toHaveLength(anomalies.length);
  const starts = history.nemesis.filter(({ f, type }) => f === "start-partition" && type === "ok");
  const held = messages.filter(({ isHeld }) => isHeld).map(({ from, to }) => `${from}>${to}`);
  expect(held.length).toBeGreaterThan(0);
  expect(starts.at(-1).value.cut).toEqual(expect.arrayContaining(held));
  expect(faultsIn(page)).toBe(`partition ×${starts.length} (injections that took effect)`);

  const trials = [result.scope, result.scope].map((scope) => ({
    status: "invalid",
    scope,
    faults: result.faults,
  }));
  const ofSuite = scopeLists(scopeOfSuite([], new Map([["cell", trials]]), false)).text;
  expect(faultsIn(ofSuite)).toBe(`partition ×${2 * starts.length} (injections that took effect)`);
});
