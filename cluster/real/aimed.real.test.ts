/** Aimed faults on real nodes: a user's system with a bug for each, and the events that etcd and the store report. */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { DefiniteError } from "../../core/client.ts";
import type { PlanInput, ScriptedCall } from "../../core/plan.ts";
import { failuresOf } from "../../core/result/failure.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { projectOf } from "../../src/project/config.ts";
import { readSystemFile } from "../../src/project/yaml-system.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { defineSystem, type SystemDefinition } from "../../systems/define.ts";
import { connect } from "../docker/daemon/engine.ts";
import { localImage } from "../docker/images/local.ts";
import { find } from "../docker/images/obtain.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-aimed-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** Waits for a node that restarts: a refused connection has carried nothing, and a read may be repeated. */
async function call<T>(node: ClientContext, path: string): Promise<T> {
  const signal = AbortSignal.timeout(node.timeoutMs);
  const response = await fetch(`http://${node.address}:8472/${path}`, { signal }).catch((error) => {
    if (signal.aborted || (path !== "read" && error.cause?.code !== "ECONNREFUSED")) throw error;
  });
  if (response === undefined) {
    await new Promise<void>((resolve) => node.runtime.timer(SECOND / 20, resolve));
    return call(node, path);
  }
  const answer = await response.json();
  if (answer === "full") throw new DefiniteError("full");
  return answer as T;
}

const ledger = defineSystem({
  name: "ledger",
  options: z.object({ bug: z.string().default("none"), quota: z.number().default(1e9) }),
  defaults: { nodes: 1, workload: "set", concurrency: 1, timeout: 60 },
  image: localImage().name,
  program: ({ listen, options, backend }) => ({
    files: { "ledger.cjs": fs.readFileSync(new URL("testdata/ledger.cjs", import.meta.url), "utf8") },
    command: [
      backend === "docker" ? "node" : process.execPath,
      "ledger.cjs",
      listen,
      options.bug,
      options.quota,
    ],
  }),
  ports: [8472],
  failoverMs: () => 100,
  logs: { fatal: /^Error: /, events: { "snapshot-begun": /^snapshot begun/ } },
  admin: {
    snapshot: (node) => call(node, "snapshot"),
    defragment: (node) => call(node, "defragment"),
    quota: {
      limit: async (node) => ({ quota: (await call<number>(node, "size")) + 1 }),
      clear: (node) => call(node, "clear"),
    },
  },
  leads: async () => true,
  clients: {
    set: (node) => ({ add: (element) => call(node, `add/${element}`), read: () => call(node, "read") }),
  },
});
const project = projectOf({ systems: [ledger as SystemDefinition] }, "config");

/** Each step waits for the one before it on its thread; `after` makes the nemesis wait for the client. */
const add = (at: number, value: number): ScriptedCall => ({ at, thread: 0, f: "add", value });
const nemesis = (at: number, f: string, value: ScriptedCall["value"] = null): ScriptedCall => ({
  at,
  f,
  value,
});
const after = (f: string) => ({ after: { event: "call-acknowledged", f } });

describe.concurrent("a system of a user's", () => {
  const always = { chance: 1, holdMs: 1, lagMs: 0 };
  /** `fault` is in force for three seconds of load, with a snapshot at their beginning. */
  async function aimed(fault: string, value: object, bug: string, place = "processes") {
    const script = [
      nemesis(0, `start-${fault}`, { ...value, ...after("add") }),
      add(0.1, 1),
      nemesis(0.2, "start-snapshot", {}),
      ...[2, 3, 4, 5, 6].map((element) => add(element / 2, element)),
      nemesis(3.5, `heal-${fault}`),
      nemesis(3.5, "heal-all"),
      ...[4, 6].map((at) => ({ at, thread: 0, f: "read", value: null })),
    ];
    const plan = { system: "ledger", place, seed: 3, faults: [fault, "snapshot"], script, ledger: { bug } };
    const { result } = await runInMemory(plan as PlanInput, project);
    return { validity: result.validity, bit: (result.faults[0]?.hits ?? 0) > 0 };
  }

  it.each([
    ["ack-hunt", "acknowledges-early", { whom: "called", holdMs: 1 }],
    // This round draws a kill, halfway through the call.
    ["call-hunt", "writes-in-place", { whom: "called", holdMs: 1, round: 4 }],
    // These rounds draw a kill at the line that announces the snapshot.
    ["event-hunt", "snapshot-in-place", { ...always, round: 1 }],
    ["io-hunt", "snapshot-in-place", { ...always, round: 0 }],
    ["defragment-hunt", "defragment-races", always],
    ["quota", "full-acknowledges", { target: "all", room: 0 }],
  ])("%s finds %s, and nothing without it", async (fault, bug, value) => {
    const [planted, clean] = await Promise.all([aimed(fault, value, bug), aimed(fault, value, "none")]);
    expect(planted).toEqual({ validity: "invalid", bit: true });
    expect(clean).toEqual({ validity: "valid", bit: true });
  });

  it("is heard in a container too", async () => {
    const image = localImage();
    if ((await find(await connect(), image.name)) === undefined) await image.make(await connect());
    expect(await aimed("defragment-hunt", always, "defragment-races", "docker")).toMatchObject({
      validity: "invalid",
    });
  });

  it("is not waited for if it crashes at every start", async () => {
    const plan = { system: "ledger", place: "processes", faults: ["kill"], duration: 2, faultInterval: 1 };
    const { result, history } = await runInMemory(
      { ...plan, ledger: { bug: "cannot-restart" } } as PlanInput,
      project,
    );
    expect(failuresOf(result)[0]).toEqual({ checker: "crash", anomaly: "Error: set # is in the way" });
    const healed = history.nemesis.find(({ f, type }) => f === "heal-all" && type === "ok");
    expect(healed?.value).toMatchObject({ abandonedAfter: expect.any(Number), bound: 120 * SECOND });
  });

  it("declares its events in YAML, and is refused a fault that waits for others", async () => {
    const file = join(home, "system.yaml");
    fs.writeFileSync(
      file,
      'name: y\nprogram: { command: [sleep, "9"] }\nlogs: { events: { saved: "DB saved" } }\nclients: { set: [cat] }\n',
    );
    const own = projectOf({ systems: [readSystemFile(file)] }, "config");
    expect(own.systems.find(({ name }) => name === "y")?.logs?.events).toEqual({ saved: /DB saved/ });
    const plan = { system: "y", place: "processes", workload: "set", faults: ["leader-hunt"] };
    await expect(async () => runInMemory(plan, own)).rejects.toThrow(
      "fault leader-hunt waits for become-leader, which system y does not report",
    );
  });
});

it.concurrent.each([
  ["etcd", { etcd: { snapshotCount: 10, electionMs: 500, heartbeatMs: 50 } }],
  ["raftkv", { raftkv: { snapshotEvery: 10 } }],
])(
  "%s reports its elections and snapshots, and survives faults at those moments",
  async (system, options) => {
    const always = { chance: 1, holdMs: 100, lagMs: 0 };
    const writes = Array.from({ length: 40 }, (_, i) => ({
      at: i / 10,
      thread: i % 3,
      f: "write",
      key: "r0",
      value: i,
    }));
    const script = [
      nemesis(0, "start-leader-hunt", always),
      nemesis(0, "start-pause", { target: "leaders" }),
      nemesis(0, "start-kill", { target: "one", after: { event: "become-leader" } }),
      ...["heal-kill", "heal-pause", "heal-leader-hunt", "heal-all"].map((f) => nemesis(0, f)),
      ...writes,
    ];
    const faults = ["leader-hunt", "pause", "kill"];
    const plan = {
      system,
      place: "processes",
      nodes: 3,
      concurrency: 3,
      timeout: 2,
      faults,
      script,
      ...options,
    };
    const { result } = await runInMemory(plan, project);
    expect(result.validity, result.summary).not.toBe("invalid");
    expect(result.faults[0]?.hits).toBeGreaterThan(0);
    expect(Object.keys(result.reached)).toEqual(
      expect.arrayContaining([
        "become-candidate",
        "vote-granted",
        "become-leader",
        "snapshot-begun",
        "snapshot-saved",
      ]),
    );
  },
);
