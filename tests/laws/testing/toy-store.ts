/** A store of one node whose runs cost milliseconds. A law changes its "code" between commands, as commits would. */

import { request, serve } from "../../../cluster/simulator/models/rpc.ts";
import { simulatorWithGuests } from "../../../cluster/simulator/programs/backend.ts";
import type { Plan } from "../../../core/plan.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { defineSystem, type SystemDefinition } from "../../../systems/define.ts";

/** How the store behaves in one run. */
export interface ToyBehaviour {
  /** If true, every read returns a value that nobody has written. */
  readonly isWrong?: boolean;
  /** If true, every write is acknowledged and dropped. */
  readonly isForgetful?: boolean;
  /** How long each operation takes. */
  readonly ms?: number;
}

const NEVER_WRITTEN = 1_000_000;

/**
 * The system `toy`, with the workloads `counter` and `set`. It keeps its data in memory, so a kill loses writes.
 * `behaviourIn` is called whenever the node starts. The backend `processes` is simulated too, but campaigns treat its
 * runs as those of a real cluster.
 */
export function toyStore(behaviourIn: (plan: Plan) => ToyBehaviour = () => ({})): SystemDefinition {
  const toy: SystemDefinition = defineSystem({
    name: "toy",
    defaults: { nodes: 1, workload: "counter", faults: [], duration: 1, rate: 20, concurrency: 2 },
    node(runtime, { plan }) {
      const { isWrong = false, isForgetful = false, ms = 10 } = behaviourIn(plan);
      const numbers = isWrong ? [NEVER_WRITTEN] : [];
      const wait = (): Promise<void> => new Promise((done) => runtime.timer(ms * MILLISECOND, () => done()));
      serve(runtime, {
        add: (number: number) => wait().then(() => void (isForgetful || numbers.push(number))),
        elements: () => wait().then(() => numbers),
        sum: () => wait().then(() => numbers.reduce((sum, each) => sum + each, 0)),
      });
    },
    clients: {
      counter: (node) => ({
        add: (amount) => request(node, "add", amount),
        read: () => request(node, "sum"),
      }),
      set: (node) => ({
        add: (element) => request(node, "add", element),
        read: () => request(node, "elements"),
      }),
    },
    places: { processes: (connect) => simulatorWithGuests.place(toy, connect) },
  });
  return toy;
}
