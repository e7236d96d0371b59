/** What the scripts of a search have reached, what that says of the store, and what is missing. */

import { LOG_LINE } from "../../../../../core/cluster/activity.ts";
import type { Omission } from "../../../../../core/scope.ts";
import type { Step } from "../../../../../core/script/steps.ts";
import { kindOf } from "../../../../../nemesis/aimed/system-calls.ts";
import { counted } from "../../../../../reports/html/format.ts";
import { MORE_TIME } from "../../../scope.ts";
import type { ScriptObservation } from "../trial.ts";
import type { MoveKind } from "./moves.ts";
import { EVENT, isOnFile, keyOf, type Situation, type State } from "./situations.ts";
import { Bisection } from "./sizes.ts";
import { type Knowledge, PARTIAL_WRITE } from "./sketch.ts";

/** An important situation that no script has reached, with the moves that lead there. */
interface Missing extends Omission {
  readonly moves: readonly MoveKind[];
}

/** What a scope calls each of these faults, if the scripts lack it. */
export const REQUESTS = {
  snapshot: "a snapshot on request",
  membership: "a change of members",
  transfer: "a transfer of leadership",
} as const;

const SNAPSHOT = "a snapshot";
const TRUNCATION = "a log truncation during a change of members";
const RESTORED = "snapshot-restored";
/** The position of the write with which each drawn script opens. */
const FIRST_WRITE = 1;
const RECIPIENTS: readonly (readonly [State, string])[] = [
  ["lagging", "a snapshot sent to a follower that fell behind"],
  ["former leader", "a snapshot sent to a former leader"],
  ["joined", "a snapshot sent to a new member"],
];

/** The important situations that lie inside a store, and are no requests. */
export const MILESTONES: readonly string[] = [SNAPSHOT, ...RECIPIENTS.map(([, what]) => what), TRUNCATION];

export class Reached {
  /** The first instance of each situation. */
  readonly situations = new Map<string, Situation>();
  writesPerSnapshot: number | undefined;
  /** The most writes in a row that a script has made. */
  mostWrites = 0;
  /** How many scripts have been watched. */
  scripts = 0;
  readonly #logsRestores: boolean;
  readonly #lag = new Bisection();
  /** How many scripts have had each kind of act. */
  readonly #counts = new Map<string, number>();
  /** The acts that came only with a request for a snapshot, or with many writes. */
  readonly #ofSnapshots = new Set<string>();
  /** The acts that were first seen during an operator's own request. */
  readonly #ofRequests = new Set<string>();
  /** The acts that come with the first election and the first write. */
  readonly #usual = new Set<string>();
  /** For each fault that was tried, whether it has taken effect. */
  readonly #faults = new Map<string, boolean>();

  /** `loggedEvents` are the kinds of event that the definition declares in `logs.events`. */
  constructor(loggedEvents: readonly string[] = []) {
    this.#logsRestores = loggedEvents.includes(RESTORED);
  }

  absorb(steps: readonly Step[], result: ScriptObservation, requests: readonly string[] = []): void {
    const { situations = [], acts = [], faults = [] } = result;
    const isRequest = (step: number): boolean => requests.includes(steps[step]?.fault ?? "");
    this.scripts++;
    for (const each of faults)
      this.#faults.set(each.fault, each.hits > 0 || this.#faults.get(each.fault) === true);
    for (const act of acts) this.#counts.set(act, (this.#counts.get(act) ?? 0) + 1);
    for (const each of situations) {
      if (each.step <= FIRST_WRITE || each.name === PARTIAL_WRITE) this.#usual.add(kindOf(each));
      if (steps[each.step]?.fault === "snapshot" && isOnFile(each) && !this.#usual.has(kindOf(each)))
        this.#ofSnapshots.add(kindOf(each));
      if ((isRequest(each.step) || isRequest(each.step - 1)) && !this.#usual.has(kindOf(each)))
        this.#ofRequests.add(kindOf(each));
      if (!this.situations.has(keyOf(each))) this.situations.set(keyOf(each), each);
    }
  }

  /** Gets all situations of a long script. A snapshot shows as an event, or as a call on a file that the first writes did not make. */
  measure(steps: readonly Step[], { situations = [] }: ScriptObservation): void {
    const bulk = steps.findIndex(({ times }) => times !== undefined);
    const writes = steps[bulk]?.times ?? 0;
    const request = steps.findIndex(({ fault }) => fault === "snapshot");
    const firstRequest = request < 0 ? Infinity : request;
    if (situations.some(({ step }) => step > bulk)) this.mostWrites = Math.max(this.mostWrites, writes);
    // The node that is cut off may write its term, and the others do nothing but store entries.
    const ofAbsent = new Set(
      situations
        .filter(({ step, state }) => step === bulk && (state === "cut off" || state === "deposed"))
        .map(kindOf),
    );
    const signs = situations.filter(
      (each) =>
        each.step === bulk &&
        (isSnapshotEvent(each) ||
          (isOnFile(each) && !this.#usual.has(kindOf(each)) && !ofAbsent.has(kindOf(each)))),
    );
    for (const each of signs) this.#ofSnapshots.add(kindOf(each));
    if (signs.length > 0) this.writesPerSnapshot = signs.find((each) => each.writes)?.writes ?? writes;
    else if (situations.some((each) => isSnapshotEvent(each) && each.step < firstRequest))
      this.writesPerSnapshot = writes;
  }

  /**
   * Gets all situations of a script in which a node has missed a series of writes, and notes whether that node then got a
   * snapshot. Without an event for that, the calls of a snapshot on that node have to do, though it may have taken its own.
   */
  measureLag(steps: readonly Step[], { situations = [], validity }: ScriptObservation): void {
    const back = steps.findIndex(({ heal }) => heal !== undefined);
    const missed = steps.findLast(({ times, on }, i) => i < back && times !== undefined && !on)?.times;
    if (missed === undefined || !situations.some(({ step }) => step > back)) return;
    // A node that starts restores its own snapshot.
    const restart = steps.findIndex(({ fault }) => fault === "kill" || fault === "power");
    const since = situations.filter(({ step }) => step >= back && (restart < 0 || step < restart));
    const hasEvents = this.#logsRestores || this.events.includes("snapshot-sent");
    const isSent = since.some(
      (each) =>
        (each.name === EVENT && each.target === RESTORED) ||
        (!hasEvents &&
          this.#ofSnapshots.has(kindOf(each)) &&
          RECIPIENTS.some(([state]) => state === each.state)),
    );
    if (isSent || validity === "valid") this.#lag.note(missed, isSent);
  }

  get lagForSnapshot(): Knowledge["lagForSnapshot"] {
    return this.#lag.threshold;
  }

  /** Whether it is a call on a file that the listed crash points, those of an election and a write, do not cover. */
  isRareOnFile(situation: Situation): boolean {
    return isOnFile(situation) && (situation.name === PARTIAL_WRITE || !this.#usual.has(kindOf(situation)));
  }

  /** The share of the scripts that have had an act of this kind. */
  frequency(act: Pick<Situation, "name" | "target">): number {
    return (this.#counts.get(kindOf(act)) ?? 1) / this.scripts;
  }

  get calls(): Knowledge["calls"] {
    const calls = [...this.situations.values()].filter(({ name }) => name !== EVENT && name !== LOG_LINE);
    return [
      ...new Map(calls.map(({ name, target }) => [kindOf({ name, target }), { name, target }])).values(),
    ];
  }

  get callsOfSnapshots(): Knowledge["calls"] {
    return this.calls.filter((call) => this.#ofSnapshots.has(kindOf(call)));
  }

  get callsOfRequests(): Knowledge["calls"] {
    return this.calls.filter((call) => this.#ofRequests.has(kindOf(call)));
  }

  get usualSync(): Knowledge["usualSync"] {
    return this.calls.findLast((call) => call.name === "fsync" && this.#usual.has(kindOf(call)));
  }

  get events(): string[] {
    return [
      ...new Set([...this.situations.values()].flatMap(({ name, target }) => (name === EVENT ? target : []))),
    ];
  }

  /** The important situations that some script has reached, under the names that `missing` gives them. */
  get milestones(): string[] {
    return [
      ...Object.entries(REQUESTS).flatMap(([fault, what]) => (this.#faults.get(fault) ? what : [])),
      ...(this.#snapshots.length > 0 ? [SNAPSHOT] : []),
      ...RECIPIENTS.flatMap(([state, what]) =>
        this.#received.some((each) => each.state === state) ? what : [],
      ),
      ...(this.#truncations.some(({ state }) => state === "changing members") ? [TRUNCATION] : []),
    ];
  }

  get #snapshots(): Situation[] {
    return [...this.situations.values()].filter(
      (each) => isSnapshotEvent(each) || this.#ofSnapshots.has(kindOf(each)),
    );
  }

  /** Where events tell of snapshots, a snapshot that a node has taken by itself is not mistaken for one that it got. */
  get #received(): Situation[] {
    const snapshots = this.#snapshots;
    return snapshots.some(isSnapshotEvent) && this.events.includes("snapshot-sent")
      ? snapshots.filter(({ target }) => target === RESTORED)
      : snapshots.filter(isOnFile);
  }

  get #truncations(): Situation[] {
    return [...this.situations.values()].filter(
      ({ name, target }) => name === EVENT && target === "log-truncated",
    );
  }

  missing({ faults, failsOver, joins }: Pick<Knowledge, "faults" | "failsOver" | "joins">): Missing[] {
    const never = (what: string, ...moves: MoveKind[]): Missing => ({
      what,
      why: "no script got to this",
      remedy: MORE_TIME,
      moves,
    });
    const request = (fault: keyof typeof REQUESTS, move: MoveKind): Missing[] => {
      if (!faults.includes(fault) || this.#faults.get(fault)) return [];
      const refused = {
        why: "no such request succeeded",
        remedy: `Run \`npx faultline run --faults ${fault}\` to see the error.`,
      };
      return [{ ...never(REQUESTS[fault], move), ...(this.#faults.has(fault) && refused) }];
    };
    const missing = [
      ...request("snapshot", "snapshot"),
      ...request("membership", "members"),
      ...request("transfer", "transfer"),
    ];
    const { milestones } = this;
    const hasSnapshot = milestones.includes(SNAPSHOT);
    if (!hasSnapshot && !faults.includes("snapshot"))
      missing.push({
        ...never(SNAPSHOT),
        ...(this.mostWrites > 0 && { why: `none seen in ${counted(this.mostWrites, "write")}` }),
        remedy: "Lower the store's snapshot threshold, or declare `admin.snapshot`.",
      });
    const hasChanges = this.#faults.get("membership") === true;
    for (const [state, what] of hasSnapshot && failsOver ? RECIPIENTS : [])
      if (!milestones.includes(what) && (state !== "joined" || (hasChanges && joins !== "never")))
        missing.push({
          ...never(what, "snapshot", ...(state === "joined" ? ["members" as const] : [])),
          ...(this.#received.length === 0 && {
            remedy: "Let the store keep fewer log entries after a snapshot.",
          }),
        });
    if (hasChanges && this.#truncations.length > 0 && !milestones.includes(TRUNCATION))
      missing.push(never(TRUNCATION, "members"));
    return missing;
  }
}

function isSnapshotEvent({ name, target }: Situation): boolean {
  return name === EVENT && target.startsWith("snapshot-");
}
