import { expect, it } from "vitest";
import type { Plan } from "../../../core/plan.ts";
import { type Failure, failureOf, shows } from "../../../core/result/failure.ts";
import { run } from "../../../core/runner/run.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { workloadOf } from "../../registry.ts";
import { assemble } from "../../run/assemble.ts";
import { Slices } from "./slice.ts";

const play = (plan: Plan) => run(assemble(plan), { record: () => {}, messages: false });

it.each([
  ["lease", "keepalive-forgotten"],
  ["kv", "recreate-keeps-version"],
])("a few calls of a long %s run show %s again, with another seed", async (workload, bug) => {
  const plan = parsePlan({ workload, bug, nodes: 3, faults: [], duration: 10, seed: 1 });
  const long = await play(plan);
  expect(long.history.client.length).toBeGreaterThan(300);
  const failure = failureOf(long.result) as Failure;
  const slices = new Slices(plan, long, failure, workloadOf(plan));
  const random = seededRandom(1);
  const small = Array.from({ length: 200 }, () => slices.draw(random)).filter(
    ({ script = [], seed }) => script.length <= 20 && seed !== plan.seed,
  );
  let isShown = false;
  for (const slice of small) isShown ||= shows((await play(slice)).result, failure);
  expect(isShown).toBe(true);
});

it("loses more messages only where some were lost, and not of a cluster that was stuck", async () => {
  const worst = async (loss: number, checker: string) => {
    const plan = parsePlan({ nodes: 3, faults: [], duration: 1, seed: 1, network: { loss } });
    const slices = new Slices(plan, await play(plan), { checker, anomaly: "any" }, {});
    const random = seededRandom(1);
    return Math.max(...Array.from({ length: 50 }, () => slices.draw(random).network.loss));
  };
  expect(await worst(0.01, "linearizable")).toBeGreaterThan(0.01);
  expect(await worst(0, "linearizable")).toBe(0);
  expect(await worst(0.01, "liveness")).toBe(0.01);
});
