/** A run in real time as one line: its phase, its leader, the active faults and the rate of operations. */
import { faultCall } from "../../core/history/fault-call.ts";
import { type FaultSpan, faultSpans } from "../../core/history/fault-spans.ts";
import { NEMESIS, type NodeId, type Op } from "../../core/history/op.ts";
import { withNodeNames } from "../../core/plan/services.ts";
import type { Plan } from "../../core/plan.ts";
import type { LiveRun } from "../../core/runner/tasks.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { faultLabel } from "../../reports/explain/fault-effects.ts";
import { counted } from "../../reports/html/format.ts";
import { describeChecked } from "../../reports/pages/checked-so-far.ts";

/** The rate is the mean over this time. */
const RATE_WINDOW = 2 * SECOND;
/** The time between two questions for the leader, which may be requests to the nodes. */
const LEADER_INTERVAL = SECOND;

/** Follows one run through all its phases. */
export class RunLine {
  readonly #plan: Plan;
  readonly #nemesis: Op[] = [];
  /** How many events of the history have been searched for those of the nemesis. */
  #read = 0;
  #leader: NodeId | undefined;
  /** A system that has never had a leader may not have the concept. */
  #hasHadLeader = false;
  /** When the leader is asked for again; never while a question is open. */
  #askAt = 0;

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  /** "load, 12 s of 20 s: n2 leads, n1 is killed, 48 operations/s" */
  text(live: LiveRun): string {
    this.#readNemesis(live);
    this.#askForLeader(live);
    const leader = this.#leader === undefined ? "no known leader" : `${this.#leader} leads`;
    const facts = [...(this.#hasHadLeader ? [leader] : []), ...this.#faults(live), rateOf(live)];
    if (live.early?.violation) facts.push("found a violation (the rest is checked at the end)");
    else if (live.early?.checked) facts.push(describeChecked(live.early.checked));
    return `${phaseOf(live, this.#plan)}: ${withNodeNames(facts.join(", "), live.nodeNames)}`;
  }

  #askForLeader(live: LiveRun): void {
    if (live.now() < this.#askAt) return;
    this.#askAt = Infinity;
    void live
      .leader()
      .catch(() => undefined)
      .then((leader) => {
        this.#leader = leader;
        this.#hasHadLeader ||= leader !== undefined;
        this.#askAt = live.now() + LEADER_INTERVAL;
      });
  }

  #readNemesis({ events }: LiveRun): void {
    const added = events.slice(this.#read).filter(({ process }) => process === NEMESIS);
    this.#read = events.length;
    this.#nemesis.push(...added);
    // The fault may have hit the leader.
    if (added.length > 0 && this.#askAt !== Infinity) this.#askAt = 0;
  }

  #faults({ nodes, now }: LiveRun): string[] {
    const last = this.#nemesis.at(-1);
    const isPending = last?.type === "invoke";
    // A fault may wait for its trigger, while the heals of the recovery mostly wait for the cluster to serve again.
    if (isPending && last.f === "heal-core") return ["waiting for a quorum to serve"];
    if (isPending && last.f === "heal-all") return ["waiting for the nodes to serve"];
    const isStarting = isPending && faultCall(last.f).verb === "start";
    const nemesis = isStarting ? this.#nemesis.slice(0, -1) : this.#nemesis;
    const active = faultSpans({ nemesis, end: now() }).filter(({ isOpen }) => isOpen);
    return active.length === 0 ? ["no fault"] : active.map((span) => activeFault(span, nodes));
  }
}

/** The fault's label, in words that need no legend: "n1 is killed", "partition ({n1} cannot send to {n3})". */
function activeFault(span: FaultSpan, nodes: readonly NodeId[]): string {
  return faultLabel(span, nodes)
    .replace(/^kill on (.+)/, `$1 ${span.nodes.length > 1 ? "are" : "is"} killed`)
    .replace(/ (\{\S+\}) ↛ (\{\S+\})$/, " ($1 cannot send to $2)");
}

/** Only a random load lasts as long as the plan's duration. */
function phaseOf({ phase, since, now }: LiveRun, { duration, script, exploredCase }: Plan): string {
  const seconds = Math.floor((now() - since) / SECOND);
  const hasEnd = phase === "load" && (script ?? exploredCase) === undefined && seconds <= duration;
  return `${phase}, ${seconds} s${hasEnd ? ` of ${duration} s` : ""}`;
}

/** Only operations that succeed count, so the rate falls to zero during an outage. */
function rateOf({ events, now }: LiveRun): string {
  const end = now();
  const recent = events.slice(events.findLastIndex(({ time }) => time < end - RATE_WINDOW) + 1);
  const served = recent.filter(({ type, process }) => type === "ok" && process !== NEMESIS).length;
  const rate = (served * SECOND) / Math.max(1, Math.min(end, RATE_WINDOW));
  return `${counted(Number(rate.toFixed(rate < 1 ? 1 : 0)), "operation")}/s`;
}
