/** A concrete fault: this happens at the nth call of this kind. */

import { z } from "zod";
import { kindOfCall, type RemoteCall, watchCalls } from "../../core/cluster/traffic/remote-calls.ts";
import type { Cluster } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Json } from "../../core/history/op.ts";
import { AT_CALL, CallFault, turnOf } from "../../core/plan/case.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { parse } from "../../core/plan.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import { spanFault } from "../spans.ts";
import { type Moment, type Moments, nthOfKind, rareFirst, type Selector, trigger } from "./trigger.ts";

type Action = Pick<CallFault, "action" | "forMs" | "error" | "isEarly">;
type Listeners = Set<(call: RemoteCall) => void>;
type Undo = () => unknown;

/** A script names its `calls`. A schedule cannot know them, and hits the rare kinds first. */
const Named = z.object({ calls: z.array(CallFault) });
const Drawn = z.object({ action: CallFault.shape.action, forMs: CallFault.shape.forMs });

const spanOn = (listeners: Listeners): Fault =>
  spanFault({
    name: AT_CALL,
    summary: "at the nth call of a kind: loses, delays or fails it, or kills or pauses its caller",
    needs: ["processes", "traffic"],
    colour: "#a93226",
    draw: (random) => ({
      action: random.pick(CallFault.shape.action.exclude(["error"]).options),
      forMs: random.between(1, 2_000),
    }),
    async begin(cluster, value, random, runtime) {
      const aims: (readonly [Action, Selector])[] =
        value.calls === undefined
          ? [[parse(Drawn, value, AT_CALL), rareFirst(1 / 2)]]
          : parse(Named, value, AT_CALL).calls.map((each) => [each, nthOfKind(kindOfCall(each), [each.nth])]);
      const active = new Set<Undo>();
      const end = (undo: Undo): unknown => active.delete(undo) && undo();
      const hit: Json[] = [];
      const disarms = aims.map(([aim, select]) =>
        trigger(momentsFor(aim, listeners, value.calls !== undefined), select, random, ({ call }) => {
          if (aim.action === "error" && !call.errors.includes(aim.error ?? "")) return;
          const detail = { from: call.from, to: call.to, operation: call.operation, action: aim.action };
          const trace = (more = {}): void =>
            runtime.trace("fault-call", { fault: AT_CALL, ...detail, ...more });
          hit.push(detail);
          const { error = "" } = aim;
          if (aim.action === "error") return call.fail(error, (applied) => trace({ error, applied }));
          trace();
          const undo = act(aim, call, cluster, runtime);
          active.add(undo);
          runtime.timer(Math.max(1, aim.forMs) * MILLISECOND, () => end(undo));
        }),
      );
      return {
        evidence: asGiven(value),
        hits: () => hit.length,
        async heal() {
          for (const disarm of disarms) disarm();
          await Promise.all([...active].map(end));
          return { evidence: { hit }, hits: hit.length, idle: hit.length === 0 };
        },
      };
    },
  });

export const atCall: Fault = {
  ...spanOn(new Set()),
  open(cluster, runtime, calls) {
    // A blocking call may be made long before the start of the span that hits its reply.
    const listeners: Listeners = new Set();
    watchCalls(cluster.can.traffic, (call) => {
      for (const listener of listeners) listener(call);
    });
    return spanOn(listeners).open(cluster, runtime, calls);
  },
};

/** Only a fault that names it hits a call that sets a connection up or keeps it alive. */
function momentsFor(
  { action, isEarly }: Action,
  listeners: Listeners,
  isNamed: boolean,
): Moments<Moment & { call: RemoteCall }> {
  const needsNode = action === "kill" || action === "pause";
  return (listener) => {
    const heard = (call: RemoteCall): void => {
      if (call.isRoutine && !isNamed) return;
      if (call.turn === turnOf({ action, isEarly }) && !(needsNode && call.from === CLIENTS))
        listener({ node: call.from, kind: kindOfCall(call), call });
    };
    listeners.add(heard);
    return () => listeners.delete(heard);
  };
}

function act(
  { action, isEarly }: Action,
  call: RemoteCall,
  { can }: Cluster<unknown>,
  runtime: Runtime,
): Undo {
  if (action === "late-request" || action === "late-reply") return call.hold();
  if (action !== "kill" && action !== "pause") {
    if (action === "closed-reply") call.cut(0);
    else call.lose();
    return () => {};
  }
  if (isEarly) call.lose();
  // The write is still under way.
  const release = isEarly ? undefined : call.hold();
  runtime.timer(0, () => void can.processes?.[action](call.from).then(release));
  return () => can.processes?.[action === "kill" ? "start" : "resume"](call.from);
}
