/** The built-in backends. A system's default is the first that can run it. */
import { dockerBackend } from "../cluster/docker/backend.ts";
import { processBackend } from "../cluster/processes/backend.ts";
import { simulatorWithGuests } from "../cluster/simulator/programs/backend.ts";
import { sshBackend } from "../cluster/ssh/backend.ts";
import type { Backend } from "../core/backend.ts";
import type { SystemDefinition } from "../systems/define.ts";
import { attachedBackend } from "./attached/backend.ts";
import { forProjects } from "./backends/laid-out.ts";

const startingNodes: readonly Backend<SystemDefinition>[] = [
  simulatorWithGuests,
  processBackend,
  dockerBackend,
  sshBackend,
]
  .map(forProjects)
  .map(orOwnPlace);

export const backends: readonly Backend<SystemDefinition>[] = [
  ...startingNodes,
  attachedBackend(startingNodes),
];

function orOwnPlace(backend: Backend<SystemDefinition>): Backend<SystemDefinition> {
  return {
    ...backend,
    runs: (system) => system.places?.[backend.name] !== undefined || backend.runs(system),
    place: (system, connect) => system.places?.[backend.name]?.(connect) ?? backend.place(system, connect),
  };
}
