/**
 * Sizes the trials of programs by what they cost. The first trials are small. If the system then proves cheap, the
 * measurements decide nothing more, so a seed gives the same hunt on a busy machine.
 */

import type { Fault } from "../../../core/fault.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { lowerMedian } from "../../../core/statistics.ts";
import type { Allowance, Cost } from "../observation/cost.ts";
import type { Size } from "./draft.ts";

/** The operations of the first trials, and the fewest of any round. */
const FIRST = 8;
const FEWEST = 6;
/** A typical trial of the full size. */
const FULL = { boots: 3, operations: 150 };
/** A system is cheap if a boot and an operation can cost less than these CPU-seconds, or its trials stay affordable. */
const CHEAP = { boot: 0.25, operation: 0.008 };
const AFFORDABLE = { atFirst: 6, perTrial: 1 };
/** About how much more a run costs while its code is being compiled. */
const COLD = 3;
/** At most how much more it costs on a busy machine. */
const BUSY = 4;
/** CPU-seconds of the usual round of a costly system, and the multiples of it that are drawn. */
const ROUND = 0.3;
const MULTIPLES = [1, 1, 1, 1, 1, 1, 2, 2, 4, 16];
/** A trial may grow to this share of all before it. */
const GROWTH = 1 / 20;
/** The rounds of a trial may cost so many times as much as its boot and its end. */
const ROUNDS_PER_BOOT = 4;
/** A boot that is worth fewer rounds gets costly ones only as the hunt grows: a new trial also draws new settings. */
const FEW_ROUNDS = 7;
const MOST_ROUNDS = 50;
/** The share of the time that restarts may take. */
const RESTARTING = 1 / 7;
/** How many of the latest trials the estimates come from. */
const RECENT = 9;
/** A shorter load has no room for a fault. */
const SHORTEST = 1.5;

interface Sample extends Cost {
  readonly operations: number;
}

export class Sizer {
  /** Once true, it stays so. */
  isCostly = false;
  readonly #samples: Sample[] = [];
  #trials = 0;
  #spent = 0;
  #onRestarts = 0;

  absorb(cost: Cost, operations: number, faults: readonly Fault[]): void {
    const share = cost.isCold ? 1 / COLD : 1;
    const [boot, load, end] = [share * cost.boot, share * cost.load, share * cost.end];
    if (this.#samples.push({ ...cost, boot, load, end, operations }) > RECENT) this.#samples.shift();
    this.#trials++;
    this.#spent += boot + load + end;
    // A program that often exits by itself must still be killed.
    if (faults.some(endsProcesses)) this.#onRestarts += Math.min(load, cost.restarts * boot);
    const usual = this.#estimate();
    // A busy machine only adds to a cost, so the least is the steadiest measure. But a fault may also stop a worker.
    const warm = preferring(this.#samples, ({ isCold }) => !isCold);
    const operation = Math.max(Math.min(...warm.map(perOperation)), usual.operation / BUSY);
    if (warm.some(({ boot }) => boot < CHEAP.boot) && operation < CHEAP.operation) return;
    // Small trials overstate the cost of an operation, since they also open all connections.
    const doubt = this.#trials <= 2 ? 2 : 1;
    const full = FULL.boots * usual.boot + (FULL.operations * usual.operation) / doubt + usual.end;
    this.isCostly ||= this.#spent + full > AFFORDABLE.atFirst + AFFORDABLE.perTrial * this.#trials;
  }

  /** Whether the next trial can afford the fault. One that ends a process costs another boot. */
  affords(fault: Fault): boolean {
    if (!endsProcesses(fault)) return true;
    return this.isCostly ? this.#onRestarts <= RESTARTING * this.#spent : this.#trials > 0;
  }

  /** Undefined for the full size. */
  next(random: Random): Size | undefined {
    const burst = random.pick([1, 2, 2, 3]);
    const isWarm = this.#trials > 1 && this.#samples.some(({ isCold }) => !isCold);
    if (!this.isCostly) return isWarm ? undefined : { operations: FIRST, burst: 2 };
    const { boot, operation, end } = this.#estimate();
    const grown = GROWTH * this.#spent;
    const least = Math.max(ROUND, FEWEST * operation);
    const round = Math.max(least, Math.min(grown, least * random.pick(MULTIPLES)));
    const worth = (ROUNDS_PER_BOOT * (boot + end)) / round;
    const rounds = Math.floor(
      Math.max(1, worth - FEW_ROUNDS, Math.min(worth, Math.max(ROUNDS_PER_BOOT * ROUND, grown) / round)),
    );
    return {
      operations: Math.round(round / operation),
      burst,
      ...(rounds > 1 && { rounds: Math.min(MOST_ROUNDS, rounds) }),
    };
  }

  /** Restarts, or a wrong estimate, may make rounds cost much more than was planned. */
  allowance(seconds: number): Allowance {
    const { boot, end } = this.#estimate();
    return { cpuSeconds: ROUNDS_PER_BOOT * (boot + end), ...(Number.isFinite(seconds) && { seconds }) };
  }

  #estimate(): { readonly boot: number; readonly operation: number; readonly end: number } {
    const warm = preferring(this.#samples, ({ isCold }) => !isCold);
    const undisturbed = preferring(warm, ({ restarts }) => restarts === 0);
    return {
      boot: lowerMedian(warm.map(({ boot }) => boot)),
      operation: Math.max(0.0001, lowerMedian(undisturbed.map(perOperation))),
      end: lowerMedian(warm.map(({ end }) => end)),
    };
  }
}

/** Cuts a drawn plan down to a size. What the user has `fixed` stays. */
export function sized(plan: PlanInput, { operations, burst, rounds }: Size, fixed: PlanInput): PlanInput {
  const { rate: drawnRate = 0, duration: drawn = 0, faultInterval = 0, faults = [] } = plan;
  const shortest = faults.length === 0 && drawnRate > 0 ? 0 : SHORTEST;
  const seconds = operations / (fixed.rate === 0 ? Infinity : (fixed.rate ?? 1));
  const duration = fixed.duration ?? Math.min(drawn, Math.max(shortest, seconds));
  const rate = Math.min(drawnRate, Number((operations / duration).toPrecision(2)));
  const isSparse = drawnRate > 0 && drawnRate * duration <= operations;
  return {
    ...plan,
    duration,
    faultInterval: fixed.faultInterval ?? Math.min(duration / 2, Math.max(faultInterval, duration / 3)),
    ...(fixed.rate === undefined && { rate }),
    // So few operations would hardly ever overlap by chance. Bursts keep the mean rate.
    ...((fixed.rate === undefined || isSparse) && { burstSize: fixed.burstSize ?? burst }),
    ...(rounds !== undefined && { roundsPerBoot: rounds }),
  };
}

function endsProcesses({ name, needs }: Fault): boolean {
  return !name.includes("pause") && (needs.includes("processes") || needs.includes("power"));
}

/** The restarted node may be a cheap one, so some of the load always counts. */
function perOperation({ load, restarts, boot, operations }: Sample): number {
  return Math.max(load - restarts * boot, load / (1 + 2 * restarts)) / Math.max(1, operations);
}

function preferring<T>(all: readonly T[], isPreferred: (each: T) => boolean): readonly T[] {
  return all.some(isPreferred) ? all.filter(isPreferred) : all;
}
