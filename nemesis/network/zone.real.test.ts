/** On real processes, the programs' own requests show who is cut off with whom. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, runPlan } from "faultline";
import { afterAll, expect, it } from "vitest";

const store = mkdtempSync(join(tmpdir(), "faultline-zone-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const command = ["node", fileURLToPath(new URL("testdata/reach.cjs", import.meta.url))];

it("cuts a caller off together with its member, and the heal joins them again", async () => {
  const seen = {};
  const workload = defineWorkload({
    name: "reach",
    operations: ({ read }) => ({
      look: read({
        async run({ http }, { when }) {
          const { name, reaches } = await http.get("/");
          const numbers = (nodes) =>
            nodes
              .map((node) => node.name)
              .sort()
              .join("");
          // For each member that the caller reaches, the members that this member reaches.
          seen[`${when} ${name}`] = Object.fromEntries(
            reaches.map((each) => [each.name, numbers(each.reaches)]),
          );
        },
      }),
    }),
  });
  const system = defineSystem({
    name: "zones",
    services: {
      store: {
        replicas: 3,
        ports: [7000],
        program: ({ id }) => ({ command, env: { NAME: `${id}`, PORT: "7000" } }),
      },
      api: {
        replicas: 2,
        ports: [8080],
        // Both replicas get the same addresses, so only their sockets show that api-1 uses store-3.
        program: ({ id, services }) => ({
          command,
          env: { NAME: `api-${id}`, PORT: "8080", MEMBERS: services.store.urls.join(), USES: `${-id}` },
        }),
      },
    },
    workloads: [workload],
  });
  const looks = (at, when) => [0, 1].map((thread) => ({ at, thread, f: "look", value: { when } }));
  const script = [
    { at: 1, f: "start-partition", value: { shape: "api-1:isolate-zone" } },
    ...looks(4, "cut"),
    { at: 10, f: "heal-partition" },
    ...looks(13, "healed"),
  ];
  const { history } = await runPlan(
    { system, place: "processes", script, seed: 1, faults: ["partition"], timeout: 10 },
    { store },
  );
  const whole = { 1: "123", 2: "123", 3: "123" };
  expect(seen).toEqual({
    "cut api-1": { 3: "3" },
    "cut api-2": { 1: "12", 2: "12" },
    "healed api-1": whole,
    "healed api-2": whole,
  });
  const start = history.nemesis.find(({ f, type }) => f === "start-partition" && type === "ok");
  expect(start.value.sides).toEqual([
    ["store-3", "api-1"],
    ["store-1", "store-2", "api-2"],
  ]);
});
