import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { suite, tune } from "../campaigns.ts";
import { WATCHED } from "./table.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-metrics-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));
const options = { store, jobs: 1, onEvent() {} };

it("a night does not count a limit as checked on a p99 that equals the timeout", async () => {
  const faultSchedule = [{ at: 1, fault: "pause", duration: 1 }];
  const base = { system: "raftkv", nodes: 1, duration: 2, rate: 10, timeout: 0.2, faultSchedule };
  const { trend, cells } = await suite(
    { name: "p99", maxSlowdown: { "latency-p99": 50 }, base, matrices: [{ name: "paused" }] },
    { ...options, saveReference: join(store, "reference.json") },
  );
  expect(cells[0].figures).toMatchObject({
    medians: { "latency-p99": 200 },
    lowerBounds: expect.arrayContaining(["latency-p99"]),
  });
  expect(trend.unchecked).toEqual(["latency-p99"]);
});

it("a study measures every metric of a night, and can have the failover time as its goal", async () => {
  const metrics = [...WATCHED.filter((name) => name !== "lease-overstay"), "unserved", "longest-outage"];
  const vary = { "raftkv.electionTicks": [10, 40] };
  const incident = {
    system: "raftkv",
    nodes: 3,
    duration: 3,
    rate: 20,
    faultSchedule: [{ at: 1, fault: "kill", target: "leaders" }],
  };
  const { rated } = await tune(
    { name: "all", question: "?", base: incident, vary, metrics, goal: "failover", seeds: 3 },
    options,
  );
  for (const { figures } of rated) expect(Object.keys(figures)).toEqual(expect.arrayContaining(metrics));
  const [quick, slow] = rated.map(({ figures }) => figures.failover.value);
  expect(slow).toBeGreaterThan(2 * quick);
});
