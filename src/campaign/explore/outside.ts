/**
 * The cases of work outside of requests. Their step is no operation: a replica restarts, or time passes. Each call that
 * follows is a site, which gets its faults, and an operation in between. The serial runs have the same step.
 */

import { kindOfCall, serviceName } from "../../../core/cluster/traffic/remote-calls.ts";
import { BACKGROUND, type CallFault, Case, RESTART, type Step } from "../../../core/plan/case.ts";
import { RETRY_MS } from "../../../core/runner/case.ts";
import { followsCall } from "../../../protocols/wire/errors/names.ts";
import type { Rules } from "./cases.ts";
import {
  at,
  DOWN_MS,
  HOLD_MS,
  IDLE_STATEMENT,
  LEAST_GAP_MS,
  LONG_MS,
  MOST_POLLS,
  type Ranked,
  RETRYING_MS,
} from "./events.ts";
import { type Choice, lacking, nearest, type Operation, stepOf } from "./operations.ts";
import { type Clocks, ENDS_TRANSACTION, type Idle, MOST_OF_A_KIND } from "./profile.ts";
import { LONGEST_PREFIX, type Scene } from "./scenes.ts";
import { MARGIN_MS, type Site, type Sites } from "./sites.ts";
import type { Survey } from "./trial.ts";

interface Host extends Rules {
  gapOf(choices: readonly Choice[]): number;
  readsAfter(done: readonly Choice[], focus: number): Step[];
  isCompound(operation: Operation): boolean;
}

/** The restarts of one node, or the background work of all. */
interface Work {
  readonly node?: string;
  /** Its sites before any write, once they are known. */
  bare?: readonly Site[];
  /** For each name of a site, its signatures that have cases after a write. */
  readonly taken: Map<string, Set<string>>;
}

/** What a case does before its step, and how long the timers need to do their work again. */
interface Setting {
  readonly work: Work;
  readonly write?: Scene;
  readonly idleMs?: number;
  /** What followed each step of the prefix in the run that showed the site. */
  readonly gapMs?: number;
}

/** After the likely faults and races of operations. */
const RANK = 18;
/** That of the run which shows the timers: before the operations are tried after prefixes. */
const TIMERS_RANK = 13;
/** Before all else, for a program that watches: a write between its first read and its watch is easily missed. */
const FIRST = -1;
/**
 * A program that exits early in its start is restarted, and a later exit is a finding. So only the calls of the first
 * seconds get faults, and a late reply comes in time for an exit, though after the usual timeout of 5 s.
 */
const START = { lastCallMs: 3_000, lateMs: 6_000 };
/** A poll with a longer period may be that of a sweep, which waits for an expiry that no call names. */
const SLOW = { periodMs: 15_000, expiryMs: 1_100_000 };
/** A wait may cost so many events of the simulator. */
const MOST_EVENTS = 60_000;
/** So many writes run in the middle of a site. */
const PARTNERS = 2;
const NO_CLOCKS: Clocks = { timerMs: 0, leaseMs: 0 };

export class Outside {
  /** The kinds of call that have cases, and those of the sites that have none. */
  readonly faulted = new Set<string>();
  readonly skipped = new Set<string>();
  readonly restarts: boolean;
  /** The shortest wait for background work after a write. */
  reachMs = LONG_MS;
  /** With the calls of slow timers, which would pass for the late work of an operation that has a long prefix. */
  idle: Idle;
  readonly #survey: Survey;
  readonly #scenes: ReadonlyMap<Operation, readonly Scene[]>;
  readonly #host: Host;
  readonly #works: readonly Work[];
  /** For each write, its first scene that succeeds. */
  readonly #writes = new Map<Operation, Scene>();
  readonly #waits: number[] = [];
  readonly #watches: boolean;
  #eventsPerMs: number;

  constructor(survey: Survey, scenes: ReadonlyMap<Operation, readonly Scene[]>, host: Host) {
    const { callers = [], clocks = NO_CLOCKS, events = 0, polls } = survey;
    this.idle = survey.idle;
    this.#survey = survey;
    this.#scenes = scenes;
    this.#host = host;
    this.#watches = clocks.hasWatches === true;
    this.#eventsPerMs = events / LONG_MS;
    this.restarts = host.allows("kill");
    const background: Work = { taken: new Map() };
    const restarts = this.restarts ? callers.map((node): Work => ({ node, taken: new Map() })) : [];
    this.#works = callers.length > 0 ? [...restarts, background] : [];
    for (const work of restarts) this.#learn({ work }, 0, ({ all }) => this.#learnedBare(work, all));
    if (callers.length === 0 || (polls.length === 0 && clocks.timerMs === 0)) background.bare = [];
    else {
      const ms = this.#affordable(2 * clocks.timerMs);
      this.#learn({ work: background }, ms, (sites) => {
        // Both runs have paid for a boot, so only their difference is the price of waiting.
        if (ms > 2 * LONG_MS) this.#eventsPerMs = Math.max(0, sites.events - events) / (ms - LONG_MS);
        this.idle = { ...sites.idle, ...survey.idle };
        this.#learnedBare(background, sites.all);
      });
    }
  }

  /** To be called with each scene that gets cases. */
  meet(scene: Scene): void {
    const { choice, profile, prefix } = scene;
    if (choice.operation.isRead || profile.error !== undefined || prefix.length >= LONGEST_PREFIX) return;
    if (this.#writes.has(choice.operation)) return;
    this.#writes.set(choice.operation, scene);
    for (const work of this.#works) if (work.bare !== undefined) this.#learnAfter(work, scene);
  }

  #learnedBare(work: Work, sites: readonly Site[]): void {
    const own = this.#ofPrograms(sites);
    work.bare = own;
    for (const write of this.#writes.values()) this.#learnAfter(work, write);
    for (const site of own.filter(({ name }, i) => own.findIndex((each) => each.name === name) === i)) {
      const periodMs = work.node === undefined ? site.periodMs || site.atMs : 0;
      const isNeeded = (): boolean => work.node === undefined || !work.taken.has(site.name);
      this.#addCases({ work, idleMs: 2 * periodMs }, site, own, isNeeded);
    }
  }

  /** A write may give a start something to load, and a timer something to do. */
  #learnAfter(work: Work, write: Scene): void {
    const bare = work.bare ?? [];
    const ms = work.node === undefined ? this.#waitAfter(write, bare) : 0;
    if (work.node === undefined) {
      this.#waits.push(ms);
      this.reachMs = Math.min(...this.#waits);
    }
    if (work.node === undefined ? ms <= LONG_MS : bare.every(({ isRoutine }) => isRoutine)) return;
    const gapMs = this.#host.gapOf(prefixOf(write));
    this.#learn({ work, write, gapMs }, ms, ({ all }) => {
      const sites = this.#ofPrograms(all);
      const isNew = ({ signature }: Site): boolean => !bare.some((each) => each.signature === signature);
      // The work of the first seconds is the operation's own.
      const isDue = ({ atMs }: Site): boolean => work.node !== undefined || atMs >= LONG_MS;
      if (!sites.some(isNew)) return;
      for (const site of sites.filter(isDue)) {
        const taken = work.taken.get(site.name) ?? new Set();
        // All calls of a start matter more once there is data, but a poll only when it finds some.
        if (taken.has(site.signature) || !(isNew(site) || (work.node !== undefined && taken.size === 0)))
          continue;
        if (taken.size === MOST_OF_A_KIND) continue;
        work.taken.set(site.name, taken.add(site.signature));
        this.#addCases({ work, write, gapMs, idleMs: ms }, site, sites);
      }
    });
  }

  /** Long enough for what the write has left to expire, and for two turns of each timer. */
  #waitAfter({ profile: { clocks = NO_CLOCKS } }: Scene, polls: readonly Site[]): number {
    const { timerMs, leaseMs } = clocks;
    const hasOwnTimer = timerMs > (this.#survey.clocks ?? NO_CLOCKS).timerMs;
    const periodMs = Math.max(0, ...polls.map((each) => each.periodMs || each.atMs));
    const expiryMs =
      periodMs >= SLOW.periodMs ? Math.max(leaseMs, SLOW.expiryMs) : polls.length > 0 ? leaseMs : 0;
    return this.#affordable(Math.max(expiryMs, hasOwnTimer ? timerMs : 0) + 2 * periodMs);
  }

  #affordable(ms: number): number {
    const pollsPerMs = Object.values(this.#survey.idle).reduce(
      (sum, period) => sum + 1 / Math.max(1, period),
      0,
    );
    return Math.round(
      Math.max(LONG_MS, Math.min(ms, MOST_POLLS / pollsPerMs, MOST_EVENTS / this.#eventsPerMs)),
    );
  }

  #ofPrograms(sites: readonly Site[]): Site[] {
    return sites.filter(({ from }) => this.#survey.callers?.some((node) => serviceName(node) === from));
  }

  #learn({ work: { node }, write, gapMs }: Setting, ms: number, learnSites: (sites: Sites) => void): void {
    const prefix = prefixOf(write);
    const step = node === undefined ? { f: BACKGROUND, value: ms } : { f: RESTART, value: node };
    const usual = write !== undefined ? RANK + 1 : node === undefined ? TIMERS_RANK : RANK;
    this.#host.add({
      f: step.f,
      rank: this.#watches && node !== undefined ? FIRST : usual,
      build: () =>
        Case.parse({
          before: prefix.map((each, i) => stepOf(each, i)),
          during: [step],
          gapMs,
          settleMs: node === undefined ? 0 : START.lastCallMs,
          compare: false,
        }),
      learnSites,
    });
  }

  #addCases(setting: Setting, site: Site, all: readonly Site[], isNeeded?: () => boolean): void {
    const { work, write } = setting;
    const kind = kindOfCall(site);
    const isStart = work.node !== undefined;
    // One login stands for a dependency that cannot be reached.
    if (site.isRoutine && site !== all.find(({ to }) => to === site.to)) return;
    if (write === undefined && site.periodMs > 0 && this.#isFaultedAsWork(kind))
      return void this.faulted.add(kind);
    if (isStart && site.atMs > START.lastCallMs) return void this.skipped.add(kind);
    const add = (event: CallFault["action"] | "race", { fault, rank }: Ranked, partner?: Choice): void => {
      if (event !== "race" && !this.#host.allows(event)) return;
      if (event !== "race") this.faulted.add(kind);
      const isFirst = this.#watches && isStart && event === "race" && rank === 0 && write !== undefined;
      this.#host.add({
        f: isStart ? RESTART : BACKGROUND,
        event,
        rank: isFirst ? FIRST : RANK + 2 + rank + (write === undefined ? 4 : 0),
        build: () => this.#caseOf(setting, site, fault, partner, !isFirst),
        isNeeded,
      });
    };
    for (const each of faultsAt(site, isStart ? START.lateMs : LONG_MS)) add(each.fault.action, each);
    if (site.isRoutine || [IDLE_STATEMENT, ENDS_TRANSACTION].some((each) => each.test(site.operation)))
      return;
    const partners = this.#partnersOf(setting).slice(0, isStart || write !== undefined ? PARTNERS : 1);
    for (const [i, partner] of partners.entries()) {
      const holdMs = Math.min(HOLD_MS.most, HOLD_MS.least + this.#host.gapOf([partner]));
      const [held] = [...at(site, "late-reply", 2 * i, holdMs), ...at(site, "late-request", 2 * i, holdMs)];
      if (held !== undefined) add("race", held, partner);
      // A subscription that is made again may miss what has happened meanwhile.
      if (isStart && i === 0)
        for (const each of at(site, "lost-request", 8)) add("lost-request", each, partner);
    }
  }

  /** Whether a poll of this kind gets faults when it finds the work of an operation. */
  #isFaultedAsWork(kind: string): boolean {
    return [...this.#scenes.values()]
      .flat()
      .some(({ profile }) => profile.calls.some((call) => call.isLate && kindOfCall(call) === kind));
  }

  /** The writes that can follow the prefix, first its own. That takes another value, so that it changes something. */
  #partnersOf({ write }: Setting): Choice[] {
    const prefix = prefixOf(write);
    const others = [...this.#writes.values()]
      .filter((each) => each !== write && lacking(each.choice.operation, prefix).length === 0)
      .sort((a, b) => b.choice.operation.needs.length - a.choice.operation.needs.length)
      .map(({ choice }) => (write && nearest(choice.operation, write.choice)[0]) ?? choice);
    const twin = write && (nearest(write.choice.operation, write.choice)[1] ?? write.choice);
    return [...(twin ? [twin] : []), ...others].slice(0, PARTNERS);
  }

  /** A write in the end shows a watch or a worker that has died, but may repair a copy that has missed the partner's. */
  #caseOf(
    setting: Setting,
    { atMs, leadMs }: Site,
    fault: CallFault,
    partner: Choice | undefined,
    writesLast: boolean,
  ): Case {
    const { work, write, idleMs } = setting;
    const { entry, replicas } = this.#survey;
    const prefix = prefixOf(write);
    const last = this.#partnersOf(setting)
      .filter((each, _, all) => all.length === 1 || each.operation !== partner?.operation)
      .slice(0, writesLast ? 1 : 0);
    const done = [...prefix, ...(partner ? [partner] : []), ...last];
    // A program may serve before it has made all the calls of its start.
    const gapMs = Math.max(
      this.#host.gapOf(done),
      work.node === undefined ? 0 : LEAST_GAP_MS * Math.ceil((2 * atMs) / LEAST_GAP_MS),
    );
    // A timer does not wait for the case, so the prefix takes as long as it did when the site was seen.
    const waitMs = setting.gapMs ?? RETRY_MS;
    const lead = { f: BACKGROUND, value: Math.max(0, leadMs - gapMs), waitMs };
    const step =
      work.node === undefined
        ? { f: BACKGROUND, value: leadMs > 0 ? 2 * MARGIN_MS : atMs + HOLD_MS.least }
        : { f: RESTART, value: work.node };
    // Thread 0 talks to the replica that restarts, and waits until it serves.
    const thread = replicas === 1 && work.node !== undefined && serviceName(work.node) === entry ? 0 : 1;
    const isAsynchronous = this.#host.gapOf(done) > LEAST_GAP_MS;
    return Case.parse({
      before: [
        ...prefix.map((each, i) => ({ ...stepOf(each, i), ...(i > 0 && { waitMs }) })),
        ...(leadMs > 0 ? [lead] : []),
      ],
      during: [step, ...(partner ? [stepOf(partner, prefix.length, thread)] : [])],
      faults: [fault],
      after: last.map((each) => stepOf(each, done.length - 1)),
      reads: this.#host.readsAfter(
        done.length > 0 ? done : this.#anyChoice(),
        Math.max(0, prefix.length - 1),
      ),
      gapMs,
      settleMs: Math.min(LONG_MS, 2 * gapMs + RETRYING_MS),
      ...(idleMs && { idleMs }),
      rereadMs: gapMs,
      isAsynchronous,
      compare: this.#host.compares && !(partner !== undefined && this.#host.isCompound(partner.operation)),
    });
  }

  /** Reads take their arguments from an operation. */
  #anyChoice(): Choice[] {
    return this.#survey.operations.slice(0, 1).map((operation) => ({ operation, variant: 0 }));
  }
}

function prefixOf(write: Scene | undefined): Choice[] {
  return write === undefined ? [] : [...write.prefix, write.choice];
}

/** One event of each sort. After a read, the caller cannot tell whether its request or the reply was lost. */
function faultsAt(site: Site, lateMs: number): Ranked[] {
  const { errors, mayWrite, isRoutine, operation } = site;
  if (isRoutine || IDLE_STATEMENT.test(operation)) return at(site, "lost-request", 10);
  const failed = (error: string | undefined, rank: number): Ranked[] =>
    error === undefined ? [] : at(site, "error", rank, 0, { error });
  return [
    ...at(site, "lost-request", 3),
    ...failed(
      errors.find((each) => !followsCall(each)),
      4,
    ),
    ...at(site, "late-reply", 9, lateMs),
    ...(mayWrite
      ? [
          ...at(site, "kill", 1, DOWN_MS),
          ...at(site, "lost-reply", 2),
          ...failed(errors.find(followsCall), 7),
          ...at(site, "closed-reply", 8),
        ]
      : []),
  ];
}
