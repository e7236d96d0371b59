/** Chooses the next drawn script: a recovery, one that aims at a rare situation, or a new one. */
import { LOG_LINE } from "../../../../../core/cluster/activity.ts";
import { settingsOf } from "../../../../../core/plan/hints.ts";
import { NetworkOptions, type PlanInput } from "../../../../../core/plan.ts";
import { type Random, seededRandom } from "../../../../../core/runtime/random.ts";
import type { Omission } from "../../../../../core/scope.ts";
import { kindOf } from "../../../../../nemesis/aimed/system-calls.ts";
import { drawOptions } from "../../../../../systems/swarm.ts";
import { builtins } from "../../../../registry.ts";
import { pickWeighted } from "../../../space/draw.ts";
import type { Space } from "../../../space/space.ts";
import { type Pending, RANKS, type Subject, surveyOf } from "../cases.ts";
import type { Job } from "../explorer.ts";
import { SEEDS } from "../plans.ts";
import type { Tolerance } from "../tolerance.ts";
import type { ScriptObservation } from "../trial.ts";
import { aimedAt, canAim } from "./aim.ts";
import { MOVE_KINDS, MOVES, type MoveKind } from "./moves.ts";
import { Reached } from "./reached.ts";
import { Recoveries } from "./recoveries.ts";
import { drawScript } from "./script.ts";
import { EVENT, isOfRecovery, isOnFile, keyOf, type Situation } from "./situations.ts";
import { Allowance, costlyWritesIn } from "./sizes.ts";
import type { Knowledge } from "./sketch.ts";

/**
 * The share of the aimed scripts: usually, while a call of a recovery has never been a crash point, and while a rare kind
 * of call on a file has never been one.
 */
const AIMED_SHARE = { usual: 0.12, recovery: 0.2, untried: 0.4 };
/** The share of the new scripts whose moves lead to a missing situation. */
const STEERED_SHARE = 0.2;
/** The limit on remembered situations, since a store may name its files or routes anew forever. */
const MOST_SITUATIONS = 2_000;
const FAILOVER_SECONDS = { least: 0.2, usual: 1.5, most: 8 };
/** How long a random load runs before and after a script's faults. A lock is renewed only once it has been held for long. */
const SECONDS_OF_SESSIONS = [0.1, 0.1, 3, 8];
const OPERATIONS_PER_FAILOVER = 100;
/** A system may have very many sets of options, so at most one in so many scripts only shows the functions of a client. */
const SCRIPTS_PER_SURVEY = 8;

/** A situation, with a script that reaches it. */
interface Aim {
  readonly situation: Situation;
  readonly script: Job;
}

export class DrawnSearch {
  readonly reached: Reached;
  /** How many scripts it has made. */
  count = 0;
  readonly #space: Space;
  readonly #random: Random;
  readonly #isEndless: boolean;
  /** Each is used once, and then the next script that reaches its situation takes its place. */
  readonly #aims = new Map<string, Aim>();
  /** How often each situation, and each kind of act, has been aimed at. */
  readonly #tries = new Map<string, number>();
  /** For each workload and set of options that has been surveyed, how often each function succeeded. */
  readonly #surveys = new Map<string, ScriptObservation["successes"]>();
  readonly #failovers: number[] = [];
  readonly #allowance = new Allowance();
  readonly #recoveries: Recoveries;

  constructor(space: Space, seed: number, isEndless: boolean) {
    this.#space = space;
    this.#random = seededRandom(seed).fork("drawn");
    this.#isEndless = isEndless;
    this.reached = new Reached(Object.keys(space.system.logs?.events ?? {}));
    this.#recoveries = new Recoveries(this.reached, this.#allowance);
  }

  /** The situations that a trial need not report. */
  get known(): string[] {
    return [...this.reached.situations.keys()].filter((key) => this.#aims.has(key) || !this.#tries.has(key));
  }

  /** Gets the listed scripts too. */
  absorb(script: Job, result: ScriptObservation): void {
    const isFull = this.reached.situations.size >= MOST_SITUATIONS;
    const situations = (result.situations ?? []).filter(
      (each) => !isFull || this.reached.situations.has(keyOf(each)),
    );
    this.#allowance.operations += result.counts.operations;
    if (script.round) this.#failovers.push(...(result.failovers ?? []));
    if (result.acts === undefined) return;
    const isRepeatable = result.validity === "valid" && script.event !== "aimed";
    const telling = situations.filter(({ name }) => name !== LOG_LINE);
    const cost = costlyWritesIn(script.steps);
    this.reached.absorb(script.steps, { ...result, situations }, script.subject.requests);
    for (const situation of telling) {
      const key = keyOf(situation);
      this.#tries.set(key, this.#tries.get(key) ?? 0);
      // A script with many writes is worth running again only for a recovery that no cheaper script has shown.
      const rival = this.#aims.get(key)?.script.steps;
      const isWorthIt = cost === 0 || (isOfRecovery(situation) && (!rival || cost < costlyWritesIn(rival)));
      if (isRepeatable && isWorthIt && canAim(script.steps, situation))
        this.#aims.set(key, { situation, script });
    }
  }

  next(subject: Subject, { isOwed }: Tolerance): Pending {
    const random = this.#random.fork(this.count++);
    const store = this.#knowledge(subject, isOwed);
    const next =
      this.#recovery(subject, store, random.fork("recovery")) ??
      this.#aimed(subject, store, random) ??
      this.#fresh(subject, store, random);
    if (next.event !== "long") this.#allowance.spend(next.steps);
    return next;
  }

  missing(subject: Subject): Omission[] {
    return this.reached.missing(this.#knowledge(subject)).map(({ moves: _, ...omission }) => omission);
  }

  #knowledge({ style, faults, requests }: Subject, isSymmetric = true): Knowledge {
    const { calls, callsOfSnapshots, callsOfRequests, usualSync, events, writesPerSnapshot } = this.reached;
    const { admin } = this.#space.system;
    const { least, usual, most } = FAILOVER_SECONDS;
    const median = this.#failovers.toSorted((a, b) => a - b)[this.#failovers.length >> 1] ?? usual;
    return {
      ...style,
      ...{ calls, callsOfSnapshots, callsOfRequests, usualSync, events, writesPerSnapshot },
      ...{ faults, requests, isSymmetric },
      namedFaults: this.#space.namedFaults ? faults : [],
      lagForSnapshot: this.reached.lagForSnapshot,
      failoverSeconds: Math.min(most, Math.max(least, median)),
      joins:
        admin === undefined || admin.members
          ? "after its addition"
          : admin.add
            ? "before its addition"
            : "never",
    };
  }

  /** A workload without single calls gets none, since the writes of a random load cannot be counted. */
  #recovery({ operations }: Subject, store: Knowledge, random: Random): Pending | undefined {
    if (operations.single === undefined) return undefined;
    const script =
      this.#recoveries.long(store, random, !this.#isEndless && this.count % 2 === 0) ??
      this.#recoveries.next(store, random);
    if (script === undefined) return undefined;
    // The thresholds hold only for the settings with which they were measured.
    const options = this.#options({ faults: [] }, (_, [first]) => first as never);
    return {
      ...script,
      names: [script.event ?? ""],
      rank: RANKS.drawn,
      settings: { seed: random.below(SEEDS), ...options },
    };
  }

  #aimed(subject: Subject, store: Knowledge, random: Random): Pending | undefined {
    const aims = [...this.#aims.values()].filter(
      ({ script }) => script.subject === subject && this.#allowance.allows(script.steps),
    );
    const triesOf = (key: string): number => this.#tries.get(key) ?? 0;
    const untried = aims.filter(
      ({ situation }) => this.reached.isRareOnFile(situation) && !this.#tries.has(kindOf(situation)),
    );
    const isDue = ({ situation }: Aim): boolean => isOfRecovery(situation) && triesOf(keyOf(situation)) === 0;
    const share = AIMED_SHARE[untried.length > 0 ? "untried" : aims.some(isDue) ? "recovery" : "usual"];
    if (MOVES.restart.weight(store) === 0 || !random.chance(share)) return undefined;
    const keysOf = ({ situation }: Aim): string[] => [keyOf(situation), kindOf(situation)];
    const aim = pickWeighted(random, untried.length > 0 ? untried : aims, (each) => {
      const { situation } = each;
      // An everyday call, such as a sync of the log, is as rare in a phase as the event of that phase is.
      const act = situation.phase === undefined ? situation : { name: EVENT, target: situation.phase };
      const weight = (isOnFile(situation) ? 3 : 1) / Math.max(0.1, this.reached.frequency(act));
      return isDue(each) ? 3 * weight : keysOf(each).reduce((left, key) => left / (1 + triesOf(key)), weight);
    });
    if (aim === undefined) return undefined;
    // One call may be several situations, which one crash covers.
    const twins = aims.filter((each) => isSameAct(each, aim));
    for (const key of new Set(twins.flatMap(keysOf))) this.#tries.set(key, triesOf(key) + 1);
    for (const { situation } of twins) this.#aims.delete(keyOf(situation));
    const { rank, settings = {}, steps } = aim.script;
    const aimed = aimedAt(steps, aim.situation, store, random);
    return { rank, settings, event: "aimed", names: ["aimed"], steps: aimed, isTranslated: true };
  }

  #fresh(subject: Subject, store: Knowledge, random: Random): Pending {
    const weightOf = (kind: MoveKind): number => MOVES[kind].weight(store);
    const missing = this.reached.missing(store);
    const steered = missing.length > 0 && random.chance(STEERED_SHARE) ? random.pick(missing).moves : [];
    // Scripts have the usual write as often as two of the other operations.
    const operation = random.fork("operation").pick([undefined, undefined, ...subject.operations.further]);
    const kinds = steered.filter((kind) => weightOf(kind) > 0);
    for (let more = random.pick([1, 2, 2, 3, 3]) - kinds.length; more > 0; more--) {
      const drawn = pickWeighted(random, MOVE_KINDS, (kind) => (kinds.includes(kind) ? 0 : weightOf(kind)));
      if (drawn !== undefined) kinds.push(drawn);
    }
    // A snapshot has to carry the members too, which is where many changes go wrong.
    if (kinds.includes("members") && weightOf("snapshot") > 1 && random.chance(0.3)) kinds.push("snapshot");
    const larger = this.#space.nodes.filter((size) => size > store.nodes && size <= 5);
    const isLarger = larger.length > 0 && random.chance(kinds.includes("members") ? 0.5 : 0.1);
    const nodes = isLarger ? random.pick(larger) : store.nodes;
    const steps = drawScript({ ...store, nodes }, kinds, random, operation);
    if (subject.operations.single === undefined) {
      const wait = random.pick(SECONDS_OF_SESSIONS);
      steps.splice(2, 0, { wait });
      steps.push({ wait });
    }
    const faults = steps.flatMap(({ fault }) => fault ?? []);
    const rate = Math.ceil(OPERATIONS_PER_FAILOVER / store.failoverSeconds);
    const settings: PlanInput = {
      nodes,
      seed: random.below(SEEDS),
      ...(steps.some(({ load }) => load) && { rate, concurrency: 4 * nodes }),
      ...(random.chance(0.2) && { disk: { syncMs: random.pick([5, 20]) } }),
    };
    const script: Pending = {
      event: "drawn",
      names: [...new Set(kinds)],
      rank: RANKS.drawn,
      steps,
      settings,
    };
    const options = this.#options({ faults }, (_, values) => random.pick(values));
    return this.#withOptions(script, options, subject, operation);
  }

  /**
   * An option may take the `operation` away from the client. So the script gets the options only if a survey has shown the
   * operation under them, and otherwise keeps the defaults. That survey may take the place of the script.
   */
  #withOptions(
    script: Pending,
    options: PlanInput,
    { workload, style }: Subject,
    operation?: string,
  ): Pending {
    const key = JSON.stringify([workload, options]);
    const isClientFixed = Object.keys(options).length === 0 || builtins.systems.includes(this.#space.system);
    if (operation === undefined || isClientFixed || this.#surveys.get(key)?.[operation])
      return { ...script, settings: { ...script.settings, ...options } };
    if (this.#surveys.has(key) || this.#surveys.size * SCRIPTS_PER_SURVEY > this.count) return script;
    this.#surveys.set(key, {});
    const { steps, settings } = surveyOf(style);
    const learn: Pending["learn"] = ({ successes }) => void this.#surveys.set(key, successes);
    return { rank: RANKS.drawn, steps, settings: { ...settings, ...options }, learn };
  }

  /** The system's own settings, as a hunt draws them. */
  #options(
    { faults }: Pick<Knowledge, "faults">,
    pick: <Value>(label: string, values: readonly Value[]) => Value,
  ): PlanInput {
    const { system, fixed } = this.#space;
    const given = settingsOf(fixed, system.name);
    const network = NetworkOptions.parse(fixed.network ?? {});
    const drawn = drawOptions(system.swarm ?? {}, { pick, given, faults, network, input: fixed });
    return Object.keys(drawn).length === 0 ? {} : { [system.name]: { ...drawn, ...given } };
  }
}

function isSameAct(one: Aim, other: Aim): boolean {
  const placeOf = ({ situation }: Aim): string =>
    [kindOf(situation), situation.step, situation.nodes, situation.nth].join();
  return one.script === other.script && placeOf(one) === placeOf(other);
}
