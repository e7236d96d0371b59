/** Corrupts the passing histories of a subject, and compares the checkers' verdicts with the oracle's. */
import { specifications } from "../../../../checkers/catalogue/catalogue.ts";
import { guess, mismatch } from "../../../../checkers/catalogue/recognition.ts";
import { OPEN_CYCLES } from "../../../../checkers/transactions/open-orders.ts";
import { Budget, type Checker, type Verdict } from "../../../../core/checker.ts";
import { History } from "../../../../core/history/history.ts";
import { printHistory } from "../../../../core/history/notation.ts";
import type { Op } from "../../../../core/history/op.ts";
import type { Plan, PlanInput } from "../../../../core/plan.ts";
import { checkAll, worst } from "../../../../core/result/compose.ts";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { builtins } from "../../../../src/registry.ts";
import { checkersOfPlan } from "../../../../src/run/assemble.ts";
import { resolve } from "../../../../src/run/resolve.ts";
import { runInMemory } from "../../../../src/run/stored-run.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import { CORRUPTIONS, withRefusals } from "./corruptions.ts";
import { partsOf, same } from "./parts.ts";
import type { Oracle, Subject } from "./subject.ts";

/** How a corruption ended. The last three outcomes break the law. */
export type Outcome = "convicted" | "legal" | "unknown" | "survived" | "false alarm" | "crashed";

export interface Trial {
  readonly corruption: string;
  readonly outcome: Outcome;
  readonly verdicts: readonly Pick<Verdict, "checker" | "validity">[];
  /** If the trial breaks the law, this text has the seed, the verdicts, the changed events and the whole history. */
  readonly counterexample?: string;
}

/** A short run. Every other seed has faults, and its short timeout leaves some outcomes unknown. */
export function planOf({ workload, client, options = {}, plan }: Subject, seed: number): PlanInput {
  const faults = seed % 2 === 0 ? { faults: ["kill", "pause"], faultInterval: 0.3 } : { faults: [] };
  const load = { nodes: 3, concurrency: 3, duration: 1, rate: 20, timeout: 0.5 };
  return { workload, client, workloadOptions: options, seed, ...load, ...faults, ...plan };
}

/** A short run may have too few successes for a verdict, so further seeds are tried. */
export async function passingRun(
  subject: Subject,
  seed: number,
  attempts = 10,
): Promise<{ plan: Plan; history: History }> {
  const input = planOf(subject, seed);
  if (subject.history) return { plan: parsePlan(input), history: subject.history(seed) };
  const registry = subject.registry?.() ?? builtins;
  const plan = resolve(input, registry);
  const { history } = await runInMemory(input, registry);
  const verdicts = checkAll(checkersOfPlan(plan).workload, history, new Budget(plan.budget));
  const isFit =
    worst(verdicts.map(({ validity }) => validity)) !== "unknown" && (subject.isSmall?.(history) ?? true);
  return isFit || attempts === 1 ? { plan, history } : passingRun(subject, seed + 1_000, attempts - 1);
}

/**
 * Makes one run, and up to `count` different corruptions of its history. A corrupted history that is legal and passes
 * sometimes becomes the next target, so that corruptions also meet the stale reads that a weak level allows.
 */
export async function trialsOf(subject: Subject, seed: number, count: number): Promise<Trial[]> {
  const { plan, history: original } = await passingRun(subject, seed);
  const { oracle, refusal } = subject;
  const checkers = checkersOfPlan(plan).workload;
  const random = seededRandom(seed).fork("sabotage");
  const trial = (corruption: string, history: History): Trial => {
    const [own, ofRun] = compared(history, plan, checkers, oracle);
    const lenient = own === "convicted" ? passOfModel(subject, history, plan, checkers) : undefined;
    const [outcome, verdicts] = lenient ? ["survived" as const, [...ofRun, lenient]] : [own, ofRun];
    const found = {
      corruption,
      outcome,
      verdicts: verdicts.map(({ checker, validity }) => ({ checker, validity })),
    };
    const isLawful = corruption === "none" ? ["legal", "unknown"] : ["convicted", "legal", "unknown"];
    if (isLawful.includes(outcome)) return found;
    const lines = [
      `${outcome} with seed ${plan.seed} and the corruption "${corruption}"`,
      ...verdicts.map(({ checker, validity, reason }) => `${checker} is ${validity}: ${reason}`),
      ...original.events
        .filter((event) => !same(event, history.events[event.index]))
        .map(({ index, type, value }) => `event ${index} was: ${type} ${JSON.stringify(value)}`),
      ...printHistory(history)
        .trimEnd()
        .split("\n")
        .map((line, index) => `${String(index).padStart(3)} ${line}`),
    ];
    return { ...found, counterexample: lines.join("\n") };
  };
  const untouched = trial("none", original);
  if (untouched.outcome !== "legal") return untouched.counterexample ? [untouched] : [];
  const trials: Trial[] = [];
  const seen = new Set([JSON.stringify(original.events)]);
  let target = { history: original, parts: partsOf(original), random };
  for (let attempt = 0; attempt < 4 * count && trials.length < count; attempt++) {
    const [name, corrupt] = random.pick(Object.entries(refusal ? withRefusals(refusal) : CORRUPTIONS));
    const events = corrupt(target);
    const text = JSON.stringify(events);
    if (seen.has(text)) continue;
    seen.add(text);
    const history = new History(events);
    if (oracle.isPossible?.(history, plan) === false) continue;
    trials.push(trial(name, history));
    if (trials.at(-1)?.outcome !== "legal" || !random.chance(0.3)) continue;
    const next = random.chance(0.75) ? history : original;
    target = { history: next, parts: partsOf(next), random };
  }
  return trials;
}

/** The pass that a model of `check` gives to a history which the same checker convicts in a run. */
function passOfModel(
  { workload, options = {} }: Subject,
  history: History,
  plan: Plan,
  checkers: readonly Checker[],
): Verdict | undefined {
  const named = specifications.find(({ name }) => name === workload);
  const model = named && mismatch(named, history) === undefined ? named : guess(history);
  // A model has the default slack, since it knows no plan.
  if (model === undefined || "expirySlackMs" in options || "clockSlackMs" in options) return undefined;
  const check = (checker: Checker): Verdict[] => [...checkAll([checker], history, new Budget(plan.budget))];
  const ofModel = model.checker({ init: null, nilIsUnknown: false });
  const [verdict] = checkAll([ofModel], withTimedWatches(history), new Budget(plan.budget));
  if (verdict?.validity !== "valid") return undefined;
  const inRun = checkers.filter(({ name }) => name === verdict.checker).flatMap(check);
  const isConvicted = inRun.some(
    ({ validity, notCompared = [] }) =>
      // A model may check less than a run if it says so.
      validity === "invalid" && notCompared.length >= (verdict.notCompared?.length ?? 0),
  );
  return isConvicted ? { ...verdict, checker: `the model ${model.name}` } : undefined;
}

/** A run knows how its own client times the responses of a watch, whereas a model has to be told. */
function withTimedWatches(history: History): History {
  return new History(
    history.events.map((event) => {
      const { watches } =
        event.f === "watch" && event.type === "ok" ? Object(event.value) : { watches: undefined };
      if (!Array.isArray(watches)) return event;
      return { ...event, value: { watches: watches.map((watch) => ({ ...watch, isTimed: true })) } } as Op;
    }),
  );
}

function compared(
  history: History,
  plan: Plan,
  checkers: readonly Checker[],
  oracle: Oracle,
): [Outcome, readonly Verdict[]] {
  const check = (checked: History): readonly Verdict[] =>
    checkAll(checkers, checked, new Budget(plan.budget));
  const validityOf = (all: readonly Verdict[]): string => worst(all.map(({ validity }) => validity));
  const isLegal = oracle.isLegal(history, plan);
  const first = check((!isLegal && oracle.continued?.(history)) || history);
  const longer = !isLegal && validityOf(first) === "unknown" ? readAgain(history) : undefined;
  const later = longer && check(longer);
  // Time itself may excuse a result, as when a store forgets the id of a request.
  const isExcused = longer && later && validityOf(later) === "valid" && oracle.isLegal(longer, plan);
  const verdicts = later && !isExcused ? later : first;
  if (verdicts.some(({ reason }) => reason.startsWith("the checker failed"))) return ["crashed", verdicts];
  if (validityOf(verdicts) === "unknown") return ["unknown", verdicts];
  // A pass decides nothing about the cycles that its scope names as not checked.
  const isOpen = verdicts.some(({ notCompared }) => notCompared?.some(({ what }) => what === OPEN_CYCLES));
  if (isOpen && !isLegal && validityOf(verdicts) === "valid") return ["unknown", verdicts];
  if (validityOf(verdicts) === "valid") return [isLegal ? "legal" : "survived", verdicts];
  return [isLegal && (oracle.mustPass?.(history, plan) ?? true) ? "false alarm" : "convicted", verdicts];
}

/** A run repeats final reads that look stale. In this continuation, they return the same results for two minutes. */
function readAgain(history: History): History {
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.index ?? Infinity;
  const events: Op[] = [...history.events];
  const reads = history.client.filter(
    ({ f, type, invokeIndex }) =>
      ["read", "final", "scan"].includes(f) && type === "ok" && invokeIndex > healed,
  );
  for (let pass = 1; pass <= 12; pass++)
    for (const { invokeIndex, completeIndex } of reads)
      for (const event of [events[invokeIndex], events[completeIndex]] as Op[]) {
        const index = events.length;
        const process = event.process + 1_000 * history.events.length;
        events.push({ ...event, index, process, time: history.end + pass * 10 * SECOND + index });
      }
  return new History(events);
}
