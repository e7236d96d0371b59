/** Where systems run. */
import { dockerBackend } from "../cluster/docker/backend.ts";
import { dockerPlace } from "../cluster/docker/place.ts";
import { processBackend } from "../cluster/processes/backend.ts";
import { processPlace } from "../cluster/processes/place.ts";
import { simulatedBackend } from "../cluster/simulated/backend.ts";
import type { Backend } from "../core/backend.ts";
import type { Place } from "../core/place.ts";
import type { SystemDefinition } from "../systems/define.ts";
import { systems } from "../systems/index.ts";

function standIn(place: Place<unknown>): Backend<SystemDefinition> {
  return {
    name: place.name,
    summary: place.summary,
    deterministic: place.name === "simulated",
    runs: ({ name }) => place.systems.includes(name),
    place: <Api>() => place as Place<Api>,
  };
}

const processes = standIn(processPlace(systems));
const containers = standIn(dockerPlace(systems));

export const backends: readonly Backend<SystemDefinition>[] = [
  simulatedBackend,

  {
    ...processBackend,
    runs: (system) => processBackend.runs(system) || processes.runs(system),
    place: (system, connect) =>
      (processBackend.runs(system) ? processBackend : processes).place(system, connect),
  },

  {
    ...dockerBackend,
    runs: (system) => dockerBackend.runs(system) || containers.runs(system),
    place: (system, connect) =>
      (dockerBackend.runs(system) ? dockerBackend : containers).place(system, connect),
  },
];
