/**
 * Finds the most throughput that a configuration gives within a study's limits. Each step of load is a run of its own.
 *
 * The load triples until the system falls behind. The clients then keep it saturated, so what it serves is its capacity.
 * If the overload broke a limit or made the system reject requests or serve fewer, the capacity lies between the last two steps, and bisection finds it.
 */
import { z } from "zod";

/** The settings in which the steps differ. */
export const StepLoad = z.object({ rate: z.number(), duration: z.number(), concurrency: z.number() });
export type StepLoad = z.infer<typeof StepLoad>;

export interface Step {
  readonly load: StepLoad;
  /** Successful operations a second. */
  readonly throughput: number;
  /** The share of the sent requests that the system did not serve, as when it sheds load. */
  readonly rejected: number;
  /** The mean seconds from sending a successful request until its response. */
  readonly responseTime: number;
  readonly keepsLimits: boolean;
  /** Set if no higher load can be measured after this step. */
  readonly ceiling?: Ceiling | undefined;
}

/**
 * What ended the search before the system fell behind: the number of clients, the CPU of the process that runs them, the
 * size of a run, or a violation.
 */
export const Ceiling = z.enum(["clients", "tester", "size", "violation"]);
export type Ceiling = z.infer<typeof Ceiling>;

export interface Search {
  /** The precision of the bisection, as a share. */
  readonly precision: number;
  /** Faults come at fixed times of the load, so a step with faults keeps its whole duration. */
  readonly hasFaults: boolean;
  readonly isReal: boolean;
  /** Whether the user has set the number of clients, which is then part of the question. */
  readonly hasFixedClients: boolean;
}

export interface Capacity<Made extends Step> {
  /** The step with the most throughput within the limits, or the first step if that breaks them. */
  readonly best: Made;
  /** In the order of their rates. */
  readonly steps: readonly Made[];
  /** If set, the capacity is higher than what `best` has served. */
  readonly ceiling?: Ceiling | undefined;
}

const FACTOR = 3;
const MOST_RATE = 1_000_000;
const MOST_STEPS_DOWN = 3;
const CLIENTS = { least: 30, most: 600 };
/** A step without faults is shortened to about so many requests, but real nodes get some seconds to warm up. */
const SHORTENED = { requests: 1_000, requestsPerClient: 4, realSeconds: 3 };
/** No step follows one that has served more requests, since the history would outgrow the memory. */
const MOST_SERVED = 20_000;
/**
 * The system has fallen behind once it serves less than this part of the share that it served at a lower load. Faults
 * alone make that share vary from run to run.
 */
const BEHIND = { calm: 0.7, withFaults: 0.45 };
/** In a saturated system, requests queue. If responses are slower by less than this factor, the clients were the limit. */
const QUEUEING = 1.3;
const PLATEAU = 0.1;

/** `first` is the step at the study's own rate. `make` runs another one. */
export async function findCapacity<Made extends Step>(
  first: Made,
  make: (load: StepLoad) => Promise<Made>,
  search: Search,
): Promise<Capacity<Made>> {
  const steps = [first];
  let lightest = first;
  const at = async (rate: number): Promise<Made> => {
    const load = loadAt(rate, first.load, lightest, search);
    const known = steps.find((step) => step.load.rate === load.rate);
    if (known !== undefined) return known;
    const step = await make(load);
    steps.push(step);
    return step;
  };
  const result = (ceiling?: Ceiling): Capacity<Made> => {
    const within = steps.filter(({ keepsLimits }) => keepsLimits);
    const best = within.reduce((most, step) => (step.throughput > most.throughput ? step : most), first);
    return { best, steps: steps.toSorted((a, b) => a.load.rate - b.load.rate), ceiling };
  };
  if (!first.keepsLimits || first.ceiling !== undefined) return result(first.ceiling);

  // The study's own rate may already be too much for a slow system.
  const behind = search.hasFaults ? BEHIND.withFaults : BEHIND.calm;
  for (let down = 0; down < MOST_STEPS_DOWN && servedShare(lightest) < behind; down++) {
    const lighter = await at(lightest.load.rate / FACTOR);
    if (lighter.ceiling === "violation") return result(lighter.ceiling);
    if (lighter.ceiling !== undefined || servedShare(lightest) >= behind * servedShare(lighter)) break;
    lightest = lighter;
  }
  if (lightest.throughput === 0) return result();

  let [good, bad]: [Made, Made | undefined] = [lightest, undefined];
  let usualShare = servedShare(lightest);
  while (bad === undefined || bad.load.rate > (1 + search.precision) * good.load.rate) {
    const { rate, duration } = good.load;
    const isTooLarge =
      FACTOR * rate > MOST_RATE || (search.hasFaults && good.throughput * duration > MOST_SERVED);
    if (bad === undefined && isTooLarge) return result("size");
    const step: Made = await at(bad === undefined ? FACTOR * rate : Math.sqrt(rate * bad.load.rate));
    if (step.ceiling !== undefined) return result(step.ceiling);
    if (step === good || step === bad) break;
    const isBehind = servedShare(step) < behind * usualShare;
    const hasShed = step.rejected > good.rejected + 0.05;
    const hasCollapsed = step.throughput < 0.95 * good.throughput || hasShed;
    // Two overloads that serve equally much are a plateau, and no collapse.
    const isPlateau = bad?.keepsLimits && Math.abs(step.throughput / bad.throughput - 1) < PLATEAU;
    if (!step.keepsLimits || (isBehind && hasCollapsed && !isPlateau)) bad = step;
    else if (isBehind) {
      const hasQueued = step.responseTime > QUEUEING * lightest.responseTime;
      return result(hasQueued || hasShed || search.hasFixedClients ? undefined : "clients");
    } else {
      good = step;
      // The first requests of a run are slow, which weighs less in a step with more of them.
      if (step.responseTime < lightest.responseTime) lightest = step;
      usualShare = Math.max(usualShare, servedShare(step));
    }
  }
  return result();
}

function servedShare({ throughput, load }: Step): number {
  return throughput / load.rate;
}

/** By Little's law, a step gets twice the clients that it needs while responses are as fast as under the `lightest` load. */
function loadAt(exact: number, own: StepLoad, lightest: Step, search: Search): StepLoad {
  const rate = Number(exact.toPrecision(3));
  const needed = Math.ceil((2 * rate * lightest.responseTime) / Math.max(0.1, servedShare(lightest)));
  const least = search.hasFaults ? own.concurrency : CLIENTS.least;
  const concurrency = search.hasFixedClients
    ? own.concurrency
    : Math.min(CLIENTS.most, Math.max(least, needed));
  const requests = Math.max(SHORTENED.requests, SHORTENED.requestsPerClient * concurrency);
  const shortened = Math.max(
    Number((requests / rate).toPrecision(2)),
    search.isReal ? SHORTENED.realSeconds : 0,
  );
  return { rate, concurrency, duration: search.hasFaults ? own.duration : Math.min(own.duration, shortened) };
}
