/** When the network of a run serves the next run too. */
import { expect, it } from "vitest";
import { parsePlan } from "../../../systems/plan.ts";
import { allowLeftovers, removeLeftovers } from "../../real/host/leftovers.ts";
import { tracesOf } from "../../real/testdata/traces.ts";
import { base, places } from "../../real/testing/places.ts";
import { Collected, connect, launch } from "../daemon/engine.ts";
import { nameOf } from "../daemon/labels.ts";

const place = places.find(({ name }) => name === "docker");

it.skipIf(place === undefined)(
  "a network is kept unless a fault or a changed file is left in it, and nothing is left in the end",
  async () => {
    // The mark of a network comes when it opens, and the mark of a run when that ends.
    const marks: string[] = [];
    allowLeftovers((mark) => marks.push(mark));
    const plan = parsePlan({ ...base, place: "docker", nodes: 1 });
    async function run(heals: boolean): Promise<void> {
      const stage = await place.boot(plan, { messages: false });
      try {
        const fault = await stage.cluster.can.clients.stall("n1");
        if (heals) await fault.heal();
      } finally {
        await stage.close(false);
      }
    }
    await run(true);
    await run(true);
    expect(marks).toHaveLength(1 + 2);

    const docker = await connect();
    const anchor = docker.getContainer(`${nameOf(marks[0])}.anchor11`);
    const { exit } = await launch(
      docker,
      anchor,
      ["sh", "-c", "echo 127.0.0.1 db >> /etc/hosts"],
      new Collected(),
    );
    expect(await exit).toBe(0);
    await run(false);
    await run(true);
    expect(marks).toHaveLength(3 + 4);
    await removeLeftovers();
    expect(marks.flatMap(tracesOf)).toEqual([]);
  },
);
