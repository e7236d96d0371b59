import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { hunt } from "./from-code.ts";
import { huntExitCode } from "./summary.ts";
import { tiny } from "./testing/tiny.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-hunt-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));
const brief = { system: tiny, seed: 1, duration: 5 };
const options = (name: string) => ({ store: join(home, name), shrinkBudget: 0 });

describe("a hunt", () => {
  it("passes a correct system, and says what it has not covered", async () => {
    const summary = await hunt(brief, { ...options("clean"), trials: 10 });
    expect(summary).toMatchObject({ validity: "valid", findings: [] });
    expect(summary.coverage.workloads).toEqual({ covered: ["set", "counter"], missed: [] });
    expect(summary.coverage.faults).toEqual({ covered: ["kill", "pause", "power"], missed: [] });
    expect(summary.coverage.assertions.unmet).toEqual(['sometimes("the log is huge") was never true']);
    expect(readdirSync(join(home, "clean"))).toEqual(["corpus"]);
  });

  it("tells two bugs apart, stores one run of each, and meets them first in the next hunt", async () => {
    const request = { ...brief, options: { miscounts: true, hasty: true } };
    const { findings } = await hunt(request, { ...options("two"), trials: 25, keepGoing: true });
    const workloads = findings.map((finding) => finding.workloads.join());
    expect(new Set(workloads)).toEqual(new Set(["counter", "set"]));
    const lost = findings.find((finding) => finding.workloads.includes("set"));
    expect(lost?.stored?.repeat).toMatch(/--faults \S*power.* --set tiny.buffered=true/);
    expect(existsSync(lost?.stored?.report ?? "")).toBe(true);
    expect(readdirSync(join(home, "two", "counter"))).toHaveLength(1);

    const again = await hunt({ ...request, seed: 2, workload: "set" }, { ...options("two"), trials: 25 });
    expect(again.findings[0]).toMatchObject({ firstTrial: 1, workloads: ["set"] });
    expect(again.trials).toMatchObject({ valid: 0, invalid: 1 });
  });

  it("is unknown if no operation ever succeeds", async () => {
    const refuse = () => Promise.reject(new Error("no"));
    const system = {
      ...tiny,
      ready: async () => {},
      clients: { set: () => ({ add: refuse, read: refuse }) },
    };
    const summary = await hunt({ ...brief, system, faults: [] }, { ...options("mute"), trials: 1 });
    expect(summary).toMatchObject({ validity: "unknown", coverage: { workloads: { missed: ["set"] } } });
    expect(huntExitCode(summary)).toBe(2);
  });

  it.each([
    [{ workload: "queue" }, {}, /workload queue needs the client/],
    [{ faults: ["partition"] }, {}, /fault partition needs at least 2 nodes/],
    [{ workloadOptions: { nothing: 1 } }, {}, /there is no "nothing"/],
    [{ script: [] }, {}, /a hunt draws its own operations/],
    [{}, { budget: 0 }, /budget: 0 is not a number above 0/],
  ])("refuses %j %j", async (request, limits, message) => {
    await expect(hunt({ ...brief, ...request }, { ...options("refused"), ...limits })).rejects.toThrow(
      message,
    );
    expect(existsSync(join(home, "refused"))).toBe(false);
  });
});
