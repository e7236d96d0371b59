import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, it, vi } from "vitest";
import { lacksSnapshots } from "../../../cluster/simulator/linux/snapshot/rewind.ts";
import { faultline } from "../../compatibility/testing/command-line.ts";

const LOG = vi.hoisted(() => (process.env.FAULTLINE_SNAPSHOTS = "snapshots.log"));
const root = mkdtempSync(join(tmpdir(), "faultline-branching-"));
afterAll(() => rmSync(root, { recursive: true }));

function shop() {
  const home = mkdtempSync(join(root, "project-"));
  cpSync(fileURLToPath(new URL("testdata/shop", import.meta.url)), home, { recursive: true });
  const log = join(home, LOG);
  return {
    home,
    log: () => (existsSync(log) ? readFileSync(log, "utf8") : ""),
    stored: (run: string, file: string) => JSON.parse(readFileSync(join(home, run, file), "utf8")),
    async cli(line: string) {
      const { stdout, stderr } = await faultline([...line.split(" "), "--json"], home);
      expect(stdout, stderr).not.toBe("");
      return JSON.parse(stdout);
    },
  };
}

describe.skipIf(lacksSnapshots())("with snapshots", () => {
  const EXPLORE = "explore --jobs 1 --budget 1h --faults lost-reply --set setupSnapshot=true";

  it("exploring leaves lock-step, and its finding has the same trace in a run of its plan", async () => {
    const { cli, log, stored } = shop();
    const { validity, findings } = await cli(`${EXPLORE} --set variant=careless`);
    expect(validity).toBe("invalid");
    expect(log()).toContain("one was taken");
    expect(log()).not.toContain("none is used");
    const { directory } = findings[0].stored;
    expect(stored(directory, "plan.json").linuxPrograms).toEqual(["db"]);
    await cli(`run --plan ${directory}/plan.json --shrink-budget 0`);
    expect(stored("store/latest", "result.json").traceHash).toBe(stored(directory, "result.json").traceHash);
  });

  it("a failure that only a branch shows is no finding, and exploring begins again on full boots", async () => {
    const { cli, log, home } = shop();
    writeFileSync(join(home, "lies"), "");
    expect(await cli(EXPLORE)).toMatchObject({ validity: "valid", findings: [] });
    expect(log()).toContain("a branch differs from its replay");
  });

  it("the trials of a hunt share a boot", async () => {
    const { cli, log } = shop();
    const load = "--concurrency 1 --rate 2 --duration 2s --faults lost-reply --set network.loss=0";
    const outcome = await cli(`hunt --jobs 1 --seed 1 --trials 6 --set setupSnapshot=true ${load}`);
    expect(outcome.trials).toEqual({ valid: 6, invalid: 0, unknown: 0, broken: 0 });
    expect(outcome.snapshotTrials, log()).toBeGreaterThan(0);
  });

  it("the shrinker leaves lock-step, and runs its candidates as branches", async () => {
    const { cli, log, home, stored } = shop();
    const script = [1, 2, 3, 4].map((at) => ({ at: at + 5, thread: 0, f: "sell" }));
    const plan = { faults: [], script, beginsAtSnapshot: true, setupSnapshot: true };
    writeFileSync(join(home, "plan.json"), JSON.stringify({ ...plan, shop: { variant: "reopened" } }));
    await cli("run --plan plan.json --shrink-budget 0");
    await cli("shrink --shrink-budget 3600");
    const { script: left, linuxPrograms } = stored("store/latest", "plan.json");
    expect([left.length, linuxPrograms]).toEqual([2, ["db"]]);
    expect(log()).toContain("one was taken");
    expect(log()).not.toContain("none is used");
  });
});

it("a plan with beginsAtSnapshot restarts all nodes after setup", async () => {
  const { cli } = shop();
  const run =
    "run --faults none --seed 1 --concurrency 1 --rate 2 --duration 2s --shrink-budget 0 --set variant=reopened";
  expect(await cli(run)).toMatchObject({ validity: "valid" });
  expect(await cli(`${run} --set beginsAtSnapshot=true`)).toMatchObject({ validity: "invalid" });
});
