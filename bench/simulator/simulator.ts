/**
 * How fast whole simulated runs are, from the plan to the result: full servers, network, disks, clients, faults, all
 * invariants and the checkers.
 *
 *   npm run bench -- simulator [[CASE...] [--against CHECKOUT] [--turns N]]
 *
 * CHECKOUT is another version of the project, built.
 */
import { parseArgs } from "node:util";
import type { PlanInput } from "../../core/plan.ts";
import { compare } from "../shared/side-by-side.ts";

const WARM_UP_TURNS = 15;
const faults = ["partition", "kill", "pause", "clock"];
const SHORT_WORKLOADS = ["register", "append", "watch", "lock", "set", "bank"];

const register =
  (nodes: number, rate: number, duration: number) =>
  (seed: number): PlanInput[] => [{ workload: "register", nodes, rate, duration, seed, faults }];

/** The plans of one turn. */
const cases: { readonly [name: string]: (turn: number) => PlanInput[] } = {
  standard: register(5, 50, 60),
  "three-nodes": register(3, 50, 60),
  light: register(5, 5, 120),
  saturated: register(5, 0, 4),
  short: (turn) =>
    [1, 2, 5].flatMap((duration) =>
      SHORT_WORKLOADS.map((workload) => {
        return {
          workload,
          nodes: 3,
          rate: 50,
          duration,
          seed: 10 * turn + duration,
          faultInterval: 1,
          faults,
        };
      }),
    ),
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" }, turns: { type: "string", default: "40" } },
});
const turns = Number(values.turns);
if (positionals.some((name) => !Object.hasOwn(cases, name)) || !Number.isSafeInteger(turns) || turns < 1) {
  console.error(`CASE is one of ${Object.keys(cases).join(", ")}; --turns is a whole number of at least 1`);
  process.exit(254);
}
for (const name of positionals.length > 0 ? positionals : Object.keys(cases))
  await compare(
    { name, plans: (turn) => cases[name]?.(turn) ?? [], warmUp: WARM_UP_TURNS, turns },
    values.against,
  );
