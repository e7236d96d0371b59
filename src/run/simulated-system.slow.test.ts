import { describe, expect, it } from "vitest";
import { z } from "zod";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../core/client.ts";
import type { Plan, PlanInput } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";
import { builtins, workloadOf } from "../registry.ts";
import { shrink } from "../search/shrink/shrink.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";

/** A grow-only set without a leader: a majority stores each element, and a read writes back what it returns. */
const quorumSet = defineSystem({
  name: "mine",
  options: z.object({ sync: z.boolean().default(true), label: z.string().default("a") }),
  defaults: { workload: "set", nodes: 3, duration: 5, rate: 10, faultInterval: 1 },
  swarm: { options: { label: ["a", "b"] } },
  node(runtime, { nodes, options }) {
    const file = runtime.disk.open("set");
    const text = Buffer.from(runtime.disk.read("set")).toString();
    const elements = [...text.matchAll(/<(\d+)>/g)].map(([, element]) => Number(element));
    const done = (start: (done: (error?: Error) => void) => void) =>
      new Promise<void>((resolve) => start((error) => (error ? runtime.exit(error.message) : resolve())));
    const named = done((next) => runtime.disk.syncDirectory("", next));
    const majority = <T>(method: string, ...args: unknown[]) =>
      new Promise<T[]>((resolve, reject) => {
        const results: T[] = [];
        let failed = 0;
        for (const address of nodes)
          request<T>({ runtime, address }, method, ...args).then(
            (result) => results.push(result) > nodes.length / 2 && resolve(results),
            (error) => ++failed >= nodes.length / 2 && reject(error),
          );
      });
    serve(runtime, {
      async store(given: number[]) {
        const fresh = given.filter((element) => !elements.includes(element));
        if (fresh.length > 0) file.append(Buffer.from(fresh.map((element) => `<${element}>`).join("")));
        await named;
        if (options.sync) await done((next) => file.sync(next));
        elements.push(...fresh);
      },
      elements: () => elements,
      add: (element: number) => majority("store", [element]).then(() => null),
      async read() {
        const all = [...new Set((await majority<number[]>("elements")).flat())];
        await majority("store", all);
        return all;
      },
    });
  },
  simulation: { quorum: (nodes) => Math.floor(nodes / 2) + 1 },
  clients: {
    set: (context) => ({
      add: (element) => request<void>(context, "add", element),
      read: () => request<number[]>(context, "read"),
    }),
  },
});

function tester(change: Partial<typeof quorumSet> = {}) {
  const system = { ...quorumSet, ...change } as SystemDefinition;
  const registry = { ...builtins, systems: [system] };
  const plan = (input: object) => resolve(input as PlanInput, registry);
  const play = (each: Plan, messages = false) => run(assemble(each, registry), { record() {}, messages });
  return { system, registry, plan, play, test: (input: object = {}) => play(plan(input), true) };
}

describe("a simulated system of a user's", () => {
  it.each(["partition", "kill", "pause", "power", "clock", "delay", "loss", "reset", "disk-slow"])(
    "is valid under %s, and a quorum recovers",
    async (fault) => {
      const { result, history } = await tester().test({ faults: [fault], seed: 1 });
      expect(result, result.summary).toMatchObject({ validity: "valid", vacuous: false });
      expect(history.nemesis.map(({ f }) => f)).toContain("heal-core");
    },
  );

  it("recovers with a majority that has the essential nodes, if it declares only quorum", async () => {
    const { test } = tester({ simulation: undefined, quorum: "majority" });
    for (const seed of [1, 2, 3]) {
      const { history } = await test({ faults: ["kill"], nodes: 5, essentialNodes: ["n4", "n5"], seed });
      const { core } = history.nemesis.findLast(({ f }) => f === "heal-core").value;
      expect(core).toEqual([expect.any(String), "n4", "n5"]);
    }
  });

  it("repeats, and shows its messages", async () => {
    const [first, second] = [await tester().test(), await tester().test()];
    expect(second.result.traceHash).toBe(first.result.traceHash);
    expect(first.messages.some(({ what, process }) => /^add \d+$/.test(what) && process !== undefined)).toBe(
      true,
    );
    expect(first.messages.some(({ what, asked }) => what.startsWith("ok") && asked !== undefined)).toBe(true);
  });

  it("keeps its defaults in a swarm, which draws its options", async () => {
    const { plan, play } = tester();
    const plans = [1, 2, 3, 4, 5, 6].map((seed) => plan({ swarm: true, seed }));
    expect(plans.map(({ nodes }) => nodes)).toEqual(plans.map(() => 3));
    expect(new Set(plans.map((each) => JSON.stringify(Object(each).mine))).size).toBe(2);
    for (const each of plans.slice(0, 3)) expect((await play(each)).result.validity).toBe("valid");
  });

  it("loses writes without a sync, and the shrunk run keeps the option that matters", async () => {
    const { plan, play, system, registry } = tester();
    const failing = plan({ faults: ["power"], target: "all", mine: { sync: false, label: "b" } });
    const faults = new Set<string>();
    let runs = 0;
    const shrunk = await shrink(failing, {
      system,
      workload: workloadOf(failing, registry),
      spent: () => runs / 150,
      run(each) {
        runs++;
        for (const fault of each.faults) faults.add(fault);
        return play(each);
      },
    });
    expect(Object(shrunk.plan).mine).toEqual({ sync: false, label: "a" });
    expect(shrunk.size.faults + shrunk.size.operations).toBeLessThanOrEqual(8);
    // The shrinker tries a kill in place of the power loss.
    expect([...faults]).toEqual(["power", "kill"]);
    expect(JSON.stringify(shrunk.plan)).toContain('"power"');
    expect((await play(shrunk.plan)).result.validity).toBe("invalid");
  });

  it("is invalid with the message of an exception, also of one after an await", async () => {
    const { result } = await tester({
      async node(runtime, context) {
        quorumSet.node?.(runtime, context);
        await wait(runtime, 2 * SECOND);
        throw new Error("out of cheese");
      },
    }).test({ faults: [] });
    expect(result).toMatchObject({ validity: "invalid", summary: expect.stringContaining("out of cheese") });
  });

  it("says why it never became ready", async () => {
    const refuse = () => {
      throw new DefiniteError("not primary");
    };
    const run = tester({ node: (runtime) => serve(runtime, { read: refuse }) }).test();
    await expect(run).rejects.toMatchObject({
      name: "UsageError",
      message: expect.stringMatching(/node n1 .* is not ready: not primary/),
    });
  });

  it("is invalid if its observer says so", async () => {
    const { result } = await tester({
      simulation: {
        attach(simulation) {
          simulation.onEvent(({ kind, node }) => {
            if (kind === "process-ended") simulation.violation("immortality", `${node} ended`);
          });
          return {};
        },
      },
    }).test({ faults: ["kill"] });
    expect(result.summary).toMatch(/immortality.*n\d ended/);
  });

  it("has triggered faults only if it declares events", async () => {
    const { plan, registry } = tester();
    expect(() => assemble(plan({ faults: ["leader-hunt"] }), registry)).toThrow("declare simulation.events");
  });
});
