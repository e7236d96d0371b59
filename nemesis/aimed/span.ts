/** A fault whose span arms a trigger, and heals all that it has fired. */

import type { Cluster } from "../../core/cluster.ts";
import { type Calls, type Fault, NotInjectedError } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { type Damage, type SpanFault, spanFault } from "../spans.ts";
import type { FaultAction } from "./actions.ts";
import { type Moment, type Moments, type Selector, trigger } from "./trigger.ts";

/** What one span waits for. */
interface Aim {
  /** The `call` of each moment that fires is recorded. */
  readonly moments: Moments<Moment & { readonly call?: Json }>;
  readonly select: Selector;
  /** The longest wait between moment and action; none by default. */
  readonly lag?: Nanos;
  /** The node of the moment by default. */
  readonly victims?: readonly NodeId[] | undefined;
  readonly evidence?: Damage["evidence"];
}

export interface AimedFault extends Omit<SpanFault, "begin"> {
  readonly actions: readonly FaultAction[];
  /** Whether moments are ignored while an action lasts. */
  readonly oneAtATime?: boolean;
  aim(cluster: Cluster<unknown>, value: Fields, random: Random, calls: Calls | undefined): Promise<Aim>;
}

export function aimedFault({ actions, oneAtATime, aim, ...described }: AimedFault): Fault {
  return spanFault({
    ...described,
    async begin(cluster, value, random, runtime, calls) {
      const { moments, select, lag = 0, victims, evidence } = await aim(cluster, value, random, calls);
      const struck: NodeId[] = [];
      const after: Json[] = [];
      const running = new Set<Promise<unknown>>();
      const errors: unknown[] = [];
      let hits = 0;
      const act = async (node: NodeId, own: Random): Promise<void> => {
        const delay = Math.round(own.fork("lag").next() * lag);
        if (delay > 0) await wait(runtime, delay);
        const action = own.fork("action").pick(actions);
        const count = await action(
          cluster,
          node,
          Number(value.holdMs) * MILLISECOND,
          own.fork(node),
          runtime,
        );
        hits += count;
      };
      const heeded: typeof moments = (listener) =>
        moments((moment) => (oneAtATime && running.size > 0 ? undefined : listener(moment)));
      const disarm = trigger(heeded, select, random, ({ node, call }, own) => {
        if (call !== undefined) after.push(call);
        for (const victim of victims ?? [node]) {
          struck.push(victim);
          const action: Promise<unknown> = act(victim, own)
            .catch((error) => error instanceof NotInjectedError || errors.push(error))
            .finally(() => running.delete(action));
          running.add(action);
        }
      });
      return {
        evidence: { ...asGiven(value), ...evidence },
        isIneffective: () => hits === 0 && running.size === 0,
        async heal() {
          disarm();
          await Promise.all(running);
          // It rejects only once, so that a heal that is tried again can succeed.
          if (errors.length > 0) throw errors.splice(0)[0];
          return {
            evidence: after.length > 0 ? { struck, after } : { struck },
            hits,
            idle: struck.length === 0,
          };
        },
      };
    },
  });
}
