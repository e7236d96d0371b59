/**
 * Small parts of a long failing run, drawn at random around the operations that prove its failure.
 *
 * Where a failure takes luck as well, any part of a script mostly passes, and delta debugging concludes that all of it is
 * needed. But a part of a few calls costs so little to run that it can be tried thousands of times.
 */

import { faultCall } from "../../../core/history/fault-call.ts";
import type { Json } from "../../../core/history/op.ts";
import { withFewerNodes } from "../../../core/plan/regions.ts";
import type { Plan, ScriptedCall } from "../../../core/plan.ts";
import { type Failure, LIVENESS, proofOf } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import {
  joined,
  operationsOf,
  portable,
  renumbered,
  scripted,
  scriptOf,
  type Unit,
  unitsOf,
} from "../../../core/script/recorded.ts";
import type { ShrinkHints } from "../../../core/workload.ts";
import { calmNetwork } from "./descend.ts";

/** Operations beside the proof, at most. */
const MOST = 64;
/** Seconds before its first operation in which faults may have mattered. */
const LEADS = [0.3, 1, 3, 10];
/** Seconds by which operations may come later: with the same seed, and so the same leader, they meet other luck. */
const NUDGE = 0.02;
/** A failure that took the loss of one certain message comes again sooner where this part of all is lost. */
const LOSS = 0.1;

/** A call of a client, and what it may be in a slice. */
interface Piece {
  readonly call: ScriptedCall;
  /** The second at which it was answered: where it is served sooner, that keeps its place among the others. */
  readonly answered: number;
  /** Its value without the revisions that it names, if it can do without: a part of the run never comes to them. */
  readonly unbound: Json;
}

export class Slices {
  readonly #plan: Plan;
  /** The second at which the cluster was ready for the first call. */
  readonly #ready: number;
  readonly #isStuck: boolean;
  readonly #faults: readonly Unit[];
  readonly #proof: Piece[] = [];
  readonly #others: Piece[] = [];
  /** Others that name a key, a lease or a user that the proof names. */
  readonly #kin: readonly Piece[];

  /** `run` is that of `plan`, which need not have a script, and shows `failure`. */
  constructor(plan: Plan, run: Run, failure: Failure, hints: ShrinkHints) {
    const { history } = run;
    const proof = proofOf(run, failure);
    this.#isStuck = LIVENESS.has(failure.checker);
    const isCut = plan.script === undefined && proof.length > 0 && !this.#isStuck;
    const end = isCut ? Math.max(...proof.flatMap((op) => [op.invokeIndex + 1, op.completeIndex])) : Infinity;
    this.#plan = portable(scripted(plan, scriptOf(history, plan.concurrency, end)), history, hints);
    this.#ready = (run.result.phases.load ?? 0) / SECOND;
    const { script = [] } = this.#plan;
    this.#faults = unitsOf(script).faults;
    for (const [i, operation] of operationsOf(this.#plan, history).entries()) {
      if (operation === undefined) continue;
      const call = script[i] as ScriptedCall;
      const answered = operation.type === "ok" ? operation.completeTime / SECOND : call.at;
      (proof.includes(operation) ? this.#proof : this.#others).push({
        call,
        answered,
        unbound: unbound(call, hints),
      });
    }
    const named = new Set(this.#proof.flatMap(namesOf));
    this.#kin = this.#others.filter((piece) => namesOf(piece).some((name) => named.has(name)));
  }

  /** The proof, some other operations and the faults of their time; perhaps sooner, in a plainer cluster, with another seed. */
  draw(random: Random): Plan {
    const nudge = random.chance(0.5) ? NUDGE * random.next() : 0;
    const [isLate, isUnbound] = [random.chance(0.2), random.chance(0.5)];
    const operations = [...this.#proof, ...this.#some(random)].map(({ call, answered, unbound }) => ({
      ...call,
      at: (isLate ? answered : call.at) + nudge,
      value: isUnbound ? unbound : call.value,
    }));
    const first = Math.min(...operations.map(({ at }) => at), this.#plan.duration);
    const from = random.chance(0.25) ? 0 : first - random.pick(LEADS);
    const kept = random.pick([0, 0.5, 1, 1]);
    const faults = this.#faults.filter((unit) => !isOver(unit, from) && random.chance(kept));
    const sooner = Math.max(0, from - this.#ready);
    const script = joined([...faults, operations]).map((call) => ({
      ...call,
      at: Math.max(call.at, from) - sooner,
    }));
    const plan = scripted(this.#plan, script);
    const network = this.#network(random);
    if (random.chance(0.4)) return { ...plan, network };
    const sized = random.chance(0.5) ? withFewerNodes(plan, 3) : plan;
    return { ...sized, network, seed: plan.seed + random.below(1_000_000) };
  }

  #network(random: Random): Plan["network"] {
    const { network } = this.#plan;
    if (random.chance(0.3)) return calmNetwork(this.#plan)?.network ?? network;
    // On so bad a network, a cluster may get stuck for no other reason.
    const isWorse = network.loss > 0 && !this.#isStuck && random.chance(0.5);
    return isWorse ? { ...network, loss: Math.max(network.loss, LOSS) } : network;
  }

  /** Few as often as many. The very first may have prepared the ground for all. */
  #some(random: Random): ReadonlySet<Piece> {
    const pool = this.#kin.length > 0 && random.chance(0.5) ? this.#kin : this.#others;
    const count = Math.floor(Math.exp(random.next() * Math.log(Math.min(MOST, this.#others.length) + 1))) - 1;
    const latest = pool.slice(Math.max(0, pool.length - count * random.pick([1, 2, 8])));
    const firsts = [this.#others[0], this.#kin[0]].flatMap((piece) => (random.chance(0.2) && piece) || []);
    return new Set([...firsts, ...random.shuffle(latest).slice(0, count)]);
  }
}

function isOver(fault: Unit, by: number): boolean {
  return fault.every(({ at }) => at < by) && faultCall(fault.at(-1)?.f ?? "").verb !== "start";
}

function unbound(call: ScriptedCall, { simpler, revisions = [] }: ShrinkHints): Json {
  const isFree = (value: Json): boolean =>
    JSON.stringify(renumbered(value, revisions, 1)) === JSON.stringify(value);
  if (isFree(call.value)) return call.value;
  return simpler?.(call).find(({ value }) => isFree(value))?.value ?? call.value;
}

function namesOf({ call: { key = "", value } }: Piece): string[] {
  // Words without a digit are mostly kinds of things, and all operations have them.
  const within = (part: Json): string[] =>
    typeof part === "string"
      ? [part].filter((word) => /\d/.test(word))
      : Object.values(part ?? {}).flatMap(within);
  return within([key, value]);
}
