/** What can be named in a plan, each with a summary. */
import { specifications } from "../checkers/catalogue/catalogue.ts";
import type { SystemDefinition } from "../systems/define.ts";
import { parsePlan } from "../systems/plan.ts";
import { plantedBugs } from "../systems/raftkv/bugs/catalogue.ts";
import { sites } from "../systems/raftkv/coverage-points.ts";
import { builtinSuites } from "./campaign/suite/builtin.ts";
import { builtinStudies } from "./campaign/tune/builtin.ts";
import { builtins, clientOf, faultsFor, isNative, type Registry, workloadsFor } from "./registry.ts";
import { checkersOfPlan, everyRun } from "./run/assemble.ts";
import { namedScenarios } from "./scenarios/builtin/index.ts";

export function listCheckers(registry = builtins): Item[] {
  const usersOf = new Map<string, Set<string>>();
  for (const factory of registry.workloads) {
    const plan = parsePlan({ workload: factory.name, client: clientOf(factory) });
    for (const { name } of checkersOfPlan(plan, registry).workload)
      usersOf.set(name, (usersOf.get(name) ?? new Set<string>()).add(factory.name));
  }
  return [
    ...registry.checkers.map(({ name, workloads }) => ({
      name,
      summary: `checks ${workloads?.join(", ") ?? "every run"}`,
    })),
    ...[...usersOf].map(([name, users]) => ({ name, summary: `checks ${[...users].join(", ")}` })),
    ...everyRun.map(({ name }) => ({ name, summary: "checks every run" })),
    { name: "errors", summary: "checks runs of defined workloads, and of those over small clients" },
    { name: "availability", summary: "checks runs whose plan bounds availability" },
    { name: "large-values", summary: "checks runs whose plan has a valueSize" },
    { name: "initial-data", summary: "checks runs whose plan has data before the load" },
    { name: "minority", summary: "checks services while a minority of a dependency stays broken" },
    { name: "conditions", summary: "checks scripts that wait for a condition in vain" },
    { name: "expectations", summary: "checks the results that a script expects" },
    { name: "raft-invariants", summary: "checks Raft's invariants on the journals of the nodes" },
    { name: "assertions", summary: "checks runs whose nodes have assertions" },
    { name: "client-assertions", summary: "reports the failed assertions of clients and workloads" },
    {
      name: "refusals",
      summary: "reports guarded writes that a store with etcd's API refuses without a reason",
    },
    { name: "progress-invariants", summary: "checks the nodes of the Raft KV for internal stalls" },
    { name: "logs", summary: "checks the logs of real nodes" },
    { name: "final-state", summary: "compares what real nodes hold at the end, where the system shows it" },
    { name: "ground-truth", summary: "compares the responses of simulated runs with the committed log" },
  ];
}

export function listStudies(): readonly Item[] {
  return builtinStudies.map(({ name, question }) => ({ name, summary: question }));
}

const SUITE_SUMMARIES: { readonly [name: string]: string } = {
  smoke: "runs every important workload under random faults, in minutes",
  nightly: "hunts, and runs every workload, for as long as --budget allows",
  isolation: "shows the anomalies of PostgreSQL and MariaDB at each isolation level",
};

export interface Item {
  readonly name: string;
  readonly summary: string;
}

export const lists: {
  readonly [kind: string]: (project: Registry, system: SystemDefinition) => readonly Item[];
} = {
  workloads: (project, system) => workloadsFor(system, project),
  faults: (project, system) => faultsFor(system, project),
  checkers: (project) => listCheckers(project),
  models: () => specifications,
  systems: (project) => project.systems.map(({ name, summary = "" }) => ({ name, summary })),
  backends: (project) => project.backends,
  bugs: (_, system) =>
    isNative(system)
      ? plantedBugs.map(({ name, area, mutation }) => ({ name, summary: `${area}: ${mutation}` }))
      : (system.bugs ?? []),
  scenarios: () => namedScenarios,
  suites: () => builtinSuites.map(({ name }) => ({ name, summary: SUITE_SUMMARIES[name] ?? "" })),
  studies: listStudies,
  "coverage-points": () =>
    sites.map(({ name, where, summary }) => ({ name, summary: `${where}: ${summary}` })),
};
