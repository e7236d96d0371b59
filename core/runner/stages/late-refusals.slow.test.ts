/** A store that refuses writes from some moment of a short load on, and still serves its reads. */
import { expect, it } from "vitest";
import { request, serve } from "../../../cluster/simulator/models/rpc.ts";
import { projectOf } from "../../../src/project/config.ts";
import { builtins } from "../../../src/registry.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { DefiniteError } from "../../client.ts";

const set = builtins.workloads.find(({ name, client }) => name === "set" && client === "set");
const unprobed = { ...set, name: "unprobed", create: (run) => ({ ...set.create(run), probes: undefined }) };

async function resultOf(workload: string, error: string, untilSecond: number) {
  const system = {
    name: "bag",
    summary: "fills up",
    node(runtime) {
      const elements: number[] = [];
      const began = runtime.clock.monotonic();
      const isFull = () => elements.length >= 10 && runtime.clock.monotonic() - began < untilSecond * 1e9;
      serve(runtime, { add: (element) => !isFull() && elements.push(element) > 0, read: () => elements });
    },
    clients: {
      set: (node) => ({
        read: () => request(node, "read"),
        async add(element) {
          if (!(await request(node, "add", element))) throw new DefiniteError(error);
        },
      }),
    },
  };
  const plan = { system: "bag", workload, nodes: 1, faults: [], rate: 10, duration: 3, seed: 1 };
  return (await runInMemory(plan, projectOf({ systems: [system], workloads: [unprobed] }, "test"))).result;
}

it.each(["set", "unprobed"])(
  "finds a store that stays full under the workload %s, and names the error",
  async (workload) => {
    const { validity, summary } = await resultOf(workload, "no space left", Infinity);
    expect([validity, summary]).toEqual(["invalid", expect.stringContaining("no space left")]);
  },
);

it.each(["set", "unprobed"])(
  "passes a store that makes room in time under the workload %s",
  async (workload) => {
    expect(await resultOf(workload, "no space left", 20)).toMatchObject({ validity: "valid" });
  },
);

it("lets a store be sold out, unless the workload's write is unconditional", async () => {
  expect(await resultOf("unprobed", "sold out", Infinity)).toMatchObject({
    validity: "valid",
  });
  expect(await resultOf("set", "sold out", Infinity)).toMatchObject({
    validity: "invalid",
  });
});
