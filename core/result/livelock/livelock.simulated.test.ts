/** A follower that has restarted installs one snapshot for ever, or else catches up with a long log. */
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { defineSystem } from "../../../systems/define.ts";
import { describeLivelock } from "./livelock.ts";

const command = ["node", fileURLToPath(new URL("testdata/store.mjs", import.meta.url))];
const script = [{ f: "write", on: "n1" }, { fault: "kill", target: "n2", as: "late" }, { heal: "late" }];

async function resultOf(LOOP: string) {
  const system = defineSystem({
    name: "pulling",
    ports: [8000, 7000],
    program: ({ name, listen, nodes, directory }) => ({
      command,
      env: { NAME: name, LISTEN: listen, PRIMARY: nodes[0]?.address ?? "", DIRECTORY: directory, LOOP },
    }),
    ready: async ({ http }) => void (await http.get("/ready")),
    clients: {
      register: ({ http }) => ({
        read: (key) => http.get(`/read/${key}`, { fail: [503] }),
        write: (key, value) => http.get(`/write/${key}/${value}`, { fail: [503] }),
      }),
    },
  });
  const plan = { system: "pulling", place: "simulated", nodes: 2, seed: 1, script };
  return (await runInMemory(plan, projectOf({ systems: [system] }, "test"))).result;
}

it("names the loop from log lines alone, and slows it down for the whole time that is allowed", async () => {
  const { validity, livelocks = [], verdicts, remarks } = await resultOf("1");
  expect(validity).toBe("invalid");
  expect(livelocks[0]).toMatchObject({ node: "n2", kind: "line", isSlowed: true });
  const [first] = livelocks.map(describeLivelock);
  expect(first).toContain('"installed the snapshot"');
  const { from = 0, until = 0, count } = livelocks[0] ?? {};
  const limits = verdicts.flatMap(({ anomalies }) => anomalies.map(({ facts }) => facts?.limitNs));
  expect(until - from).toBeGreaterThanOrEqual(Number(limits[0]));
  // At full speed, there would be over 20,000.
  expect(count).toBeLessThan(3_000);
  expect(remarks?.join()).toContain("between n1 and n2");
});

it("passes a node that catches up, and does not slow it down", async () => {
  const { validity, livelocks, remarks = [] } = await resultOf("");
  expect({ validity, livelocks }).toEqual({ validity: "valid", livelocks: undefined });
  expect(remarks.join()).not.toContain("only repeated");
});
