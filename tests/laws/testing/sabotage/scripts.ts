/** Runs the shortest scripts of a subject, in which a checker often has nothing to check. */
import { Budget } from "../../../../core/checker.ts";
import { History } from "../../../../core/history/history.ts";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { guaranteesOf } from "../../../../reports/scope/guarantees.ts";
import { builtins } from "../../../../src/registry.ts";
import { checkersOfPlan } from "../../../../src/run/assemble.ts";
import { runInMemory } from "../../../../src/run/stored-run.ts";
import { CORRUPTIONS } from "./corruptions.ts";
import { partsOf } from "./parts.ts";
import type { Subject } from "./subject.ts";
import { passingRun } from "./trials.ts";

const ATTEMPTS = 400;

/**
 * By checker, the anomalies that break the guarantee under which a verdict lists that checker. These checkers compare calls
 * with each other. A checker of values needs only one read, whose wrong values the corruptions cannot invent.
 */
const LISTED_AS: { readonly [checker: string]: { guarantee: string; anomalies: string[] } } = {
  lease: { guarantee: "lease expiry", anomalies: ["gone early", "gone late", "lease came back"] },
  "mutual-exclusion": { guarantee: "mutual exclusion", anomalies: ["two holders at once"] },
  lock: { guarantee: "mutual exclusion", anomalies: ["two holders at once"] },
};

/** Runs one call of each function as a script. Names the checkers that pass such a script however it is corrupted. */
export async function emptyPassesOf(subject: Subject, seed: number): Promise<string[]> {
  const { plan, history: load } = await passingRun(subject, seed);
  const { workload, client, workloadOptions, nodes } = plan;
  const checkers = checkersOfPlan(plan).workload.filter(({ name }) => name in LISTED_AS);
  const random = seededRandom(seed).fork("scripts");
  const found: string[] = [];
  for (const { f, key, input } of new Map(load.client.toReversed().map((each) => [each.f, each])).values()) {
    const step = { f, ...(key !== undefined && { key }), ...(input !== null && { value: input }) };
    const run = await runInMemory(
      { workload, client, workloadOptions, nodes, seed, script: [step] },
      subject.registry?.() ?? builtins,
    ).catch((error: unknown) => {
      // Some calls of a load are no steps of a script.
      if (!(error instanceof UsageError)) throw error;
    });
    if (run?.result.validity !== "valid" || run.result.vacuous) continue;
    const listed = guaranteesOf(run.result.scope);
    let unbroken = checkers.filter(({ name }) => listed.includes(LISTED_AS[name]?.guarantee ?? ""));
    const target = { history: run.history, parts: partsOf(run.history), random };
    for (let attempt = 0; attempt < ATTEMPTS && unbroken.length > 0; attempt++) {
      const history = new History(random.pick(Object.values(CORRUPTIONS))(target));
      unbroken = unbroken.filter(
        (each) =>
          !each
            .check(history, new Budget(plan.budget))
            .anomalies.some(({ name }) => LISTED_AS[each.name]?.anomalies.includes(name)),
      );
    }
    found.push(...unbroken.map(({ name }) => `${name} passes ${JSON.stringify(step)}`));
  }
  return found;
}
