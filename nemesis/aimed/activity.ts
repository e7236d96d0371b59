/** A fault that is aimed by what any node does, and so needs no events of the system. */
import { LOG_LINE } from "../../core/activity.ts";
import type { Fault } from "../../core/fault.ts";
import type { Json } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { spanFault } from "../spans.ts";
import { crash, freeze, Injections, isolate, withLinks } from "./actions.ts";
import { kindOf } from "./system-calls.ts";

const ACTIONS = [crash, crash, freeze, withLinks(isolate, crash)];
/**
 * The probability of firing at the first activity of a kind in a span. The nth gets 1/n² of it, so rare kinds are hit
 * as often as frequent ones.
 */
const CHANCES = [0.05, 0.15, 0.4];
/** A new log line occurs only once, so its probability is higher. */
const CHANCE_OF_LOG_LINE = 0.5;

export const ioHunt: Fault = spanFault({
  name: "io-hunt",
  summary: "kills, pauses or isolates a node right after a message, an fsync or a new line of its log",
  colour: "#5d2a0a",
  needs: ["processes", "activity"],
  stretch: 1.5,
  draw: (random) => ({ chance: random.pick(CHANCES), holdMs: random.between(1, 2_000) }),
  async begin(cluster, value, random, runtime) {
    const { activity } = cluster.can;
    if (activity === undefined) throw new Error("this backend cannot observe what nodes do");
    const injections = new Injections();
    const after: Json[] = [];
    const counts = new Map<string, number>();
    let isStriking = false;
    const unsubscribe = activity.subscribe((call) => {
      if (isStriking) return;
      const kind = kindOf(call);
      const nth = (counts.get(kind) ?? 0) + 1;
      counts.set(kind, nth);
      const stream = random.fork(kind).fork(nth);
      const chance = call.name === LOG_LINE ? CHANCE_OF_LOG_LINE : Number(value.chance) / nth ** 2;
      if (!stream.chance(chance)) return;
      isStriking = true;
      after.push({ ...call });
      const action = stream.pick(ACTIONS)(
        cluster,
        call.node,
        Number(value.holdMs) * MILLISECOND,
        stream,
        runtime,
      );
      injections.add(
        call.node,
        action.finally(() => {
          isStriking = false;
        }),
      );
    });
    return {
      evidence: value,
      async heal() {
        unsubscribe();
        const { victims } = injections;
        return {
          evidence: { struck: victims, after },
          hits: await injections.hits(),
          idle: victims.length === 0,
        };
      },
    };
  },
});
