/**
 * The law of `overlaps.simulated.test.ts` on real processes: a kill, a pause or a disk fault outlasts the heal of each other
 * one, and only a fault that ends processes changes the node's process. The kernel says which process the node is and
 * whether it runs, and a write of this test says whether the node's disk is faulty.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, it } from "vitest";
import { allPids, readProc } from "../../cluster/proc.ts";
import { disksOf } from "../../core/cluster/abilities.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import { Ownership } from "../../core/runner/faults/ownership.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { diskFaults } from "../../nemesis/disk/storage.ts";
import { kill, pause } from "../../nemesis/process/lifecycle.ts";
import { projectOf } from "../../src/project/config.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { defineSystem } from "../../systems/define.ts";

const MARK = `overlaps-${process.pid}`;
/** It answers whether a write and a sync fail. It is no file, so it can start on a faulty disk. */
const SERVER = `
const fs = require("node:fs");
setInterval(() => {}, 5);
require("node:http").createServer((request, response) => {
  try {
    fs.appendFileSync("log", "x".repeat(5000), { flush: true });
    response.end("0");
  } catch {
    response.end("1");
  }
}).listen(8000, process.argv[1]);`;

const system = defineSystem({
  name: "writer",
  program: ({ listen }) => ({
    command: ["node", "-e", SERVER, listen, MARK],
  }),
  ports: [8000],
  clients: { register: ({ http }) => ({ read: () => http.get("/").then(Number), write: async () => {} }) },
});
const project = projectOf({ systems: [system] }, "config");

function serverPid(): number | undefined {
  return allPids().find(
    (each) => /^\S*node\0.*-e\0/.test(readProc(each, "cmdline")) && readProc(each, "cmdline").includes(MARK),
  );
}

/** A process that is stopped or frozen never gets the processor, although its timer is due. */
async function processState(): Promise<string> {
  // A process that has been started by mistake needs a moment to appear.
  await sleep(100);
  const pid = serverPid();
  if (pid === undefined) return "dead";
  const switches = (): string => String(readProc(pid, "status").match(/ctxt_switches.*/g));
  const before = switches();
  await sleep(300);
  return switches() === before ? "paused" : "running";
}

it("keeps a kill, a pause and a disk fault in force until their own heals", async ({ skip }) => {
  const faults = [kill, pause, ...diskFaults];
  const plan = resolve({ system: "writer", place: "processes", nodes: 1, timeout: 30, faults: [] }, project);
  const { place } = assemble(plan, project);
  const missing = place.lacks?.("power") ?? place.lacks?.("disks");
  if (missing !== undefined) skip(missing);
  const stage = await place.boot(plan, { messages: false }, new Set(["disks", "power"]));
  const { cluster, runtime } = stage;
  const ownership = new Ownership(cluster, runtime);
  const failsToWrite = async (pair: string): Promise<boolean> => {
    const isReady = await Promise.race([
      cluster.ready(["n1"]).then(() => true),
      sleep(30_000, false, { ref: false }),
    ]);
    expect(isReady, `${pair}: ${cluster.logOf("n1").join("\n")}`).toBe(true);
    const connection = cluster.api("n1");
    const outcome = await connection.read((client) => client.read("r0"));
    connection.close();
    expect(outcome.type).toBe("ok");
    return outcome.value === 1;
  };
  const value = { target: "n1", probability: 1, latencyMs: 1 };

  const work = async (): Promise<void> => {
    for (const outer of [
      kill,
      pause,
      ...diskFaults.filter(({ name }) => ["disk-error", "disk-full"].includes(name)),
    ])
      for (const inner of faults) {
        const pair = `${inner.name} is healed under ${outer.name}`;
        const [first, second] = [inner, outer].map((fault) => fault.open(ownership.view(), runtime));
        const pid = serverPid();
        await first.invoke(`start-${inner.name}`, value);
        // The node meets the disk's error, and survives it.
        if (inner.effect === undefined) await failsToWrite(pair);
        const hit = strings(fields(await second.invoke(`start-${outer.name}`, value)).nodes).includes("n1");
        expect(hit, pair).toBe(
          inner.effect === undefined || outer.effect === undefined || (inner === pause && outer === pause),
        );
        await first.heal();
        if (outer.effect === undefined) expect(await failsToWrite(pair), pair).toBe(true);
        else if (hit) {
          const halted = outer === kill || inner.name === "lying-sync" ? "dead" : "paused";
          expect(await processState(), pair).toBe(halted);
        }
        await second.heal();
        expect(await failsToWrite(pair), pair).toBe(false);
        const isEnded = inner === kill || inner.name === "lying-sync" || (hit && outer === kill);
        expect(serverPid() !== pid, `${pair}: the node is another process`).toBe(isEnded);
      }

    // The recovery heals the disks of a quorum without their injectors.
    const pid = serverPid();
    await disksOf(cluster).inject("n1", { kind: "full" });
    expect(await failsToWrite("before the recovery")).toBe(true);
    expect(await cluster.can.recovery?.healCore()).toEqual({ core: ["n1"] });
    expect(await failsToWrite("after the recovery")).toBe(false);
    expect(serverPid()).toBe(pid);
  };
  try {
    expect(await stage.drive(cluster.ready(["n1"]).then(work), 600 * SECOND)).toBeUndefined();
  } finally {
    await stage.close(false);
  }
});
