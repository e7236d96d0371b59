import { ok } from "node:assert";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { projectOf } from "../../../src/project/config.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";
import { defineSystem } from "../../../systems/define.ts";

const server = createServer((socket) => socket.on("error", () => {}).resume());
beforeAll(async () => void (await once(server.listen(0, "127.0.0.1"), "listening")));
afterAll(() => void server.close());

describe.each(["simulated", "processes", "attached"])("the setup of a system on the backend %s", (place) => {
  async function resultOf(setup: (attempt: number) => void) {
    let [attempts, id] = [0, 0];
    const system = defineSystem({
      name: "idle",
      program: () => ({
        command: place === "simulated" ? ["node", "-e", "setInterval(() => {}, 1e6)"] : ["sleep", "600"],
      }),
      bootTimeoutMs: 8_000,
      setup: async () => setup(++attempts),
      clients: { "unique-ids": () => ({ generate: () => ++id }) },
    });
    const endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
    const project = projectOf({ systems: [system], attached: { idle: { endpoints } } }, "test");
    const plan = { system: "idle", place, nodes: 1, faults: [], duration: 1, rate: 20, seed: 1 };
    return (await runInMemory(plan, project)).result;
  }

  it("is a violation if its assertion keeps failing", async () => {
    expect(await resultOf(() => ok(false, "no seed rows"))).toMatchObject({
      validity: "invalid",
      summary: expect.stringContaining("fails its setup: no seed rows"),
    });
  });

  it("may wait by an assertion", async () => {
    expect((await resultOf((attempt) => ok(attempt > 1, "not yet"))).validity).toBe("valid");
  });

  it("is a usage error if it fails otherwise in the end", async () => {
    const result = resultOf((attempt) => {
      ok(attempt > 1, "not yet");
      throw new Error("wrong password");
    });
    await expect(result).rejects.toThrow("fails its setup: wrong password");
  });
});
