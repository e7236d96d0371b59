/** The metric `outage` on each backend, against the outage that a server has measured with its own clock. */

import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { json } from "node:stream/consumers";
import { beforeAll, describe, expect, it } from "vitest";
import { connect as daemon } from "../../../cluster/docker/daemon/engine.ts";
import { localImage } from "../../../cluster/docker/images/local.ts";
import { find } from "../../../cluster/docker/images/obtain.ts";
import { places } from "../../../cluster/real/testing/places.ts";
import { DefiniteError } from "../../../core/client.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { defineSystem } from "../../../systems/define.ts";
import { MeasuredRun } from "../../metrics/measured-run.ts";
import { projectOf } from "../../project/config.ts";
import { runInMemory } from "../../run/stored-run.ts";

const PORT = 8473;
const TAKEOVER_MS = 2_000;

const standby = defineSystem({
  name: "standby",
  defaults: { nodes: 2, concurrency: 2, workload: "unique-ids" },
  image: localImage().name,
  ports: [PORT],
  program: ({ id, listen, nodes: [leader], backend }) => ({
    files: { "standby.cjs": readFileSync(new URL("testdata/standby.cjs", import.meta.url), "utf8") },
    command: [
      backend === "docker" ? "node" : process.execPath,
      "standby.cjs",
      listen,
      ...(id === 1 ? [] : [leader.address, String(TAKEOVER_MS)]),
    ],
  }),
  clients: {
    "unique-ids": ({ address }) => ({
      async generate() {
        const answer = await json(connect({ host: address, port: PORT }));
        if (answer === null) throw new DefiniteError("no leader");
        return JSON.stringify(answer);
      },
    }),
  },
});

/** Thread 1 asks the standby 40 times a second. */
const requests = Array.from({ length: 200 }, (_, i) => ({
  at: 1 + i / 40,
  thread: 1,
  f: "generate",
  value: null,
}));

async function measure(plan: PlanInput): Promise<MeasuredRun> {
  return new MeasuredRun(await runInMemory({ seed: 1, ...plan }, projectOf({ systems: [standby] })));
}

function outageIn(measured: MeasuredRun): number {
  const { figures, missing } = measured.figures(["outage"]);
  expect(missing).toEqual({});
  return figures.outage.value;
}

describe.each(["simulated", ...places.map(({ name }) => name)])("on %s", (place) => {
  beforeAll(async () => {
    if (place === "docker" && (await find(await daemon(), localImage().name)) === undefined)
      await localImage().make(await daemon());
  });

  it.each([
    ["kill", { target: "n1" }],
    ["pause", { target: "n1" }],
  ])("the outage of a %s is that which the server saw", async (fault, value) => {
    const script = [...requests, { at: 2, f: `start-${fault}`, value }].sort((a, b) => a.at - b.at);
    const measured = await measure({ system: "standby", place, faults: [fault], script, probeInterval: 0.1 });
    const served = measured.operations.filter(({ type }) => type === "ok");
    const [least, most] = JSON.parse(served.at(-1).output).outage;
    const tolerance = 0.2;
    expect(outageIn(measured)).toBeGreaterThan(least - tolerance);
    expect(outageIn(measured)).toBeLessThan(most + tolerance);
    // The leader answered no request that was sent after the fault is said to have taken effect.
    expect(served.findLast(({ output }) => output === "{}").invokeTime).toBeLessThan(measured.faults[0].from);
  });
});

it("counts etcd's outage from the death of its leader", async () => {
  const adds = Array.from({ length: 250 }, (_, i) => ({ at: i / 40, thread: i % 3, f: "add", value: i }));
  const script = [...adds, { at: 1, f: "start-kill", value: { target: "leaders" } }].sort(
    (a, b) => a.at - b.at,
  );
  const plan = {
    system: "etcd",
    place: "processes",
    workload: "set",
    nodes: 3,
    concurrency: 3,
    timeout: 0.5,
    probeInterval: 0.1,
  };
  const measured = await measure({ ...plan, faults: ["kill"], script });
  // No member stands for election before its timeout of a second is nearly over.
  expect(outageIn(measured)).toBeGreaterThan(0.5);
});

it.each([
  ["kill", "leader"],
  ["pause", "leader"],
  ["partition", "isolate-leader"],
])(
  "in containers, the outage under a %s of the leader is that which the nodes logged",
  async (fault, target) => {
    const faultSchedule = [{ at: 1, fault, target, duration: 5 }];
    const load = { workload: "register", nodes: 3, rate: 10, duration: 7, probeInterval: 0.1 };
    const measured = await measure({ ...load, system: "raftkv", place: "docker", faultSchedule });
    const [{ from }] = measured.faults;
    const commit = measured.run.trace.find(
      ({ detail, time }) => detail.event === "first-commit-of-term" && time > from,
    );
    expect(Math.abs(outageIn(measured) - (commit.time - from) / SECOND)).toBeLessThan(0.2);
  },
);

const withoutDisks = places.find(({ name }) => name === "processes")?.lacks?.("disks");
if (withoutDisks !== undefined) console.warn(`SKIPPED: a slow disk on processes, because ${withoutDisks}`);

it.each(withoutDisks ? ["simulated"] : ["simulated", "processes"])(
  "on %s, a write to a slow disk waits once, for its fsync",
  async (place) => {
    const faultSchedule = [{ at: 0, fault: "disk-slow", target: "all", value: { latencyMs: 200 } }];
    const load = {
      workload: "set",
      workloadOptions: { reads: 0 },
      nodes: 1,
      concurrency: 1,
      rate: 2,
      duration: 4,
    };
    const measured = await measure({ ...load, system: "raftkv", place, faultSchedule });
    const { value } = measured.figures(["latency"]).figures.latency;
    expect(value).toBeGreaterThan(200);
    expect(value).toBeLessThan(350);
  },
);
