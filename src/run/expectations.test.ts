/** A correct system is never convicted for a write that the author of a script has not ordered. */
import { expect, it } from "vitest";
import { parse } from "yaml";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../core/client.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { ClientContext } from "../../core/system.ts";
import { defineSystem } from "../../systems/define.ts";
import { builtins } from "../registry.ts";
import { runInMemory } from "./stored-run.ts";

/** Any node serves reads, and only the last takes writes. */
async function call<Result>(context: ClientContext, method: string, ...args: number[]): Promise<Result> {
  if (method !== "all" && context.node !== "n3") throw new DefiniteError("not the leader");
  return request({ ...context, address: "n3" }, method, ...args);
}

const list = defineSystem({
  name: "list",
  node(runtime) {
    const items: number[] = [];
    serve(runtime, {
      push: (item: number) => void items.push(item),
      shift: () => items.shift() ?? null,
      all: () => [...items],
    });
  },
  ready: async () => {},
  clients: {
    set: (context) => ({ add: (item) => call(context, "push", item), read: () => call(context, "all") }),
    counter: (context) => ({
      add: (delta) => call(context, "push", delta),
      read: async () => (await call<number[]>(context, "all")).reduce((a, b) => a + b, 0),
    }),
    queue: (context) => ({
      enqueue: (item) => call(context, "push", item),
      dequeue: () => call(context, "shift"),
    }),
  },
});

async function verdictOn(steps: string, more: PlanInput): Promise<string> {
  const plan = { nodes: 3, seed: 1, script: parse(`[${steps}]`), ...more };
  const { result } = await runInMemory(plan, { ...builtins, systems: [...builtins.systems, list] });
  const verdict = result.verdicts.find(({ checker }) => checker === "expectations");
  return `${verdict?.validity}: ${verdict?.reason}`;
}

it.each([
  ["counter", "{ f: add, value: 5 }, { f: read, expect: 5 }", /^valid/],
  ["counter", "{ f: add, value: 5 }, { f: read, expect: 6 }", /^invalid/],
  ["set", "{ f: add, value: 5 }, { f: read, expect: [5] }", /^valid/],
  ["queue", "{ f: enqueue, value: 5 }, { f: dequeue, expect: 5 }", /^valid/],
  ["counter", "{ until: writable }, { f: read, expect: 0 }", /^unknown.*also called add/],
  ["counter", "{ load: true }, { wait: 1 }, { load: false }, { f: read, expect: 0 }", /^unknown/],
])("on a %s, %s is %s", async (workload, steps, verdict) => {
  expect(await verdictOn(steps, { system: "list", workload })).toMatch(verdict);
});

it.each([
  ["its timeout", "{ wait: 0.8 }", /^unknown.*script.2 had not succeeded/],
  ["a later write", "{ f: write, value: 1 }", /^unknown.*script.2 and script.3 ran at the same time/],
])("a paused node may apply a write after %s", async (_, step, verdict) => {
  const held =
    "{ f: write, value: 1 }, { fault: pause, target: follower, as: a }, { f: write, value: 2, on: a }";
  const steps = `${held}, ${step}, { heal: a }, { wait: 3 }, { f: read, expect: 1 }`;
  expect(await verdictOn(steps, { system: "raftkv", timeout: 0.5 })).toMatch(verdict);
});

it("lets a scan see a pending write of any key", async () => {
  const steps = `{ f: write, key: k0, value: 1 }, { fault: partition, target: leader, as: old },
    { f: write, key: k0, value: 2, on: old }, { until: new-leader },
    { f: scan, on: leader, expect: { sequential/k0/2: "2" } }`;
  expect(await verdictOn(steps, { workload: "sequential" })).toMatch(/^unknown/);
  const settled = `{ f: write, key: k0, value: 1 }, { f: scan, expect: { sequential/k0/1: "2" } }`;
  expect(await verdictOn(settled, { workload: "sequential" })).toMatch(/^invalid/);
});
