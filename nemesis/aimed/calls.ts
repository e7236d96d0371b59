/**
 * Faults that are aimed by the calls of clients, and so need nothing of the system. A span fires once, at a call of one
 * function. Every function is drawn as often, however rarely it is called.
 */
import { CALL_ACKNOWLEDGED, CALL_BEGUN, type Fault } from "../../core/fault.ts";
import type { NodeId } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { sleep } from "../process/lifecycle.ts";
import { spanFault } from "../spans.ts";
import { crash, type FaultAction, freeze, Injections, isolate, withLinks } from "./actions.ts";

interface CallTrigger extends Pick<Fault, "name" | "summary" | "colour"> {
  readonly on: typeof CALL_BEGUN | typeof CALL_ACKNOWLEDGED;
  readonly actions: readonly FaultAction[];
  /** The possible victims: the node that was called, the leader, or all nodes. */
  readonly whom: readonly ("called" | "leader" | "all")[];
}

function aimedAtCalls({ on, actions, whom, ...described }: CallTrigger): Fault {
  return spanFault({
    ...described,
    needs: ["processes"],
    draw: (random) => ({ whom: random.pick(whom), holdMs: random.between(1, 1_000) }),
    async begin(cluster, value, random, runtime, calls) {
      if (calls === undefined) throw new Error("this fault needs to observe the clients' operations");
      const known = [...calls.latencies.keys()].sort();
      const f = value.f ?? (known.length > 0 ? random.fork("f").pick(known) : null);
      // The leader is looked up beforehand, since the lookup would take too long once the call has begun.
      const [leader] = value.whom === "leader" ? await cluster.leaders() : [];
      const action = random.fork("blow").pick(actions);
      const injections = new Injections();
      const fire = async (node: NodeId, lag: number): Promise<number> => {
        if (lag > 0) await sleep(runtime, lag);
        return action(cluster, node, Number(value.holdMs) * MILLISECOND, random.fork(node), runtime);
      };
      const unsubscribe = calls.subscribe([on], ({ node, detail }) => {
        if (f !== null && detail.f !== f) return;
        unsubscribe();
        const latency = on === CALL_BEGUN ? (calls.latencies.get(String(detail.f)) ?? 0) : 0;
        const lag = Math.round(random.fork("lag").next() * Math.min(latency, LONGEST_LAG));
        for (const victim of value.whom === "all" ? cluster.nodes : [leader ?? node])
          injections.add(victim, fire(victim, lag));
      });
      return {
        evidence: { ...value, on, f },
        async heal() {
          unsubscribe();
          const { victims } = injections;
          return { evidence: { struck: victims }, hits: await injections.hits(), idle: victims.length === 0 };
        },
      };
    },
  });
}

/** Some calls, such as a watch, last for seconds. */
const LONGEST_LAG = 1_000 * MILLISECOND;

export const callFaults: readonly Fault[] = [
  aimedAtCalls({
    name: "ack-hunt",
    summary: "kills a node, the leader or all nodes right after an operation was acknowledged",
    colour: "#943126",
    on: CALL_ACKNOWLEDGED,
    actions: [crash],
    whom: ["called", "leader", "all", "all"],
  }),
  aimedAtCalls({
    name: "call-hunt",
    summary: "kills, pauses or isolates a node or the leader while an operation is in flight",
    colour: "#9c640c",
    on: CALL_BEGUN,
    actions: [crash, freeze, withLinks(isolate, crash)],
    whom: ["called", "leader"],
  }),
];
