/** The cases of one workload: each event at each call of each of its scenes. */

import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { type CallFault, Case, EFFECTS, type Step } from "../../../core/plan/case.ts";
import {
  at,
  faultsAt,
  furtherFaults,
  gapAfter,
  gapsAt,
  HOLD_MS,
  IN_A_ROW,
  isSerializable,
  LEAST_GAP_MS,
  LONG_MS,
  lastingFault,
  MOST_POLLS,
  mayConflict,
  type Ranked,
  RETRYING_MS,
  stallsAt,
} from "./events.ts";
import {
  type Choice,
  lacking,
  nearest,
  type Operation,
  readsAfter,
  serialsOf,
  stepOf,
} from "./operations.ts";
import { Outside } from "./outside.ts";
import type { Profile } from "./profile.ts";
import { type Draft, isCaching, type Scene, Scenes } from "./scenes.ts";
import type { Sites } from "./sites.ts";
import { SlowPolls } from "./slow-polls.ts";
import type { Survey } from "./trial.ts";
import { MOST_REPEATS } from "./variants.ts";

/** A case that is yet to run. It is built only then, since an application has many thousands. */
export interface Pending {
  readonly rank: number;
  /** Its operation, and what happens to it; a run that only learns has no event. */
  readonly f: string;
  readonly event?: CallFault["action"] | "race" | "second fault" | "lasting fault";
  build(): Case;
  learn?(profile: Profile): void;
  /** The same for work outside of requests. */
  learnSites?(sites: Sites): void;
  /** It is dropped once other runs have shown what it would. */
  readonly isNeeded?: (() => boolean) | undefined;
}

interface Repeated extends Scene {
  /** How often the client repeats the operation while it fails. */
  readonly repeats?: number;
}

interface Partner {
  readonly choice: Choice;
  readonly thread: number;
  readonly waitMs?: number;
  /** Whether it repeats the first operation with the same unique arguments. */
  readonly isRetry?: boolean;
}

export interface Rules {
  readonly compares: boolean;
  allows(action: CallFault["action"]): boolean;
  add(pending: Pending): void;
}

const LEARNING_RANK = 10;
const DEPTH_RANK = 4;
/** That of the events which a call seems not to need. */
const LAST_RANK = 40;
/** What is added for a race that can differ only by something that no call shows. */
const SERIALIZABLE_RANK = 20;
/** A write races with so many variants of itself. */
const TWINS = 4;
/** A case waits for late duplicates for about so many polls. */
const POLLS = 150;

export class Cases {
  readonly survey: Survey;
  readonly found: Scenes;
  readonly outside: Outside;
  readonly polls: SlowPolls;
  /** For each operation that was run, its scenes. */
  readonly scenes = new Map<Operation, Scene[]>();
  /** The writes whose work takes too long to repeat them `MOST_REPEATS` times. */
  readonly slow = new Set<Operation>();
  readonly #rules: Rules;
  readonly #seen = new Set<string>();

  constructor(survey: Survey, rules: Rules) {
    this.survey = survey;
    this.#rules = rules;
    this.outside = new Outside(survey, this.scenes, {
      ...rules,
      gapOf: (choices) => this.#gapOf(choices),
      readsAfter: (done, focus) => this.#readsAfter(done, focus),
      isCompound: (operation) => this.isCompound(operation),
    });
    this.polls = new SlowPolls(survey, {
      add: rules.add,
      opening: (draft) => ({ before: this.#before(draft), gapMs: this.#gapOf(draft.prefix) }),
      readsAfter: (done, focus) => this.#readsAfter(done, focus),
    });
    this.found = new Scenes(survey.operations, this.scenes, {
      run: (draft, learn, isNeeded) => this.#run(draft, learn, isNeeded),
      keep: (scene) => this.#addCases(scene),
      race: (scene) => this.#addOneRace(scene),
    });
  }

  /** An operation of several requests is not atomic, and no serial run explains its parts. */
  isCompound(operation: Operation): boolean {
    const requests = this.scenes.get(operation)?.[0]?.profile.requests ?? [];
    return requests.filter(({ mayWrite }) => mayWrite || operation.isRead).length > 1;
  }

  #isNew(...key: unknown[]): boolean {
    return this.#seen.size < this.#seen.add(JSON.stringify(key)).size;
  }

  #run(draft: Draft, learn: (profile: Profile) => void, isNeeded: Pending["isNeeded"]): void {
    const { prefix, choice, depth, seeksLimit } = draft;
    const { f, isRead } = choice.operation;
    // Repeating a write finds the state in which it last succeeds: the last seat, an empty account.
    const most = seeksLimit ? MOST_REPEATS : IN_A_ROW;
    const repeats = isRead ? 2 : Math.min(most, serialsOf(choice) - prefix.length - 1);
    // In a long run, the workers must keep up.
    const waitMs = seeksLimit ? this.#gapOf([choice]) : LEAST_GAP_MS;
    if (seeksLimit && repeats * waitMs * this.#pollsPerMs() > MOST_POLLS) {
      this.slow.add(choice.operation);
      return;
    }
    this.#rules.add({
      f,
      rank: LEARNING_RANK + DEPTH_RANK * depth + Number(isRead),
      build: () =>
        Case.parse({
          before: this.#before(draft),
          during: [stepOf(choice, prefix.length)],
          after: Array.from({ length: repeats }, (_, i) => ({
            ...stepOf(choice, prefix.length + 1 + i),
            waitMs,
          })),
          gapMs: this.#gapOf([...prefix, choice]),
          settleMs: depth === 0 ? LONG_MS : this.#patienceFor([choice]),
          compare: false,
        }),
      learn: (profile) => (seeksLimit ? learn(profile) : this.polls.weigh({ ...draft, profile }, learn)),
      isNeeded,
    });
  }

  #addCases(scene: Scene): void {
    const { operation } = scene.choice;
    const isFirst = this.scenes.get(operation)?.length === 1;
    this.#addFaults(scene);
    this.#addTwins(scene);
    this.outside.meet(scene);
    for (const [other, scenes] of this.scenes) {
      if (other === operation) continue;
      this.#addPairs(scene, scenes[0] as Scene);
      if (isFirst) for (const earlier of scenes) this.#addPairs(earlier, scene);
    }
  }

  /** The races of a scene with another operation. */
  #addPairs(scene: Scene, other: Scene): void {
    const { prefix, choice, profile } = scene;
    const { operation } = other.choice;
    const near = nearest(operation, choice);
    const conflicts = mayConflict(profile, other.profile);
    if (lacking(operation, prefix).length > 0 || (operation.isRead && choice.operation.isRead)) return;
    const rank = (conflicts ? 5 : 30) + (operation.isRead && !isCaching(other) ? 20 : 0);
    // A cache may lie in memory, where no call shows it.
    const shared = conflicts && !isCaching(scene) && !isCaching(other) ? other.profile : undefined;
    for (const [i, partner] of near.slice(0, operation.isRead ? 1 : 2).entries())
      this.#addRaces(scene, partner, rank + 5 * i, shared);
  }

  #addFaults(scene: Scene): void {
    const { profile, choice } = scene;
    const { retries, isRead } = choice.operation;
    const ofClient = retries ? profile.requests.slice(-1).flatMap((call) => at(call, "lost-reply", 6)) : [];
    const likely = [...ofClient, ...faultsAt(profile)];
    for (const { fault, rank } of spread(this.#completed(likely, scene, "late-request", LONG_MS, "fault")))
      this.#add(scene, fault.action, rank + (isRead ? 4 : 0), [fault]);
  }

  #addTwins(scene: Scene): void {
    const { choice, profile } = scene;
    const { operation } = choice;
    if (operation.isRead) return;
    const near = nearest(operation, choice);
    // Another value for the same object, and another object with the same value, show different mistakes.
    const changed = (twin: Choice): string => {
      const [own, its] = [choice, twin].map((each) => Object(stepOf(each, 0).value));
      return Object.keys(own)
        .filter((name) => JSON.stringify(own[name]) !== JSON.stringify(its[name]))
        .join();
    };
    const changes = near.map(changed);
    const distinct = near.filter((_, i) => i < 2 || changes.indexOf(changes[i] as string) === i);
    // The first twin also looks for what lies in memory, so none of its races waits.
    for (const [i, twin] of distinct.slice(0, scene.isSpare ? 2 : TWINS).entries())
      this.#addRaces(scene, twin, 2 * i, i > 0 ? profile : undefined);
    if (operation.retries) this.#addRaces(scene, choice, 1, undefined, true);
    // Two that start together also race for what is no call, such as a file or a variable.
    for (const { fault, rank } of profile.requests
      .slice(0, 1)
      .flatMap((call) => at(call, "late-request", 15, 1)))
      this.#add(scene, "race", rank, [fault], { choice, thread: this.survey.replicas });
    const { entry, replicas } = this.survey;
    const canPause = (service: string): boolean =>
      this.#rules.allows("pause") && (service !== entry || replicas > 1);
    const forMs = LONG_MS + this.#holdOf([choice]);
    // After the last call, nothing is left to do with a lease that has expired.
    const midway = { ...scene, profile: { ...profile, calls: profile.calls.slice(0, -1) } };
    const stalls = this.#completed(stallsAt(profile, canPause, forMs), midway, "late-reply", forMs, "stall");
    for (const { fault, rank } of spread(stalls))
      for (const [i, twin] of near.slice(0, rank < 20 ? 2 : 1).entries())
        this.#add(scene, fault.action, rank + 5 * i, [fault], { choice: twin, thread: 1, waitMs: LONG_MS });
  }

  /** The likeliest race of a scene with itself, if it has a write after another call. */
  #addOneRace(scene: Scene): void {
    const { choice, profile } = scene;
    const [gap] = gapsAt(profile, this.#holdOf([choice])).sort((a, b) => a.rank - b.rank);
    if (gap !== undefined && profile.calls.slice(1).some(({ mayWrite }) => mayWrite))
      this.#add(scene, "race", LAST_RANK, [gap.fault], { choice, thread: 1 });
  }

  /**
   * Thread 1 talks to another replica if there is one, and the thread after the last replica's to the first. Given the
   * profile of the `partner`, the races that its calls make serializable come later.
   */
  #addRaces(scene: Scene, choice: Choice, extra: number, partner?: Profile, isRetry = false): void {
    const forMs = this.#holdOf([choice]);
    const gaps = this.#completed(
      gapsAt(scene.profile, forMs),
      scene,
      "late-reply",
      forMs,
      choice.operation.f,
    );
    const ranked = gaps.map(({ fault, rank }) => ({
      fault,
      rank: rank + (partner && isSerializable(scene.profile, fault, partner) ? SERIALIZABLE_RANK : 0),
    }));
    for (const { fault, rank } of spread(ranked))
      for (const thread of new Set([1, this.survey.replicas]))
        this.#add(scene, "race", rank + extra + (thread > 1 ? 8 : 0), [fault], { choice, thread, isRetry });
  }

  /**
   * A call's first word suggests which events it needs, but a SELECT may write, and code runs after a BEGIN too. So each
   * kind of call that `likely` leaves out gets the event all the same, once for each `purpose`.
   */
  #completed(
    likely: readonly Ranked[],
    { choice, profile }: Scene,
    action: CallFault["action"],
    forMs: number,
    purpose: string,
  ): Ranked[] {
    const isNew = ({ fault }: Ranked): boolean =>
      this.#isNew("event", choice.operation.f, purpose, action, kindOfCall(fault));
    // A pause of the caller holds its reply back too.
    for (const each of likely) if ([action, "pause"].includes(each.fault.action)) isNew(each);
    return [...likely, ...profile.calls.flatMap((call) => at(call, action, LAST_RANK, forMs)).filter(isNew)];
  }

  #add(
    scene: Repeated,
    event: Required<Pending>["event"],
    rank: number,
    faults: readonly CallFault[],
    partner?: Partner,
  ): void {
    if (event !== "race" && !faults.every(({ action }) => this.#rules.allows(action))) return;
    const { prefix, choice, depth, profile } = scene;
    // After a long prefix, only a first variant has unique arguments left.
    if (partner !== undefined && serialsOf(partner.choice) <= prefix.length + 1) return;
    const isRefused =
      profile.error !== undefined ||
      (!choice.operation.isRead && profile.calls.every(({ mayWrite }) => !mayWrite));
    this.#rules.add({
      f: choice.operation.f,
      event,
      rank: rank + DEPTH_RANK * depth + (isRefused ? 15 : 0),
      build: () => this.#caseOf(scene, faults, partner, event === "race"),
      learn: (faulty) => {
        if (faults.length > 1 || partner !== undefined) return;
        const lasting = lastingFault(faults[0] as CallFault, profile, faulty);
        if (lasting && this.#isNew("lasting", choice.operation.f, event))
          this.#add({ ...scene, repeats: lasting.repeats }, "lasting fault", 19, lasting.faults);
        const known = new Set(profile.calls.map(kindOfCall));
        const reads = faulty.calls.filter(
          (call) => !call.mayWrite && !call.isRoutine && !known.has(kindOfCall(call)),
        );
        const unlikely = reads.flatMap((call) => at(call, "lost-request", LAST_RANK));
        for (const further of [...furtherFaults(profile, faulty), ...unlikely]) {
          const isSame = faults.some(
            (each) => kindOfCall(each) === kindOfCall(further.fault) && each.nth >= further.fault.nth,
          );
          if (
            !isSame &&
            this.#isNew("further", choice.operation.f, further.fault.action, kindOfCall(further.fault))
          )
            this.#add(scene, "second fault", further.rank, [...faults, further.fault]);
        }
      },
    });
  }

  /** A write is made once more in the end, which shows what no read does: a lock that is kept, a poisoned connection. */
  #caseOf(
    scene: Repeated,
    faults: readonly CallFault[],
    partner: Partner | undefined,
    isRace: boolean,
  ): Case {
    const { prefix, choice } = scene;
    const first = { ...stepOf(choice, prefix.length), ...(scene.repeats && { repeats: scene.repeats }) };
    const acting = partner === undefined ? [choice] : [choice, partner.choice];
    const second = partner && {
      ...stepOf(partner.choice, prefix.length + (partner.isRetry ? 0 : 1), partner.thread),
      ...(partner.waitMs && { waitMs: partner.waitMs }),
    };
    const done = [...prefix, ...acting];
    const gapMs = this.#gapOf(done);
    const isAsynchronous = this.#gapOf(acting) > LEAST_GAP_MS;
    // A job whose worker was cut off may look done, and come back much later.
    const mayRedeliver = faults.some(
      (fault) =>
        ["kill", "lost-reply", "closed-reply", "lost-request"].includes(fault.action) &&
        scene.profile.calls.some(
          (call) => call.isLate && call.mayWrite && kindOfCall(call) === kindOfCall(fault),
        ),
    );
    const poll = partner && this.#pollOf(scene.profile, this.#holdOf([partner.choice]));
    return Case.parse({
      before: this.#before(scene),
      during: second === undefined ? [first] : [first, second],
      faults,
      after: choice.operation.isRead ? [] : [stepOf(choice, done.length)],
      reads: this.#readsAfter(done, prefix.length),
      gapMs,
      settleMs: mayRedeliver
        ? this.#patienceFor(done)
        : isRace
          ? gapMs
          : Math.min(LONG_MS, 2 * gapMs + RETRYING_MS),
      rereadMs: gapMs,
      isAsynchronous,
      ...(poll && { latePoll: [poll] }),
      compare:
        this.#rules.compares &&
        !acting.some(({ operation }, i) => (i === 0 || !operation.isRead) && this.isCompound(operation)),
    });
  }

  /** Delays the poll that leads to the late calls. A quick worker gets its reply even before the client does. */
  #pollOf({ calls }: Profile, forMs: number): CallFault | undefined {
    const early = calls.slice(0, calls.findIndex(({ isLate, isRoutine }) => isLate && !isRoutine) + 1);
    const poll = early.findLast((call) => this.survey.polls.includes(kindOfCall(call)));
    return poll && at(poll, "late-request", 0, forMs)[0]?.fault;
  }

  /** On two replicas, if there are two. */
  #readsAfter(done: readonly Choice[], focus: number): Step[] {
    const { operations, reads: whole, replicas } = this.survey;
    const reads = [
      ...readsAfter(done, focus, operations),
      ...whole.map((f) => ({ f, value: null, thread: 0 })),
    ];
    const elsewhere =
      replicas > 1 ? reads.filter(({ f }) => f !== EFFECTS).map((step) => ({ ...step, thread: 1 })) : [];
    return [...reads, ...elsewhere].slice(0, 200);
  }

  #before({ prefix, choice, isWarm }: Draft): Step[] {
    const possible = this.survey.operations.filter((each) => lacking(each, prefix).length === 0);
    return [
      ...prefix.map((each, i) => stepOf(each, i)),
      ...(isWarm
        ? readsAfter(
            [choice],
            0,
            possible.map((each) => ({ ...each, needs: [] })),
          )
        : []),
    ];
  }

  #gapOf(choices: readonly Choice[]): number {
    const scenes = choices.flatMap(({ operation }) => this.scenes.get(operation) ?? []);
    return gapAfter(Math.max(0, ...scenes.map(({ profile }) => profile.lagMs)));
  }

  #holdOf(choices: readonly Choice[]): number {
    return Math.min(HOLD_MS.most, HOLD_MS.least + this.#gapOf(choices));
  }

  #patienceFor(choices: readonly Choice[]): number {
    return Math.max(this.#gapOf(choices), Math.min(LONG_MS, Math.round(POLLS / this.#pollsPerMs())));
  }

  #pollsPerMs(): number {
    return Object.values(this.survey.idle).reduce((sum, period) => sum + 1 / Math.max(1, period), 0);
  }
}

/** Events of one rank take turns with those of other operations, so that one with many calls does not hold them up. */
function spread(events: readonly Ranked[]): Ranked[] {
  return events.map((event, i) => ({
    ...event,
    rank:
      event.rank +
      events
        .slice(0, i)
        .filter(({ rank, fault }) => rank === event.rank && fault.action === event.fault.action).length,
  }));
}
