/** The jobs of `init cluster`: what its night finds, and whether tunings and scenarios say what ran. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("starter");

it.each([
  ["leaders", "bug=quorum-half --trials 1", "revisions: two writes share a revision"],
  ["leaders", "bug=read-without-quorum --trials 1", "linearizable: stale read"],
  ["crashes", "bug=optimistic-match", "set: lost element"],
  ["watches", "bug=watch-restore-synced --trials 1", "watch: missed event"],
  ["idle", "bug=progress-needs-event --trials 1", "wake-up: missing progress notification"],
  ["clients", "bug=keepalive-forgotten --trials 1", "lease: gone early"],
  ["handovers", "bug=lease-promote-keeps-deadlines --trials 1", "lease: gone early"],
])("the night's matrix %s finds %s", async (matrix, flags, anomaly) => {
  const project = open();
  const suite = parse(readFileSync(new URL("../../examples/cluster/nightly.yaml", import.meta.url), "utf8"));
  project.write("one.json", { ...suite, matrices: suite.matrices.filter(({ name }) => name === matrix) });
  const { code, out } = await project.run({
    args: `suite one.json --jobs 1 --shrink-budget 0 --json --set ${flags}`,
  });
  expect(code).toBe(1);
  // These are all anomalies, also those that follow from a broken invariant.
  expect(JSON.parse(out).findings.map(({ signature }) => signature)).toContain(anomaly);
});

it("a failover has one outage however soon the load ends, and its row leads to a report of it", async () => {
  const project = open();
  const { result } = await project.check({
    args: "tune late.yaml --jobs 1",
    code: 0,
    prints: ["10 ms round trip"],
  });
  const [short, long] = result.rated.map(({ readings }) => readings.map(({ figures }) => figures.outage));
  // The requests are due at slightly different times.
  expect(short).toEqual(long.map(({ value }) => ({ value: expect.closeTo(value, 0.5) })));
  const page = project.read(result.page).replaceAll("&#39;", "'").replaceAll("&quot;", '"');
  const [, args] = /data-title="Seed"[^>]*>1<.*?<code>npx faultline (.*?)<\/code>/.exec(page);
  await project.check({ args, code: 0 });
  const [, shown] = /Every injection.*?>([\d.]+) s<\/td><td[^>]*>[^<]*<\/td><\/tr>/s.exec(
    project.read("store/latest/report.html"),
  );
  const repeated = args.includes("--duration 8s") ? long : short;
  expect(Number(shown)).toBeCloseTo(repeated[1].value, 1);
});

describe("a study of the Raft KV", () => {
  async function tuned(study, expected = { code: 0 }) {
    const project = open();
    project.write("study.json", { name: "s", question: "?", seeds: 7, ...study });
    return (await project.check({ args: "tune study.json --jobs 1", ...expected })).result;
  }

  it("sees in its p99 that the whole cluster was frozen for a quarter of the time", async () => {
    const faultSchedule = [{ at: 3, fault: "pause", target: "all", duration: 3 }];
    const base = { workload: "set", nodes: 3, rate: 50, duration: 12, faultSchedule };
    const { rated } = await tuned({ base, settings: { stock: {} }, metrics: ["latency-p99"], seeds: 2 });
    expect(rated[0].figures["latency-p99"].value).toBeGreaterThan(2_500);
  });

  it("raises the load until the smaller batches fall behind", async () => {
    const { rated, beyondSimulator } = await tuned({
      networks: ["10ms"],
      base: { workload: "set", nodes: 3, duration: 2, faults: [], "raftkv.maxInflightMessages": 1 },
      vary: { "raftkv.maxEntriesPerMessage": [1, 3] },
      metrics: ["throughput"],
      goal: "throughput",
    });
    expect(rated.map(({ standing }) => standing)).toEqual(["worse", "best"]);
    expect(beyondSimulator.command).toContain("tune study.json --place processes");
  });

  it("is vacuous if no run reaches a snapshot", async () => {
    const base = { nodes: 3, rate: 10, duration: 5, faults: [] };
    const vary = { "raftkv.snapshotEvery": [1_000, 100_000] };
    const expected = { code: 2, reason: "no snapshot was taken" };
    const { vacuous } = await tuned({ base, vary, metrics: ["latency"], goal: "latency" }, expected);
    expect(vacuous).toEqual({ settings: ["raftkv.snapshotEvery"] });
  });
});

it("a finding of a stored plan names only the settings that are no defaults", async () => {
  const project = open();
  const stale = { code: 1, anomaly: "linearizable: stale read" };
  const flags = "--bug follower-reads-locally -n 3 -f partition -d 5s --rate 100 -s 1 --shrink-budget 0";
  await project.check({ args: `run ${flags}`, ...stale });
  const args = "sweep --plan store/latest/plan.json --no-swarm --trials 2 --jobs 1 --shrink-budget 0 -v";
  await project.check({ args, ...stale, prints: [/seen with [^=]*bug=follower-reads-locally$/m] });
});

testCases(open, {
  "a scenario names the setting that has fixed it": {
    args: "repro watch-loss --only broken --set workloadOptions.resume=next",
    code: 2,
    reason: /workloadOptions\.resume.*may have removed the bug/,
    omits: ["resumes at the current revision", "does not show in every run"],
  },
  "a scenario tells no story of other nodes": {
    args: "repro split-brain --only right --set nodes=5",
    code: 0,
    prints: ["--set nodes=5"],
    omits: ["Four nodes"],
  },
});
