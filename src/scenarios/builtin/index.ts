/** The built-in scenarios. Each has the fields of a scenario file, and a name. */

import { type NamedScenario, parseScenario, type Scenario } from "../scenario.ts";
import { clientScenarios } from "./clients.ts";
import { lockScenarios } from "./locks.ts";
import { patternScenarios } from "./patterns.ts";
import { redisScenarios } from "./redis.ts";
import { replicationScenarios } from "./replication.ts";
import { sqlScenarios } from "./sql.ts";
import { watchScenarios } from "./watches.ts";
import { zookeeperScenarios } from "./zookeeper.ts";

export const scenarios: readonly NamedScenario[] = [
  ...replicationScenarios,
  ...watchScenarios,
  ...lockScenarios,
  ...clientScenarios,
  ...patternScenarios,
  ...redisScenarios,
  ...zookeeperScenarios,
  ...sqlScenarios,
];

/** Each scenario under its name and under its alias. */
export const namedScenarios: readonly NamedScenario[] = scenarios.flatMap((scenario) =>
  scenario.alias === undefined ? [scenario] : [{ ...scenario, name: scenario.alias }, scenario],
);

export function parseBuiltin({ name, alias: _, related, ...fields }: NamedScenario): Scenario {
  return { ...parseScenario(fields, name), isDemonstration: true, related };
}
