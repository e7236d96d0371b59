/** One program in regions, on each backend. Only lower bounds are asserted: a slow machine adds time, and takes none away. */
import fs from "node:fs";
import { expect, it } from "vitest";
import type { Stage } from "../../../core/place.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import { regionPartition } from "../../../nemesis/network/region.ts";
import { projectOf } from "../../../src/project/config.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { resolve } from "../../../src/run/resolve.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { completed } from "../../../workloads/client-workload.ts";
import type { RegisterClient } from "../../../workloads/clients.ts";
import type { SystemConnection } from "../../../workloads/connection.ts";
import { lacksDocker } from "../../docker/abilities.ts";
import { connect } from "../../docker/daemon/engine.ts";
import { localImage } from "../../docker/images/local.ts";
import { find } from "../../docker/images/obtain.ts";
import { lacks } from "../../processes/backend.ts";
import majority from "../../simulator/node/testdata/register/system.ts";

const server = fs.readFileSync(
  new URL("../../simulator/node/testdata/register/server.mjs", import.meta.url),
  "utf8",
);
const system: SystemDefinition = {
  ...majority,
  image: localImage().name,
  program: ({ listen, nodes, backend }) => ({
    files: { "server.mjs": server },
    command: [
      backend === "processes" ? process.execPath : "node",
      "server.mjs",
      listen,
      ...nodes.map(({ address }) => address),
    ],
  }),
};

/** A write takes one round trip to its node, and two from there to a majority. */
const [CLIENT, PEER, DELAY] = [80, 150, 100];
const regions = {
  nodes: ["us", "eu"],
  clients: ["ap"],
  roundTripMs: { us: { eu: PEER }, ap: { us: CLIENT, eu: CLIENT } },
};
const project = projectOf({ systems: [system] }, "config");

/** Milliseconds of a write: at first, under a delay, and after a partition of its region and the recovery. */
async function measure({ cluster, runtime }: Stage<unknown>) {
  const write = async () => {
    const from = runtime.clock.monotonic();
    const client = cluster.api("n1") as SystemConnection<RegisterClient>;
    const { type } = await client.write((register) => completed(register.write("r0", 1)));
    return { type, ms: (runtime.clock.monotonic() - from) / MILLISECOND };
  };
  const served = async (): Promise<number> => {
    const { type, ms } = await write();
    return type === "ok" ? ms : served();
  };
  await cluster.ready(cluster.nodes);
  const first = await served();
  const slow = await cluster.can.links?.inject([["n1", "n2"]], { delay: DELAY * MILLISECOND });
  const delayed = await served();
  await slow?.heal();
  const partition = regionPartition.open(cluster, runtime);
  await partition.invoke("start-region-partition", { target: "us" });
  // The node itself would refuse after a second without its peer, if the client could reach it.
  const cutOff = await Promise.race([write(), wait(runtime, 2 * SECOND).then(() => "no response")]);
  await cluster.can.recovery?.healCore();
  await cluster.can.recovery?.releaseCore();
  await partition.heal();
  await served();
  return { first, delayed, cutOff, healed: await served(), effects: partition.hits() };
}

it.for([
  ["simulated", undefined],
  ["processes", lacks("packets")],
  ["docker", lacksDocker()],
] as const)(
  "%s delays nodes and clients, under faults and after them",
  async ([place, missing], { skip }) => {
    if (missing !== undefined) skip(missing);
    if (place === "docker") {
      const [docker, local] = [await connect(), localImage()];
      if ((await find(docker, local.name)) === undefined) await local.make(docker);
    }
    const plan = resolve({ place, nodes: 2, timeout: 20, regions, faults: ["region-partition"] }, project);
    const stage = await assemble(plan, project).place.boot(plan, { messages: false }, new Set(["packets"]));
    try {
      const work = measure(stage);
      expect(
        await stage.drive(
          work.then(() => {}),
          300 * SECOND,
        ),
      ).toBeUndefined();
      const { first, delayed, cutOff, healed, effects } = await work;
      const least = CLIENT + 2 * PEER;
      expect(first).toBeGreaterThanOrEqual(least);
      expect(delayed).toBeGreaterThanOrEqual(least + 2 * DELAY);
      expect(healed).toBeGreaterThanOrEqual(least);
      expect(cutOff).toBe("no response");
      expect(effects).toBeGreaterThan(0);
    } finally {
      await stage.close(false);
    }
  },
);
