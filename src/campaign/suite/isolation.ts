/** The built-in suite `isolation`: every phenomenon at every level of a database. */
import type { SystemDefinition } from "../../../systems/define.ts";
import { mariadb } from "../../../systems/mariadb/system.ts";
import type { SuiteInput } from "./suite.ts";

/** A run ends with its last round: the duration is only a limit. */
const PROBES = {
  workload: "isolation",
  workloadOptions: { rounds: 3 },
  concurrency: 2,
  faults: [],
  rate: 0,
  duration: 120,
};

/** Of several systems, one that is not installed is left out. */
export function isolationSuite(systems: readonly SystemDefinition[]): SuiteInput {
  const matrix = (
    name: string,
    system: SystemDefinition,
    levels: readonly string[] | undefined,
    options = {},
  ) => ({
    name,
    base: { system: system.name, ...options },
    vary: levels === undefined ? {} : { [`${system.name}.isolation`]: [...levels] },
    required: systems.length === 1,
  });
  return {
    name: "isolation",
    base: PROBES,
    matrices: systems.flatMap((system) => [
      matrix(system.name, system, levelsOf(system)),
      ...(system === mariadb
        ? [
            matrix("mariadb-snapshot-isolation", system, ["repeatable-read"], {
              mariadb: { snapshotIsolation: true },
            }),
          ]
        : []),
    ]),
  };
}

/** The values that a hunt would draw for its option `isolation`. */
function levelsOf({ swarm }: SystemDefinition): readonly string[] | undefined {
  return (swarm?.options as { readonly isolation?: readonly string[] } | undefined)?.isolation;
}
