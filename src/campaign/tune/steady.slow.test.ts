import { expect, it } from "vitest";
import { latencyOf } from "../../../core/timeline/load-requests.ts";
import { MeasuredRun } from "../../metrics/measured-run.ts";
import { builtins } from "../../registry.ts";
import { runInMemory } from "../../run/stored-run.ts";
import { withStudyLoad } from "../study-load.ts";
import { candidatesOf, parseStudy } from "./study.ts";

it("no request of a healthy cluster is slower than its declared network and disk explain", async () => {
  const base = { workload: "set", "workloadOptions.reads": 0, nodes: 3, rate: 200, duration: 5, faults: [] };
  const settings = { usual: {}, harsh: { "disk.steady": false } };
  const study = parseStudy({ name: "s", question: "?", base, settings, metrics: ["latency"] }, "s");
  const slowest = [];
  for (const { plan } of candidatesOf(study, () => {})) {
    const run = await runInMemory(withStudyLoad({ ...plan, seed: 0 }, study.metrics, builtins), builtins);
    // The first requests may wait for an election.
    const late = new MeasuredRun(run).requests.slice(400);
    slowest.push(Math.max(...late.map(latencyOf)));
  }
  expect(slowest[0]).toBeLessThan(4);
  expect(slowest[1]).toBeGreaterThan(10);
});
