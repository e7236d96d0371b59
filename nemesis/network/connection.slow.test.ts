/** Faults of connections against a front end (n1) that passes additions on to a counter (n2), with planted mistakes. */
import { expect, it } from "vitest";
import { z } from "zod";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../core/client.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import { type Run, run } from "../../core/runner/run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { builtins } from "../../src/registry.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";
import { drawEnds } from "./ends.ts";

const tally = defineSystem({
  name: "tally",
  options: z.object({
    mistake: z.enum(["none", "retries", "ignores-errors", "gives-up"]).default("none"),
  }),
  node(runtime, { options: { mistake } }) {
    const amounts: number[] = [];
    if (runtime.node === "n2")
      return serve(runtime, {
        add: (amount: number) => amounts.push(amount),
        read: () => amounts.reduce((a, b) => a + b, 0),
      });
    const counter = { runtime, address: "n2", timeout: 300 * MILLISECOND };
    let refusedSince: number | undefined;
    let hasGivenUp = false;
    const add = async (amount: number): Promise<void> => {
      if (hasGivenUp) return;
      try {
        await request(counter, "add", amount);
        refusedSince = undefined;
      } catch (error) {
        const now = runtime.clock.monotonic();
        if (error instanceof DefiniteError) refusedSince ??= now;
        hasGivenUp = mistake === "gives-up" && now - (refusedSince ?? now) > 6 * SECOND;
        if (mistake === "retries") await request(counter, "add", amount);
        else if (mistake !== "ignores-errors") throw error;
      }
    };
    return serve(runtime, { add, read: () => request(counter, "read") });
  },
  clients: {
    counter: (context) => ({
      add: (amount) => request({ ...context, address: "n1" }, "add", amount),
      read: () => request<number>({ ...context, address: "n1" }, "read"),
    }),
  },
});

const registry = { ...builtins, systems: [tally as SystemDefinition] };

function play(given: PlanInput, mistake = "none"): Promise<Run> {
  const base = { system: "tally", workload: "counter", nodes: 2, duration: 15, rate: 10, faultInterval: 1 };
  const plan = resolve({ ...base, seed: 1, tally: { mistake }, ...given } as PlanInput, registry);
  return run(assemble(plan, registry), { record() {}, messages: false });
}

it.each([
  ["lost-request", "ignores-errors"],
  ["lost-reply", "retries"],
  ["late-reply", "retries"],
  ["slowdown", "retries"],
  ["outage", "gives-up"],
])("%s finds a front end that %s, and passes a correct one", async (fault, mistake) => {
  const validities = async (planted: string): Promise<string[]> => {
    const found: string[] = [];
    for (let seed = 1; seed <= 4; seed++)
      found.push((await play({ faults: [fault], target: "n2", seed }, planted)).result.validity);
    return found;
  };
  expect(await validities(mistake)).toContain("invalid");
  expect(new Set(await validities("none"))).toEqual(new Set(["valid"]));
});

/** Adds 1, 10 and 100 under a fault, then reads. */
async function scripted(fault: string, value: Json) {
  const script = [
    { at: 0.5, thread: 0, f: "read", value: null },
    { at: 1, f: `start-${fault}`, value },
    ...[1, 10, 100].map((amount, i) => ({ at: 2 + i, thread: 0, f: "add", value: amount })),
    { at: 6, f: `heal-${fault}`, value: null },
    { at: 7, thread: 0, f: "read", value: null },
  ];
  const { history } = await play({ faults: [fault], script });
  const done = history.events.filter(({ type }) => type !== "invoke");
  return {
    adds: done.filter(({ f }) => f === "add").map(({ type }) => type),
    sum: done.findLast(({ f }) => f === "read")?.value,
    evidence: fields(done.find(({ f }) => f === `heal-${fault}`)?.value ?? null),
  };
}

it.each<[string, Json, string[], number, object]>([
  ["lost-request", { target: "n2", nth: 2 }, ["ok", "info", "ok"], 101, { resets: 1 }],
  ["lost-reply", { target: "n2", nth: [1, 3] }, ["info", "ok", "info"], 111, { resets: 2 }],
  ["lost-request", { target: "n1", from: "clients", nth: 3 }, ["ok", "ok", "info"], 11, { resets: 1 }],
  ["lost-request", { target: "n1", from: "n2" }, ["ok", "ok", "ok"], 111, { hits: 0 }],
  ["late-reply", { target: "n2", nth: 2, delayMs: 400 }, ["ok", "info", "ok"], 111, { delayed: 1 }],
  ["late-reply", { target: "n2", nth: 2, delayMs: 200 }, ["ok", "ok", "ok"], 111, { delayed: 1 }],
  ["slowdown", { target: "n2", delayMs: 400 }, ["info", "info", "info"], 111, { delayed: 3 }],
  ["outage", { target: "n1" }, ["fail", "fail", "fail"], 0, { refused: 3 }],
])("%s %j hits exactly what a script names", async (fault, value, adds, sum, evidence) => {
  expect(await scripted(fault, value)).toMatchObject({ adds, sum, evidence });
});

it("reset leaves alone the connections that its target has no part in", async () => {
  const errors = async (target: string): Promise<number> => {
    const network = { latencyMs: 20 };
    const { history } = await play({ faults: ["reset"], nodes: 3, rate: 40, network, target });
    return history.client.filter(({ type }) => type !== "ok").length;
  };
  expect(await errors("n3")).toBe(0);
  expect(await errors("n2")).toBeGreaterThan(0);
});

it("mostly hits a service's connections to its dependencies, unless the plan names a target", () => {
  const services = [
    { name: "api", nodes: ["api-1", "api-2"], dependsOn: ["db"] },
    { name: "db", nodes: ["db-1"], dependsOn: [] },
  ];
  const drawn = (side: "server" | "either", given = {}): string[] => {
    const random = seededRandom(1);
    const options = { nodes: ["api-1", "api-2", "db-1"], services, interval: 2, span: 1, random, ...given };
    const all = Array.from({ length: 100 }, () => drawEnds(random, options, side));
    return all.map(({ from = "", target }) => `${from}>${target}`);
  };
  expect(new Set(drawn("either"))).toEqual(new Set(["api>db", "clients>all", ">all"]));
  expect(drawn("either").filter((ends) => ends === "api>db").length).toBeGreaterThan(60);
  expect(new Set(drawn("server"))).toEqual(new Set([">db"]));
  expect(new Set(drawn("either", { target: "api" }))).toEqual(new Set([">api:one", ">api:all"]));
});

it("a rolling restart takes down the replicas of one service, one at a time", async () => {
  const node = (): void => {};
  const clients = { counter: () => ({ add() {}, read: () => 0 }) };
  const system = defineSystem({
    name: "shop",
    services: { api: { replicas: 3, node }, db: { node } },
    clients,
  });
  const shop = { ...builtins, systems: [system as SystemDefinition] };
  const plan = resolve(
    { system: "shop", faults: ["rolling-restart"], faultInterval: 1, rate: 1, seed: 1 },
    shop,
  );
  const { trace } = await run(assemble(plan, shop), { record() {}, messages: false });
  const span = trace.slice(
    trace.findIndex(({ kind }) => kind === "process-ended"),
    trace.findIndex(({ kind }) => kind === "fault-heal"),
  );
  const steps = span.filter(({ kind }) => kind.startsWith("process-"));
  const order = steps.filter(({ kind }) => kind === "process-ended").map(({ node }) => node);
  expect(order.toSorted()).toEqual(["api-1", "api-2", "api-3"]);
  expect(steps.map(({ node }) => node)).toEqual(order.flatMap((node) => [node, node]));
});
