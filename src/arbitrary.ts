/** Plans for properties of fast-check. They shrink as by `faultline shrink`, one thing less at a time. */
import * as fc from "fast-check";
import type { Plan, PlanInput } from "../core/plan.ts";
import { UsageError } from "../core/usage-error.ts";
import type { SystemDefinition } from "../systems/define.ts";
import { requireVersion } from "../systems/driver.ts";
import { builtins, type Registry } from "./registry.ts";
import { assemble, resolveNames } from "./run/assemble.ts";
import { resolve } from "./run/resolve.ts";
import { type Move, shortenings, simplifications } from "./search/shrink/descend.ts";
import { PlanSpace } from "./search/shrink/plan-space.ts";

// These modules add their fields to `Plan`, so the declarations of every entry point must reach them.
export type { EtcdOptions } from "../systems/etcd/options.ts";
export type { RaftKvOptions } from "../systems/raftkv/options.ts";

requireVersion("fast-check", fc.__version, "5", "fast-check@5");

/** Seeds tried for each simplification: without one fault, the next election ends differently. */
const SEEDS = 15;
const seeds = fc.integer({ min: 0 });

/**
 * Makes an arbitrary of fast-check that draws plans as a sweep does. The fields of `frame` are kept and the others are
 * drawn; shrinking may reduce both. The plans are for `raftkv` unless a `system` is given.
 *
 * @example
 * import * as fc from "fast-check";
 * import { assertValid } from "faultline";
 * import { arbitraryPlan } from "faultline/fast-check";
 *
 * await fc.assert(fc.property(arbitraryPlan({ duration: 10 }), (plan) => assertValid(plan)));
 */
export function arbitraryPlan(frame: PlanInput = {}, system?: SystemDefinition): fc.Arbitrary<Plan> {
  return new PlanArbitrary(frame, system === undefined ? builtins : { ...builtins, systems: [system] });
}

class PlanArbitrary extends fc.Arbitrary<Plan> {
  readonly #frame: PlanInput;
  readonly #registry: Registry;

  constructor(frame: PlanInput, registry: Registry) {
    super();
    this.#registry = registry;
    this.#frame = frame;
  }

  generate(random: fc.Random): fc.Value<Plan> {
    const seed = seeds.generate(random, undefined).value;
    return new fc.Value(resolve({ swarm: true, ...this.#frame, seed }, this.#registry), undefined);
  }

  canShrinkWithoutContext(_: unknown): _ is Plan {
    return false;
  }

  /** `moves` are the simplifications that were not tried on the way to this plan; all if undefined. */
  shrink(plan: Plan, moves: unknown): IteratorObject<fc.Value<Plan>> {
    const untried = (moves as readonly Move[] | undefined) ?? [
      ...shortenings,
      ...simplifications(plan, true, new PlanSpace(plan, resolveNames(plan, this.#registry).system)),
    ];
    return simpler(plan, untried, this.#registry);
  }
}

function* simpler(plan: Plan, moves: readonly Move[], registry: Registry): Generator<fc.Value<Plan>> {
  for (const [i, move] of moves.entries()) {
    const candidate = move(plan);
    if (candidate === undefined || !canRun(candidate, registry)) continue;
    for (let seed = plan.seed; seed < plan.seed + SEEDS; seed++)
      yield new fc.Value({ ...candidate, seed }, moves.slice(i + 1));
  }
}

function canRun(plan: Plan, registry: Registry): boolean {
  try {
    assemble(plan, registry);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}
