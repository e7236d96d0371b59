import { expect, it } from "vitest";
import { z } from "zod";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { MICROSECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { draws } from "../../core/testing/thorough.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { defineSystem } from "../../systems/define.ts";

/** A set in a log. Every tenth element is a checkpoint, in which the faulty form empties the log for 10 µs. */
const log = defineSystem({
  name: "log",
  options: z.object({ bug: z.boolean().default(false) }),
  defaults: { workload: "set", nodes: 1, concurrency: 1, duration: 6, rate: 10, faultInterval: 1 },
  node(runtime, { options }) {
    const { disk } = runtime;
    const [file, checkpoint] = [disk.open("log"), disk.open("checkpoint")];
    const text = Buffer.from(disk.read("log")).toString();
    const elements = [...text.matchAll(/<(\d+)>/g)].map(([, element]) => Number(element));
    const append = (all) => file.append(Buffer.from(all.map((element) => `<${element}>`).join("")));
    const named = new Promise((done) => disk.syncDirectory("", done));
    serve(runtime, {
      async add(element) {
        await named;
        if (element % 10 === 9) {
          checkpoint.append(Buffer.from("."));
          await new Promise((done) => checkpoint.sync(done));
          if (options.bug) {
            file.truncate(0);
            await wait(runtime, 10 * MICROSECOND);
            append(elements);
          }
        }
        append([element]);
        await new Promise((done) => file.sync(done));
        elements.push(element);
      },
      read: () => elements,
    });
  },
  clients: {
    set: (node) => ({ add: (element) => request(node, "add", element), read: () => request(node, "read") }),
  },
});
const project = projectOf({ systems: [log] }, "test");

async function invalid(fault, bug, runs) {
  const seeds = [];
  for (let seed = 0; seed < runs; seed++) {
    const { result } = await runInMemory({ system: "log", faults: [fault], seed, log: { bug } }, project);
    if (result.validity === "invalid") seeds.push(seed);
  }
  return seeds.length;
}

it("io-hunt hits the microseconds after a rare fsync, which timed kills miss", async () => {
  expect(await invalid("io-hunt", true, 25)).toBeGreaterThan(0);
  expect(await invalid("kill", true, draws(25))).toBe(0);
  expect(await invalid("io-hunt", false, draws(25))).toBe(0);
});

it.each([
  [{}, true],
  [{ faults: ["power", "ack-hunt"] }, true],
  [{ faults: ["kill", "ack-hunt"] }, false],
  [{ allFaultsExcept: ["power"] }, false],
])("with the swarm %j, whether a triggered kill may cut the power is %s", async (swarm, cutsPower) => {
  const unsynced = defineSystem({
    name: "unsynced",
    swarm,
    defaults: { workload: "set", nodes: 1, concurrency: 1, duration: 6, rate: 10, faultInterval: 1 },
    node(runtime) {
      const file = runtime.disk.open("log");
      const text = Buffer.from(runtime.disk.read("log")).toString();
      const elements = [...text.matchAll(/<(\d+)>/g)].map(([, element]) => Number(element));
      serve(runtime, {
        add(element) {
          file.append(Buffer.from(`<${element}>`));
          elements.push(element);
        },
        read: () => elements,
      });
    },
    clients: log.clients,
  });
  const own = projectOf({ systems: [unsynced] }, "test");
  const validities = [];
  for (let seed = 0; seed < 4; seed++)
    validities.push(
      (await runInMemory({ system: "unsynced", faults: ["ack-hunt"], seed }, own)).result.validity,
    );
  expect(validities.includes("invalid")).toBe(cutsPower);
});
