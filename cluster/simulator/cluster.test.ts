import { expect, it } from "vitest";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { defineSystem } from "../../systems/define.ts";
import { simulatedBackend } from "./backend.ts";

it("does not ask a paused node whether it leads, since waiting for the answer would prolong the pause", async () => {
  const elements: number[] = [];
  const askedDuringPause = new Set<string>();
  const system = defineSystem({
    name: "own",
    node() {},
    async leads({ node }) {
      if (elements.length === 1) askedDuringPause.add(node);
      return node === "n1";
    },
    clients: { set: () => ({ add: (element: number) => void elements.push(element), read: () => elements }) },
  });
  const script = [
    { fault: "pause", target: "n2", as: "paused" },
    { f: "add", value: 1, on: "n1" },
    { f: "add", value: 2, on: "leader" },
    { heal: "paused" },
  ];
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  await runInMemory({ system: "own", workload: "set", nodes: 3, seed: 1, script } as never, project);
  expect([...askedDuringPause]).toEqual(["n1", "n3"]);
});
