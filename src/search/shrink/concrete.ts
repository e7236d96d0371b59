/** Replaces the faults of a service that hit at random by ones that hit one message, or one node at one moment. */
import type { ClusterEvent } from "../../../core/cluster.ts";
import { faultCall } from "../../../core/history/fault-call.ts";
import { type Fields, fields } from "../../../core/history/fault-spans.ts";
import { nodesOf } from "../../../core/plan/services.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { joined, scripted, type Unit, unitsOf } from "../../../core/script/recorded.ts";
import type { Found, Shrinking } from "./shrinking.ts";

/** The requests and replies that are tried, by number. */
const NTH = Array.from({ length: 16 }, (_, i) => i + 1);
/** What the retransmissions of a lost packet take: one, three and seven of them. */
const DELAYS_MS = [200, 1_400, 25_400];
/** The plain faults, by what the simulator traces when they hit. */
const PLAIN: { readonly [kind: string]: string } = {
  "power-lost": "power",
  "process-ended": "kill",
  "process-paused": "pause",
  "fault-cut": "partition",
};
/** Seconds after which a node has finished the callback in which it was hit. */
const INSTANT = 1e-8;

export function isRandom(found: Found): boolean {
  return !replacements(found).next().done;
}

export async function makeConcrete(shrinking: Shrinking): Promise<void> {
  for (const plan of replacements(shrinking.best))
    if (await shrinking.accept(plan)) return makeConcrete(shrinking);
}

/** Each has one random fault less. */
function* replacements({ plan, run }: Found): Generator<Plan> {
  const { script, network, services } = plan;
  if (script === undefined || services === undefined) return;
  for (const span of unitsOf(script).faults) {
    const [start, ...heal] = span as [ScriptedCall, ...ScriptedCall[]];
    const rest = script.filter((call) => !span.includes(call));
    const { corrupt, loss, ...value } = fields(start.value);
    if (corrupt !== undefined || loss !== undefined)
      for (const aim of aims(loss !== undefined))
        yield withCalls(plan, [[{ ...start, value: { ...value, ...aim } }], rest, heal]);
    const during = run.trace.filter(
      ({ time }) => time >= start.at * SECOND && time <= (heal[0]?.at ?? Infinity) * SECOND,
    );
    for (const aim of pinned(start, during))
      yield withCalls(plan, [[{ ...start, value: { ...value, ...aim } }], rest, heal]);
    if (!start.f.endsWith("-hunt")) continue;
    const hits = during.flatMap((event) => plainFault(event, Number(value.holdMs) / 1_000, nodesOf(plan)));
    for (const hit of hits) yield withCalls(plan, [rest, hit]);
    if (hits.length > 1) yield withCalls(plan, [rest, ...hits]);
  }
  // This fault says where it has split a reply, so the next step can pin it.
  if ((network.split ?? 0) > 0 && !plan.faults.includes("split-reply")) {
    const start = { at: 0, f: "start-split-reply", value: { target: "all" } };
    const whole = { ...plan, network: { ...network, split: 0 } };
    yield whole;
    for (const i of NTH) yield withCalls({ ...whole, seed: plan.seed + i }, [[start], script]);
  }
  if (network.loss > 0)
    for (const aim of aims(true)) {
      const start = { at: 0, f: "start-loss", value: { target: "all", ...aim } };
      yield withCalls({ ...plan, network: { ...network, loss: 0 } }, [[start], script]);
    }
}

function aims(isLate: boolean): Fields[] {
  const each = NTH.flatMap((nth) => ["reply", "request"].map((at) => ({ at, nth: [nth] })));
  return isLate ? each.flatMap((aim) => DELAYS_MS.map((delayMs) => ({ ...aim, delayMs }))) : each;
}

/** The last hits of a fault that draws an error, a byte or a delay: each alone, and then all with the same one. */
function pinned({ f, value }: ScriptedCall, events: readonly ClusterEvent[]): Fields[] {
  const hits = events.filter(({ kind, detail }) => kind === "fault-call" && f === `start-${detail.fault}`);
  return ["error", "byte", "delayMs"].flatMap((name) => {
    const drawn = hits.flatMap(({ detail: { nth, [name]: what } }) =>
      // A reply that is cut off whole has no byte to choose.
      nth === undefined || !what || name in fields(value) ? [] : [{ nth, what }],
    );
    const last = drawn.slice(-NTH.length).reverse();
    const alike = [...new Set(last.map(({ what }) => what))].map((what) => ({ [name]: what }));
    return [...last.map(({ nth, what }) => ({ nth: [nth], [name]: what })), ...alike];
  });
}

function plainFault(
  { kind, node, time, detail }: ClusterEvent,
  seconds: number,
  nodes: readonly string[],
): Unit[] {
  const fault = PLAIN[kind];
  if (fault === undefined) return [];
  const at = time / SECOND + INSTANT;
  const shape = `${detail.victim}|${nodes.filter((each) => each !== detail.victim)}`;
  const value: Fields = fault === "partition" ? { shape } : { target: node };
  return [
    [
      { at, f: `start-${fault}`, value },
      { at: at + seconds, f: `heal-${fault}`, value: null },
    ],
  ];
}

function withCalls(plan: Plan, units: readonly Unit[]): Plan {
  const script = joined(units);
  const faults = [...new Set([...plan.faults, ...script.map(({ f }) => faultCall(f).fault)])];
  return scripted({ ...plan, faults }, script);
}
