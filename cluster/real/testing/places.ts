/** The places of real members that this machine has. */
import type { PlanInput } from "../../../core/plan.ts";
import { lacksDocker } from "../../docker/abilities.ts";
import { places as builtIn } from "./built-in-places.ts";

const withoutDocker = lacksDocker();
if (withoutDocker !== undefined) console.warn(`SKIPPED: place docker, because ${withoutDocker}`);

export const places = builtIn.filter(
  ({ name }) => name === "processes" || (name === "docker" && withoutDocker === undefined),
);
export const combinations = places.flatMap((place) =>
  ["raftkv", "etcd"].map((system) => ({ place, system })),
);
export const base: PlanInput = { nodes: 3, faults: [], seed: 1 };
