/** A situation is something that a node did, as seen from outside, together with the state that the script had put it in. */

import { z } from "zod";
import { LOG_LINE } from "../../../../../core/cluster/activity.ts";
import type { ClusterEvent, SystemCall } from "../../../../../core/cluster.ts";
import { fields, strings } from "../../../../../core/history/fault-spans.ts";
import { groupBy } from "../../../../../core/history/group.ts";
import type { Nanos, NodeId, Op } from "../../../../../core/history/op.ts";
import { isInferred } from "../../../../../core/runner/store/leaders.ts";
import { SECOND } from "../../../../../core/runtime/runtime.ts";
import { STEP_BEGINS } from "../../../../../core/script/position.ts";
import type { Step } from "../../../../../core/script/steps.ts";
import { kindOf } from "../../../../../nemesis/aimed/system-calls.ts";

/** The `name` of an act whose `target` is the kind of an event. */
export const EVENT = "event";

/** A call, a message, a line of a log or an event. */
export interface Act extends SystemCall {
  readonly time: Nanos;
  /** How many writes had been acknowledged by then. */
  readonly writes?: number | undefined;
}

export const State = z.union([
  z.enum([
    "leading",
    "following",
    "cut off",
    "deposed",
    "lagging",
    "former leader",
    "restarted",
    "removed",
    "joined",
    "faulty disk",
    "changing members",
    "catching up",
  ]),
  z.templateLiteral([z.enum(["just before", "just after", "after"]), " ", z.string()]),
]);
export type State = z.infer<typeof State>;

/** The first time that a run was in a situation. */
export const Situation = z
  .object({
    /** The `name`, `target` and `writes` of the act. */
    name: z.string(),
    target: z.string(),
    writes: z.number().optional(),
    state: State,
    /** The event that the state names, if the act is a call next to one. */
    phase: z.string().exactOptional(),
    /** The position of the step that was playing. */
    step: z.number(),
    /** What the script can call the node there, and which such act of those nodes it was within the step. */
    nodes: z.string(),
    nth: z.number(),
  })
  .readonly();
export type Situation = z.infer<typeof Situation>;

interface Period {
  readonly state: State;
  readonly nodes: readonly NodeId[];
  readonly name: string | undefined;
  /** The step that has caused it. */
  readonly step: number;
  readonly from: Nanos;
  readonly until: Nanos;
}

/** How long a node counts as just returned, restarted or joined. */
const AFTERMATH: Nanos = 4 * SECOND;

/** The most time between an event and the calls that belong to it. */
const PHASE: Nanos = SECOND / 2;
const MESSAGES = ["request", "reply", "send", "receive"];
/** The states of a node that has to catch up with the others. */
const RETURNED: readonly State[] = ["lagging", "former leader", "joined"];
/** These events mark a phase in every state of a node. Other events do so while it catches up. */
const EVENTS_OF_LOG = /^(log|snapshot)-/;
/** The listed crash points cover elections, and faults cause the other events. */
const EVENTS_WITHOUT_PHASE = /^(become|vote|step|process|power)-/;

type Phase = Pick<Situation, "state" | "phase">;

export function isOnFile({ name }: Pick<Act, "name">): boolean {
  return ![EVENT, LOG_LINE, ...MESSAGES].includes(name);
}

/** Whether it is a call on a file that a node makes as it catches up, or next to an event such as `log-truncated`. */
export function isOfRecovery(situation: Situation): boolean {
  const { state, phase } = situation;
  return isOnFile(situation) && (phase !== undefined || state === "catching up" || RETURNED.includes(state));
}

export function keyOf(situation: Situation): string {
  return `${kindOf(situation)}: ${situation.state}`;
}

/** When each step began that was played, and when the last one ended. */
export function timesOfSteps(trace: readonly ClusterEvent[]): Nanos[] {
  const end = trace.find(({ kind }) => kind === "phase-recovery") ?? trace.at(-1);
  return [...trace.filter(({ kind }) => kind === STEP_BEGINS), end].map((event) => event?.time ?? 0);
}

/** `acts` are in the order of their times, and `nemesis` are those events of the history. */
export function situationsOf(
  steps: readonly Step[],
  acts: readonly Act[],
  trace: readonly ClusterEvent[],
  nemesis: readonly Op[],
): Situation[] {
  const times = timesOfSteps(trace);
  const periods = periodsOf(steps, times, nemesis);
  const elections = trace.filter(isElection);
  const found = new Map<string, Situation>();
  const counts = new Map<string, number>();
  const count = (key: string): number => counts.set(key, (counts.get(key) ?? 0) + 1).get(key) as number;
  const returnOf = ({ node, time }: Act): Period | undefined =>
    periods.find(
      (each) =>
        RETURNED.includes(each.state) && each.from < time && time <= each.until && each.nodes.includes(node),
    );
  const phases = phasesOf(acts, returnOf);
  let step = -1;
  for (const act of acts) {
    const { node, time, name, target, writes } = act;
    // At the instant at which a step begins, a crash has to be armed before it, and an event may be its effect, unless it only waits.
    const mayFollow = (): boolean =>
      name === EVENT && (steps[step + 1]?.wait ?? steps[step + 1]?.until) === undefined;
    for (; time + Number(mayFollow()) > (times[step + 1] ?? Infinity); step++) counts.clear();
    if (step < 0 || step === times.length - 1) continue;
    const kind = kindOf({ name, target });
    const [ofAll, ofNode] = [count(kind), count(`${node} ${kind}`)];
    const own = periods.filter(
      (each) => each.step <= step && each.from < time && time <= each.until && each.nodes.includes(node),
    );
    const named = own.find((each) => each.name && each.step < step && each.nodes.length === 1)?.name;
    const leads = elections.findLast((each) => each.time <= time)?.node === node;
    const states: State[] = [leads ? "leading" : "following", ...own.map((each) => each.state)];
    const place = { step, nodes: named ?? "all", nth: named ? ofNode : ofAll };
    for (const each of [...states.map((state) => ({ state })), ...(phases.get(act) ?? [])]) {
      const key = `${kind} ${each.state}`;
      if (!found.has(key)) found.set(key, { name, target, writes, ...each, ...place });
    }
  }
  return [...found.values()];
}

/**
 * Marks the calls on files that surround a node's events. A program may log an event before or after its work, and may sync
 * twice for one change. So of each kind of call, the last one before the event counts, and the first two after it. After a
 * node's return, its first call of a kind is a situation already, and the second one is marked.
 */
function phasesOf(acts: readonly Act[], returnOf: (act: Act) => Period | undefined): Map<Act, Phase[]> {
  const phases = new Map<Act, Phase[]>();
  const mark = (act: Act | undefined, phase: Phase): void =>
    void (act && phases.set(act, [...(phases.get(act) ?? []), phase]));
  const calls = acts.filter(isOnFile);
  const byKind = (some: readonly Act[]): Act[][] => [
    ...groupBy(some, (call) => `${call.node} ${kindOf(call)}`).values(),
  ];
  for (const own of byKind(calls.filter(returnOf))) mark(own[1], { state: "catching up" });
  const events = acts.filter(
    (act) =>
      act.name === EVENT &&
      !EVENTS_WITHOUT_PHASE.test(act.target) &&
      (EVENTS_OF_LOG.test(act.target) || returnOf(act)),
  );
  // Only the first instance of a situation counts.
  for (const [phase, [event]] of groupBy(events, ({ target }) => target)) {
    const { node, time } = event as Act;
    for (const own of byKind(
      calls.filter((call) => call.node === node && Math.abs(call.time - time) <= PHASE),
    )) {
      const [before, [first, second]] = [
        own.findLast((call) => call.time < time),
        own.filter((call) => call.time >= time),
      ];
      mark(before, { state: `just before ${phase}`, phase });
      mark(first, { state: `just after ${phase}`, phase });
      mark(second, { state: `after ${phase}`, phase });
    }
  }
  return phases;
}

function isElection(event: ClusterEvent): boolean {
  const { kind, detail } = event;
  return [kind, detail.event].includes("become-leader") || detail.leads === true || isInferred(event);
}

function periodsOf(steps: readonly Step[], times: readonly Nanos[], nemesis: readonly Op[]): Period[] {
  const starts = nemesis.filter(({ f, type }) => type === "invoke" && f.startsWith("start-"));
  return steps.flatMap(({ fault, target = "", duration, as: name }, step): Period[] => {
    const start = fault === undefined ? undefined : starts.shift();
    if (start === undefined) return [];
    const { shape, target: hit, on } = fields(start.value);
    const nodes =
      String(shape ?? hit)
        .split("|")[0]
        ?.split(",") ?? [];
    const from = times[step + 1] ?? Infinity;
    const heal = steps.findIndex(({ heal }, i) => i > step && heal && [name, fault, "all"].includes(heal));
    const end = Math.min(times[heal] ?? Infinity, from + (duration ?? Infinity) * SECOND);
    const during = (state: State): Period => ({ state, nodes, name, step, from, until: end });
    const after = (state: State): Period => ({ ...during(state), from: end, until: end + AFTERMATH });
    const hasLed = target.startsWith("leader");
    const returned = duration === 0 ? [] : [after(hasLed ? "former leader" : "lagging")];
    if (fault === "partition" || fault === "pause")
      return [during(hasLed ? "deposed" : "cut off"), ...returned];
    if (fault === "kill" || fault === "power") return [after("restarted"), ...returned];
    if (fault?.startsWith("disk-")) return [during("faulty disk")];
    if (fault !== "membership") return [];
    return on
      ? [{ ...during("changing members"), nodes: strings([on]), name: undefined }]
      : [during("removed"), after("joined")];
  });
}
