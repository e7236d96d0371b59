import { describe, expect, it, vi } from "vitest";
import { NotInjectedError } from "../../core/fault.ts";
import { exitCode } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { mergeScopes } from "../../core/scope.ts";
import { goOn, spanFault } from "../../nemesis/spans.ts";
import { parsePlan } from "../../systems/plan.ts";
import { spaceOf } from "../campaign/space/space.ts";
import { supportOf } from "../doctor/examine.ts";
import { builtins } from "../registry.ts";
import { assemble, resolveNames, testOf } from "./assemble.ts";

const REASON = "the clock is locked: unlock it";

/** A registry whose simulator has no clocks. */
function withoutClocks() {
  const asked = vi.fn();
  const simulator = builtins.backends.find(({ name }) => name === "simulated");
  const place = (...given) => {
    const own = simulator.place(...given);
    const abilities = (plan) => {
      asked();
      return new Set([...own.abilities(plan)].filter((ability) => ability !== "clocks"));
    };
    return { ...own, abilities, lacks: (ability) => (ability === "clocks" ? REASON : undefined) };
  };
  return { asked, registry: { ...builtins, backends: [{ ...simulator, place }] } };
}

describe("the table of faults", () => {
  it("asks the backend once, and not before it is needed", () => {
    const { asked, registry } = withoutClocks();
    const resolved = resolveNames(parsePlan({ faults: ["kill", "bit-flip", "truncate"] }), registry);
    expect(asked).not.toHaveBeenCalled();
    testOf(resolved);
    testOf(resolved);
    expect(resolved.faultTable().can).toContain("kill");
    expect(asked).toHaveBeenCalledOnce();
  });

  it("gives a run, a hunt and doctor the same reason", () => {
    const { registry } = withoutClocks();
    expect(() => assemble(parsePlan({ faults: ["clock"] }), registry)).toThrow(
      new RegExp(`^fault clock needs clocks, [^;]*; ${REASON}; or leave the fault out$`),
    );
    const { leftOut } = spaceOf({ workload: "register" }, registry);
    expect(leftOut).toContainEqual({ kind: "fault", name: "clock", reason: REASON });
    const { unavailable } = supportOf("simulated", "raftkv", registry);
    expect(unavailable.find(({ faults }) => faults.includes("clock")).reason).toBe(REASON);
  });

  it("refuses in at most three lines of a terminal", () => {
    const { rows } = resolveNames(parsePlan({ nodes: 1 })).faultTable();
    const refusals = rows.flatMap(({ refusal }) => refusal ?? []);
    expect(refusals.length).toBeGreaterThan(10);
    for (const refusal of refusals) expect(refusal).toMatch(/^.{1,240}$/);
  });

  it.each([
    [1, false],
    [5, true],
  ])("has the form for a cluster of %i", (nodes, replacesNode) => {
    const { rows } = resolveNames(parsePlan({ nodes })).faultTable();
    const { form, refusal } = rows.find(({ name }) => name === "bit-flip");
    expect([form.needs.includes("members"), refusal]).toEqual([replacesNode, undefined]);
  });
});

describe("a fault that fails", () => {
  const fail = () => Promise.reject(new Error("no room in the vDSO"));
  const damage = (end = async () => {}) => ({
    evidence: {},
    heal: () => end().then(() => ({ evidence: {}, hits: 1 })),
  });
  async function resultOf(begin) {
    const fault = spanFault({ name: "odd", summary: "", needs: [], colour: "red", draw: () => ({}), begin });
    const plan = { workload: "set", nodes: 1, faults: [], duration: 4, faultInterval: 0.5, rate: 5, seed: 1 };
    const test = { ...assemble(parsePlan(plan)), faults: [fault] };
    return (await run(test, { record() {}, messages: false })).result;
  }

  it.each([
    ["to start", fail],
    ["in its command", () => Promise.reject(new NotInjectedError("no room in the vDSO"))],
    ["in the background", async () => damage(goOn(fail))],
  ])("%s says why, without a wait", async (_, begin) => {
    const result = await resultOf(begin);
    expect(exitCode(result)).toBe(2);
    expect(result.summary).toContain("odd failed (no room in the vDSO)");
    expect(result.summary).not.toMatch(/no heals|--duration/);
    expect(result.counts.virtualSeconds).toBeLessThan(20);
    const ofHunt = { notTried: [{ kind: "fault", what: "odd", why: "never took effect" }] };
    expect(mergeScopes([ofHunt, result.scope]).notTried[0].detail).toBe("no room in the vDSO");
  });

  it("only once leaves the run valid, and keeps the error", async () => {
    const result = await resultOf(vi.fn(async () => damage()).mockImplementationOnce(fail));
    expect([exitCode(result), result.faults[0].error]).toEqual([0, "no room in the vDSO"]);
  });
});
