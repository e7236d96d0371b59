import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { tune } from "../../campaigns.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-etcd-study-"));
afterAll(() => rmSync(store, { recursive: true }));

it("reads from etcd's log which mechanisms ran, and keeps the leases of a dead follower's clients", async () => {
  const base = {
    system: "etcd",
    place: "simulated",
    workload: "registry",
    workloadOptions: { minTtl: 2, maxTtl: 2, crashes: 0, renewals: 50, expirySlackMs: 1_000 },
    nodes: 3,
    rate: 20,
    duration: 5,
    faultSchedule: [{ at: 1, fault: "kill", target: "follower", duration: 3 }],
  };
  const settings = { usual: {}, eager: { "etcd.snapshotCount": 5, "etcd.electionMs": 900 } };
  const study = { name: "s", question: "?", base, settings, metrics: ["leases-lost"], seeds: 2 };
  const { rated } = await tune(study, { store, jobs: 1, onEvent() {} });
  const ran = rated.map(({ mechanisms }) => mechanisms.map(({ mechanism, hasRun }) => [mechanism, hasRun]));
  expect(ran.map(Object.fromEntries)).toEqual([
    { elections: false, snapshots: false },
    { elections: false, snapshots: true },
  ]);
  expect(rated.flatMap(({ readings }) => readings.map(({ validity }) => validity))).toEqual(
    Array(4).fill("valid"),
  );
  expect(rated.map(({ figures }) => figures["leases-lost"].value)).toEqual([0, 0]);
});
