import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { mechanismsOf } from "../../../core/plan/mechanisms.ts";
import { EtcdOptions } from "../../../systems/etcd/options.ts";
import { tune } from "../../campaigns.ts";
import { MECHANISMS } from "./mechanisms.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-mechanisms-"));
afterAll(() => rmSync(store, { recursive: true }));

function studied(vary, base = {}, fields = { goal: "latency" }) {
  const study = { name: "s", question: "?", metrics: ["latency"], seeds: 2, vary, ...fields };
  const options = { store, jobs: 1, onEvent() {} };
  return tune({ ...study, base: { nodes: 3, rate: 20, duration: 3, faults: [], ...base } }, options);
}

it.each([
  ["raftkv.snapshotEvery", [1_000, 5_000], "no snapshot was taken"],
  ["raftkv.electionTicks", [10, 30], "no election happened"],
  ["raftkv.catchUpEntries", [10, 100], "no follower needed a snapshot"],
])("recommends no value of %s if its mechanism never ran", async (setting, values, absence) => {
  const { vacuous, answer, rated } = await studied({ [setting]: values });
  expect(vacuous).toEqual({ settings: [setting] });
  expect(answer).toContain(absence);
  expect(rated.map(({ standing }) => standing)).toEqual(["measured", "measured"]);
});

it("warns of the one configuration that took no snapshot", async () => {
  const { vacuous, answer } = await studied({ "raftkv.snapshotEvery": [10, 5_000] });
  expect(vacuous).toBeUndefined();
  expect(answer).toContain("snapshotEvery=5000, no snapshot was taken");
});

it("takes the absence of elections as the answer to a limit on them", async () => {
  const fields = { metrics: ["leader-changes"], limits: { "leader-changes": 0 } };
  expect((await studied({ "raftkv.electionTicks": [10, 30] }, {}, fields)).vacuous).toBeUndefined();
});

it("counts the watches that compactions have ended, although the study has not asked for them", async () => {
  // The dead node catches up by a snapshot, which lacks the revisions that its clients need.
  const faultSchedule = [{ at: 1, fault: "kill", target: "follower", duration: 3 }];
  const load = { workload: "mirror", duration: 6, concurrency: 6, clientFailover: false };
  const base = { ...load, faults: ["kill"], faultSchedule, raftkv: { snapshotEvery: 10, catchUpEntries: 2 } };
  const { answer, rated } = await studied({ "workloadOptions.compactions": [0, 0.4] }, base);
  const ended = rated.map(({ readings }) =>
    readings.some(({ figures }) => figures["watches-compacted"].value > 0),
  );
  expect(ended).toEqual([false, true]);
  expect(answer).toMatch(/compactions=0.4, compactions ended \d+ watch/);
});

it("knows the mechanisms of etcd's flags", () => {
  const flags = ["--auto-compaction-retention", "1m", "--snapshot-count=5", "--max-txn-ops=9"];
  const own = mechanismsOf(EtcdOptions, { flags }).filter(({ option }) => option === "flags");
  expect(own.map(({ mechanism }) => mechanism)).toEqual(["automatic compactions", "snapshots", "unknown"]);
});

const LEASES = {
  workload: "lease",
  duration: 6,
  faults: ["kill"],
  faultSchedule: [{ at: 2, fault: "kill", target: "leaders", duration: 3 }],
};

it.each([
  ["raftkv.leaseCheckpointMs", [1_000, 300_000], LEASES],
  ["raftkv.watchMaxEvents", [1, 1_000], { workload: "watch" }],
])("takes only the mechanism of %s itself as evidence", async (setting, values, base) => {
  const { rated } = await studied({ [setting]: values }, base);
  expect(rated.map(({ mechanisms }) => mechanisms[0].hasRun)).toEqual([true, false]);
});

it("takes no progress notification that a client has requested for a periodic one", () => {
  const output = { watches: [{ responses: [{ kind: "progress" }] }] };
  const shows = (ask) =>
    MECHANISMS["progress notifications"].shows(
      { until: 5e9, kinds: ["watch"], operations: [{ f: "watch", input: { ask }, output }] },
      1_000,
    );
  expect([shows([]), shows([0])]).toEqual([true, false]);
});
