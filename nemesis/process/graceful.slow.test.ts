/** A graceful stop is what the verdict says it is, and a fault with several stages counts only as a whole. */
import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { builtins } from "../../src/registry.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";

const model = defineSystem({
  name: "model",
  node() {},
  clients: { counter: () => ({ add() {}, read: () => 0 }) },
});
const registry = { ...builtins, systems: [...builtins.systems, model as SystemDefinition] };
const STORE = { workload: "set", nodes: 3, rate: 20, duration: 6, seed: 1 };

function play(plan: PlanInput): Promise<Run> {
  return run(assemble(resolve(plan, registry), registry), { record() {}, messages: false });
}

function stopsOf({ result }: Run): string[] {
  return (result.scope?.notTried ?? []).flatMap(({ what }) => (/stop/.test(what) ? what : []));
}

describe("a simulated stop", () => {
  it("lets the built-in store hand its leadership over before the process ends", async () => {
    const stopped = await play({ ...STORE, faultSchedule: [{ at: 2, fault: "stop", target: "leader" }] });
    const ended = stopped.trace.findIndex(({ kind }) => kind === "process-ended");
    const elected = stopped.trace.slice(0, ended).filter(({ kind }) => kind === "become-leader");
    expect(elected.at(-2)?.node).toBe(stopped.trace[ended]?.node);
    expect(stopsOf(stopped)).toEqual([]);
  });

  it("lets the built-in store answer the requests that it has begun", async () => {
    const unknown = async (fault: string): Promise<number> => {
      const regions = { nodes: ["us", "eu", "ap"], roundTripMs: 200 };
      const faultSchedule = [{ at: 2, fault, target: "follower", duration: 1 }];
      const { history } = await play({ ...STORE, duration: 4, rate: 40, regions, faultSchedule });
      return history.client.filter(({ type }) => type === "info").length;
    };
    expect(await unknown("kill")).toBeGreaterThan(0);
    expect(await unknown("stop")).toBe(0);
  });

  it.each(["stop", "rolling-restart", "kill"])(
    "is named if %s has killed a node in its place",
    async (fault) => {
      const killed = await play({
        system: "model",
        nodes: 3,
        rate: 5,
        duration: 8,
        faults: [fault],
        seed: 1,
      });
      expect(stopsOf(killed)).toEqual(fault === "kill" ? [] : ["graceful stops"]);
    },
  );
});

describe("a rolling restart", () => {
  const roll = (downMs: number, duration?: number) => ({
    at: 1,
    fault: "rolling-restart",
    value: { downMs },
    ...(duration && { duration }),
  });

  it.each([
    ["the load ends", [roll(1_500)], "2 of 3"],
    ["the load ends while the last node is down", [roll(1_100)], "2 of 3"],
    ["it is healed", [roll(300, 0.5)], "1 of 3"],
    ["it is healed, although another one finishes", [roll(300, 0.5), { ...roll(10), at: 3 }], "1 of 3"],
  ])("is vacuous if it has not reached all nodes when %s", async (_, faultSchedule, progress) => {
    const { result } = await play({ ...STORE, faultSchedule });
    expect(result).toMatchObject({ validity: "valid", vacuous: true, missedSteps: [{ step: 0 }] });
    expect(result.summary).toContain(`rolling-restart did not finish (${progress} nodes restarted`);
  });

  it("waits for a node that another fault holds", async () => {
    const pause = { at: 0.5, fault: "pause", target: "follower", duration: 2.5 };
    const { result, trace } = await play({ ...STORE, duration: 12, faultSchedule: [pause, roll(10)] });
    expect(result.vacuous).toBe(false);
    expect(trace.filter(({ kind }) => kind === "process-ended")).toHaveLength(3);
  });

  it("stops the next node only when the last one serves again", async () => {
    const cut = { at: 0.5, fault: "partition", target: "n1|n2|n3", duration: 3 };
    const { result, trace } = await play({ ...STORE, duration: 12, faultSchedule: [cut, roll(10)] });
    const load = trace.find(({ kind }) => kind === "phase-load")?.time ?? 0;
    const [, second] = trace.filter(({ kind }) => kind === "process-ended");
    expect(second?.time).toBeGreaterThan(load + 3.5 * SECOND);
    expect(result.vacuous).toBe(false);
  });

  it.each([1, 2, 3])("fits into a short load if it is drawn (seed %i)", async (seed) => {
    const { result } = await play({ ...STORE, nodes: 5, rate: 5, faults: ["rolling-restart"], seed });
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
  });

  it("counts in part in a script of exact calls, which a shrunk failure needs", async () => {
    const script = [
      { at: 0, thread: 0, f: "add", value: 1 },
      { at: 1, f: "start-rolling-restart", value: { downMs: 300 } },
      { at: 1.1, f: "heal-rolling-restart" },
    ];
    expect((await play({ ...STORE, faults: ["rolling-restart"], script })).result).toMatchObject({
      vacuous: false,
      faults: [{ hits: 1, unfinished: "1 of 3 nodes restarted" }],
    });
  });
});
