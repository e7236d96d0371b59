import { describe, expect, it } from "vitest";
import type { Anomaly, Verdict } from "../checker.ts";
import { overallVerdict } from "./overall-verdict.ts";

const broken = (name: string, guarantee: string, ...witness: number[]): Anomaly => {
  return { name, guarantee, explanation: "n1 did it", witness };
};

function summary(...anomalies: readonly Anomaly[]): string {
  const verdict: Verdict = { checker: "custom", validity: "invalid", reason: "", checked: 1, anomalies };
  return overallVerdict([verdict], [], []).summary;
}

const passed = (checker: string, checked: number) =>
  ({ checker, validity: "valid", checked, anomalies: [] }) as never;

it("does not list a checker that has checked nothing among those that passed", () => {
  const { summary } = overallVerdict([passed("linearizable", 5), passed("final-state", 0)], [], []);
  expect(summary).toContain("(linearizable)");
});

it("gives the step's own reason if its fault has waited in vain", () => {
  const steps = {
    stated: [{ path: "script.0", step: { fault: "stall" } }],
    missed: [{ step: 0, why: "no thread came" }],
  };
  const faults = [{ fault: "stall", starts: 0, hits: 0, idle: 1 }];
  expect(overallVerdict([passed("linearizable", 5)], faults, [], true, steps)).toMatchObject({
    vacuous: true,
    summary: expect.stringContaining("step 1 of the script (stall) did not happen, since no thread came"),
  });
});

it("names what was broken once", () => {
  expect(summary(broken("stale read", "linearizability"))).toBe(
    "linearizability does not hold (stale read): n1 did it",
  );
  expect(summary(broken("log-matching", "raft: log-matching"))).toBe(
    "raft: log-matching does not hold: n1 did it",
  );
});

it("tells what clients saw before what broke inside, and that before what took too long", () => {
  const slow = broken("no recovery", "liveness", 3, 4);
  const inside = broken("log-matching", "raft: log-matching");
  expect(summary(slow)).toContain("no recovery");
  expect(summary(slow, inside)).toContain("log-matching");
  expect(summary(slow, inside, broken("stale read", "linearizability", 5))).toContain("stale read");
});

describe("a valid run", () => {
  const valid: Verdict = { checker: "custom", validity: "valid", reason: "", checked: 1, anomalies: [] };
  const kill = { fault: "kill", colour: "", starts: 1, hits: 1 };
  const unstarted = { fault: "pause", colour: "", starts: 0, hits: 0 };

  it.each([
    [unstarted, "pause never started (raise --duration"],
    [{ ...unstarted, idle: 2 }, "pause waited for an event that never came (add a fault"],
    [{ ...unstarted, starts: 2 }, "pause never took effect (raise --duration"],
    [
      { ...unstarted, fault: "disk-full", starts: 2 },
      "(remove disk-full if the server writes and syncs no file",
    ],
    [
      { ...unstarted, starts: 2, obstacle: "it is encrypted" },
      "but pause never took effect (it is encrypted).",
    ],
  ])("is vacuous if one of its faults is missing, and says what helps: %j", (fault, said) => {
    expect(overallVerdict([valid], [kill, fault], [])).toMatchObject({
      vacuous: true,
      summary: expect.stringContaining(said),
    });
  });

  it("of a script need not start all faults, but one", () => {
    expect(overallVerdict([valid], [kill, unstarted], [], true).vacuous).toBe(false);
    expect(overallVerdict([valid], [unstarted], [], true).vacuous).toBe(true);
  });
});
