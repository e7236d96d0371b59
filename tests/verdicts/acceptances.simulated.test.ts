/** On every backend, an accepted bug lets a night pass, and a second bug beside it or in its place does not. */
import { cpSync, globSync, rmSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { simulatorWithGuests } from "../../cluster/simulator/programs/backend.ts";
import type { SuiteOutcome } from "../../src/campaign/suite/conclusion.ts";
import { merge } from "../../src/campaigns.ts";
import { defineSystem } from "../../systems/define.ts";
import {
  type Course,
  expectVerdict,
  LUCKY,
  NightlyProject,
  UNLUCKY,
} from "../laws/testing/nightly-project.ts";

/** A set whose nodes share their data. Its backend `processes` is simulated too, but counts as a real one. */
function storeWith(bugs: readonly string[]) {
  const has = (bug: string): boolean => bugs.includes(bug);
  const disks = new WeakMap<object, number[]>();
  const store = defineSystem({
    name: "toy",
    defaults: { nodes: 1, workload: "set", faults: [], duration: 3, rate: 10, concurrency: 2 },
    node(runtime, { plan, nodes, peers }) {
      const elements = disks.getOrInsert(plan, []);
      if (has("a restart loses one")) elements.pop();
      let adds = 0;
      serve(runtime, {
        add(element: number) {
          adds++;
          if (has("crashes") && !peers.includes(nodes.at(-1)) && adds === 2) throw new Error("out of room");
          if (has("hangs") && adds > 4) return new Promise(() => {});
          if (has("drops the third") && adds === 3) return;
          if (has("drops the fourth") && adds === 4) return;
          if (has("wipes") && adds % 10 === 0) elements.length = 0;
          elements.push(element);
        },
        elements: () => elements,
      });
    },
    clients: {
      set: (node) => ({ add: (each) => request(node, "add", each), read: () => request(node, "elements") }),
    },
    places: { processes: (connect) => simulatorWithGuests.place(store, connect) },
  });
  return store;
}

const KILLED = { faultSchedule: [{ at: 2.5, fault: "kill", duration: 0.1 }] };

describe.each(["simulated", "processes"])("on the backend %s", (place) => {
  it.each<[accepted: string, later: string[], base: object, course: Course, shrinkBudget?: number]>([
    ["drops the third", ["drops the third", "wipes"], {}, "whole"],
    [
      "crashes",
      ["crashes", "hangs"],
      { nodes: 3, concurrency: 3, availability: { outage: 1 }, timeout: 0.2 },
      "whole",
    ],
    ["a restart loses one", ["a restart loses one", "drops the third"], KILLED, "whole"],
    ["a restart loses one", ["a restart loses one", "drops the third"], KILLED, "sharded"],
    // Only the accepted script tells these two apart.
    ["drops the third", ["drops the fourth"], {}, "whole", 600],
  ])(
    "accepting that it %s does not cover %j with %j in a %s night",
    (accepted, later, base, course, shrinkBudget = 0) =>
      NightlyProject.open(async (project) => {
        project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0, base: { ...base, place } }] });
        const night = async (bugs: string[], first: number, how: Course = course): Promise<SuiteOutcome> =>
          (await project.night(how, {
            first,
            shrinkBudget,
            config: { systems: [storeWith(bugs)] },
          })) as SuiteOutcome;
        const accept = ({ tracked = [] }: SuiteOutcome) =>
          project.command(
            `accept ${tracked.flatMap(({ id, fails }) => (fails ? id : [])).join(" ")} --reason later`,
            0,
          );
        await accept(await night([accepted], 0));
        for (const first of [0, 10]) expectVerdict(await night([accepted], first), "valid");
        const second = await night(later, 0);
        expectVerdict(second, "invalid");
        // One step settles the night.
        await accept(second);
        expectVerdict(await night(later, 0), "valid");
      }),
  );
});

it.each(["simulated", "processes"])(
  "the rare bug of a shard on %s fails the next night, whether the shard is merged, alone or killed",
  (place) =>
    NightlyProject.open(async (project) => {
      project.writeCode({ bugs: { counter: 2, set: 0 }, isRare: true });
      project.writeSuite({ matrices: [{ name: "m", seeds: 2, reruns: 0, base: { place } }] });
      const options = { first: UNLUCKY, shrinkBudget: 600 };
      const [{ id }] = (await project.night("whole", { ...options, store: "whole" })).tracked;
      await project.night("whole", { ...options, shard: "1/2" });
      cpSync("store", "lone", { recursive: true });
      expectVerdict(await project.night("whole", { first: LUCKY, store: "lone" }), "invalid");
      cpSync("store", "killed", { recursive: true });
      for (const concluded of globSync("killed/{findings,campaigns/*/{finished,summary.*,index.html}}"))
        rmSync(concluded, { recursive: true });
      expectVerdict(await project.night("whole", { first: LUCKY, store: "killed" }), "invalid");
      await project.night("whole", { ...options, shard: "2/2" });
      const { outcome } = await merge(["store"], { ...project.options, shrinkBudget: 600 });
      expect(outcome.tracked).toMatchObject([{ id, state: "new" }]);
      expect(globSync("store/findings/*.json")).toEqual([`store/findings/${id}.json`]);
    }),
);
