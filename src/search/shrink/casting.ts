/** Turns a short script at fixed times into one by roles, which holds with other seeds and builds. */
import { effectOf, type Fault, takesShape } from "../../../core/fault.ts";
import { faultCall, spanKey } from "../../../core/history/fault-call.ts";
import { type FaultSpan, faultSpans, fields, strings } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { CONCLUDE, type Plan, type ScriptedCall } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { operationsOf } from "../../../core/script/recorded.ts";
import type { Step } from "../../../core/script/steps.ts";
import { lastStageFault } from "./ending.ts";
import { provingCalls } from "./relevance.ts";
import { callsOf, type Found, SEEDS, type Shrinking, type ShrinkOptions, TOLERABLE } from "./shrinking.ts";
import { playing } from "./small-scripts.ts";

type LeaderAt = (time: Nanos) => NodeId | undefined;

/** The most calls of a script that is given roles. */
const MOST_CALLS = 16;
/** Seconds between two calls below which no step waits. */
const LEAST_WAIT = 0.05;

/** A script by roles that fails as the best one does, with at least two of a few seeds. */
export async function castInRoles(shrinking: Shrinking): Promise<Found | undefined> {
  const { best, options } = shrinking;
  if (options.leadersIn === undefined || best.plan.script === undefined || best.plan.services !== undefined)
    return undefined;
  shrinking.allowed = 1;
  shrinking.renewPatience();
  for (const plan of castingsOf(best, options.leadersIn(best.run), options.faults ?? [])) {
    if ((plan.scriptSteps ?? []).filter(({ wait }) => wait === undefined).length > MOST_CALLS) continue;
    let first: Found | undefined;
    for (let i = 0; i < (first ? SEEDS : SEEDS - 1); i++) {
      const found = await shrinking.fail({ ...plan, seed: plan.seed + i }, [best.failure]);
      if (found?.failure !== best.failure) continue;
      if (first !== undefined) return first;
      first = found;
    }
  }
  return undefined;
}

/** The steps of a short script. Steps that were made from a script at fixed times have not been seen to fail. */
export function stepsOf(
  found: Found,
  { leadersIn, faults = [] }: Pick<ShrinkOptions, "leadersIn" | "faults">,
): readonly Step[] | undefined {
  const { script, scriptSteps } = found.plan;
  return scriptSteps ?? (script && new Casting(found, faults, leadersIn?.(found.run)).steps);
}

/** The first waits only for leaders. The second keeps the script's waits, and the last also its nodes and shapes. */
function castingsOf(found: Found, leaderAt: LeaderAt, faults: readonly Fault[]): Plan[] {
  const { plan, run } = found;
  const steps = new Casting(found, faults, leaderAt).steps;
  // Each step has the same node for the role, and the call that fails may need another.
  const last = steps.at(-1);
  if (last?.on === "follower" && last.value === undefined) last.on = "followers";
  const hasty = steps.filter(({ wait }, i) => wait === undefined || i === steps.length - 1);
  return [hasty, steps, new Casting(found, faults).steps].map((each) => ({
    ...playing(plan, each),
    ...(lastStageFault(run) && { availability: plan.availability }),
  }));
}

class Casting {
  readonly steps: Step[] = [];
  readonly #leaderAt: LeaderAt | undefined;
  /** The names of the nodes that faults have hit alone, and of the active spans by their keys. */
  readonly #nodes = new Map<NodeId, string>();
  readonly #spans = new Map<string, string>();
  /** The positions of the calls since the last fault or operation of the witness, by their functions and keys. */
  readonly #repeatable = new Map<string, number>();
  readonly #size: number;
  readonly #faults: readonly Fault[];

  /** Without `leaderAt`, each fault keeps its value. */
  constructor(found: Found, faults: readonly Fault[], leaderAt?: LeaderAt) {
    const { plan, run } = found;
    this.#faults = faults;
    this.#leaderAt = leaderAt;
    this.#size = plan.nodes;
    const [operations, spans] = [operationsOf(plan, run.history), faultSpans(run.history)];
    const proof = provingCalls(found);
    let before = run.result.phases.load ?? 0;
    for (const [i, call] of (plan.script ?? []).entries()) {
      const { verb, fault } = faultCall(call.f);
      const span = call.thread === undefined && verb === "start" ? spans.shift() : undefined;
      const time = operations[i]?.invokeTime ?? span?.from ?? call.at * SECOND;
      const isSpare = call.thread !== undefined && callsOf(plan) > TOLERABLE && !proof.includes(call);
      if (!isSpare) this.#repeatable.clear();
      else if (this.#repeats(call)) continue;
      const wait = Number(((time - before) / SECOND).toPrecision(2));
      if (wait >= LEAST_WAIT) this.steps.push({ wait });
      before = Math.max(before, operations[i]?.type === "ok" ? operations[i].completeTime : time);
      if (call.thread !== undefined) this.#call(call, operations[i]?.askedNode ?? operations[i]?.node, time);
      else if (span !== undefined) this.#inject(span, call.value);
      else if (verb === "heal")
        this.steps.push({ heal: this.#spans.get(spanKey(fault, call.value)) ?? "all" });
      else if (call.f === CONCLUDE) break;
      if (isSpare) this.#repeatable.set(`${call.f} ${call.key}`, this.steps.length - 1);
    }
  }

  /** Counts a call towards an earlier step that does the same, if there is one. Such a step draws its values. */
  #repeats({ f, key }: ScriptedCall): boolean {
    const position = this.#repeatable.get(`${f} ${key}`);
    if (position === undefined) return false;
    const { value: _, times = 1, ...step } = this.steps[position] as Step;
    this.steps[position] = { ...step, times: times + 1 };
    return true;
  }

  #call({ f, key, value }: ScriptedCall, node: NodeId | undefined, time: Nanos): void {
    const on = node && this.#roleOf(node, time);
    this.steps.push({
      f,
      ...(key !== undefined && { key }),
      ...(value !== null && { value }),
      ...(on && { on }),
    });
  }

  #inject(span: FaultSpan, given: Json): void {
    const { fault, from } = span;
    const { span: _, ...whole } = fields(given);
    const { round: _round, shape: _shape, target: aim, after: _after, ...rest } = whole;
    const isCut = takesShape(effectOf(fault, this.#faults));
    const { instant, victim = null } = fields(span.did);
    const hit = instant === true ? [...span.nodes, ...strings([victim])] : span.nodes;
    const victims = !this.#leaderAt ? [] : isCut ? isolatedBy(span) : aim ? hit : [];
    const roles = victims.map((node) => this.#roleOf(node, from));
    const target =
      victims.length === this.#size
        ? "all"
        : roles.sort((a, b) => Number(a === "follower") - Number(b === "follower")).join(",");
    const stem = target === "leader" ? "old" : "hit";
    const earlier = this.steps.filter(({ as }) => as?.startsWith(stem)).length;
    const as = earlier === 0 ? stem : `${stem}${earlier + 1}`;
    const value = target ? rest : whole;
    this.steps.push({
      fault,
      ...(target && { target }),
      ...(Object.keys(value).length > 0 && { value }),
      as,
    });
    this.#spans.set(spanKey(fault, given), as);
    if (victims.length === 1 && instant !== true) this.#nodes.set(victims[0] as NodeId, as);
  }

  #roleOf(node: NodeId, time: Nanos): string {
    const leader = this.#leaderAt?.(time);
    return this.#nodes.get(node) ?? (leader === undefined ? node : node === leader ? "leader" : "follower");
  }
}

/** The nodes that have lost the most links. */
function isolatedBy({ cut }: FaultSpan): NodeId[] {
  const ends = cut.flat();
  const countOf = (node: NodeId): number => ends.filter((each) => each === node).length;
  const nodes = [...new Set(ends)];
  return nodes.filter((node) => nodes.every((other) => countOf(other) <= countOf(node)));
}
