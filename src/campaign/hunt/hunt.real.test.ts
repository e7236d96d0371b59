import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { hunt } from "../../campaigns.ts";

it("hunts on two clusters of processes at once, and keeps only the run of a finding", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-hunt-"));
  onTestFinished(() => rmSync(store, { recursive: true, force: true }));
  const request = {
    place: "processes",
    workload: "bank",
    faults: [],
    nodes: 1,
    duration: 2,
    rate: 50,
    seed: 1,
  };
  const clean = await hunt(request, { store, trials: 2, jobs: 2 });
  expect(clean.trials).toMatchObject({ valid: 2 });
  expect(readdirSync(join(store, "bank"))).toEqual([]);

  // Shrinking would store further runs.
  const { findings, reruns } = await hunt(
    { ...request, bug: "txn-sees-own-puts" },
    { store, trials: 5, shrinkBudget: 0 },
  );
  expect(findings[0]?.signature).toMatch(/^bank: /);
  expect(reruns).toContainEqual({ signature: findings[0]?.signature, outcome: "repeated" });
  expect(readdirSync(join(store, "bank"))).toHaveLength(1);
  expect(readdirSync(join(store, "latest"))).toEqual(expect.arrayContaining(["members", "report.html"]));
});

it("finds a stale read with the first scripts of a store, which the correct store passes", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-hunt-"));
  onTestFinished(() => rmSync(store, { recursive: true, force: true }));
  const request = { place: "processes", faults: ["partition", "kill"], seed: 1 };
  const options = { store, trials: 1, shrinkBudget: 0 };
  expect((await hunt(request, options)).validity).toBe("valid");
  const { findings } = await hunt({ ...request, bug: "follower-reads-locally" }, options);
  expect(findings[0]?.signature).toMatch(/stale read/);
});
