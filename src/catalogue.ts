/** The checkers of a registry, with what each of them checks. */
import { parsePlan } from "../systems/plan.ts";
import { builtins, clientOf } from "./registry.ts";
import { checkersOfPlan, everyRun } from "./run/assemble.ts";

export function listCheckers(registry = builtins): { readonly name: string; readonly summary: string }[] {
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
    { name: "availability", summary: "checks runs whose plan bounds availability" },
    { name: "raft-invariants", summary: "checks Raft's invariants in every simulated run" },
    { name: "assertions", summary: "checks runs whose nodes have assertions" },
    { name: "progress-invariants", summary: "checks every simulated run for internal stalls" },
    { name: "logs", summary: "checks the logs of real nodes" },
    { name: "final-state", summary: "compares what real nodes hold at the end, where the system shows it" },
    { name: "ground-truth", summary: "compares the responses of simulated runs with the committed log" },
  ];
}
