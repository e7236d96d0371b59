/** A bug that has only a whole random run, on a counter that applies a repeated request twice. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { request, serve } from "../../../cluster/simulator/models/rpc.ts";
import { defineSystem } from "../../../systems/define.ts";
import { resolvePlan } from "../../../systems/plan.ts";
import { search } from "../../campaign/recheck/search.ts";
import { sweep } from "../../campaigns.ts";
import { projectOf } from "../../project/config.ts";
import { Gate } from "../../run/gate/gate.ts";
import { play } from "../../search/shrink/testing/shrinking.ts";
import { recheck } from "../recheck.ts";
import { FindingRecords, reproducersIn } from "../records.ts";
import { seenIn, sightingsOf } from "../sightings.ts";
import { Simulator } from "../simulator.ts";

function configOf(requestIds: boolean, remembers: boolean) {
  const tally = defineSystem({
    name: "tally",
    defaults: { nodes: 1, workload: "counter", faults: [], duration: 2, rate: 20 },
    node(runtime) {
      let total = 0;
      const seen = new Set<string>();
      serve(runtime, {
        async add(amount: number, id: string) {
          if (!(remembers && seen.has(id))) total += amount;
          seen.add(id);
        },
        read: async () => total,
      });
    },
    clients: {
      counter: (node) => ({
        requestIds,
        add: (amount, id) => request(node, "add", amount, id ?? ""),
        read: () => request(node, "read"),
      }),
    },
  });
  return { systems: [tally] };
}

it("does not pass a random run that has repeated requests, once the client takes no request ids", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-kept-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const given = { system: "tally" };
  await sweep(given, { store, config: configOf(true, false), seeds: 3, shrinkBudget: 0, onEvent() {} });
  const records = new FindingRecords(store);
  const found = records.read(records.ids()[0]);
  const isWhole = (plan: { script?: unknown }) => plan.script === undefined;
  const reproducers = reproducersIn(found).filter(({ plan }) => isWhole(plan));
  const record = { ...found, plans: found.plans.filter(isWhole), reproducers };
  const presenceWith = (requestIds: boolean, remembers: boolean) => {
    const project = projectOf(configOf(requestIds, remembers), "config");
    const session = { project, store, gate: new Gate(project), search, notify() {} };
    return recheck(record, { given, source: "record" }, session as never);
  };
  expect(await presenceWith(true, false)).toMatchObject({ state: "there" });
  expect(await presenceWith(true, true)).toMatchObject({ state: "gone" });
  expect(await presenceWith(false, false)).toMatchObject({
    state: "unknown",
    why: expect.stringContaining("takes a request id"),
  });
});

it("gives a finding no shrunk run that shows only another violation of its trial", async () => {
  const plan = resolvePlan({ nodes: 1, duration: 0.2, faults: [] });
  const run = await play(plan);
  const showing = (name: string) => {
    const verdicts = [{ checker: "watch", validity: "invalid", anomalies: [{ name, witness: [] }] }];
    return { ...run, plan, result: { ...run.result, validity: "invalid", verdicts } };
  };
  const [failing] = sightingsOf(seenIn(showing("missed event")), plan);
  const simulator = new Simulator({ project: projectOf({}, "config") }, 0);
  const shrinkTo = (name: string) =>
    simulator.shrink({ ...failing, stored: {}, shrunk: showing(name) }, () => false);
  expect(await shrinkTo("missed event")).toBeDefined();
  expect(await shrinkTo("duplicate event")).toBeUndefined();
});
