/**
 * A slow poll that sees an operation's new state may refresh a copy that others use, or only compute statistics. So two
 * runs make all reads and writes, one before that poll and one after it. If they agree, no case waits for it.
 */

import { kindOfCall } from "../../../core/cluster/traffic/remote-calls.ts";
import { Case, type Step } from "../../../core/plan/case.ts";
import type { Rules } from "./cases.ts";
import { gapAfter, LEAST_GAP_MS } from "./events.ts";
import { type Choice, lacking, nearest, stepOf } from "./operations.ts";
import type { Profile } from "./profile.ts";
import type { Draft, Scene } from "./scenes.ts";
import type { Survey } from "./trial.ts";

interface Host extends Pick<Rules, "add"> {
  opening(draft: Draft): Pick<Case, "before" | "gapMs">;
  readsAfter(done: readonly Choice[], focus: number): Step[];
}

type Proceed = (matters: boolean) => void;

/** A case has at most so many operations `after`. */
const MOST_WRITES = 200;

export class SlowPolls {
  /** The kinds of those that some cases do not wait for. */
  readonly skipped = new Set<string>();
  readonly #survey: Survey;
  readonly #host: Host;
  /** For a way through the code and its polls: whether they matter, or who waits to learn that. */
  readonly #known = new Map<string, boolean | Proceed[]>();

  constructor(survey: Survey, host: Host) {
    this.#survey = survey;
    this.#host = host;
  }

  /** Sooner or later, `learn` gets the scene's profile, without the polls that do not matter. */
  weigh(scene: Scene, learn: (profile: Profile) => void): void {
    const { choice, profile } = scene;
    const { calls, paths, lagMs, unpolled = { calls, lagMs } } = profile;
    const polls = [...new Set(calls.slice(unpolled.calls.length).map(kindOfCall))].sort();
    const proceed: Proceed = (matters) => {
      if (!matters) for (const kind of polls) this.skipped.add(kind);
      learn(matters ? profile : { ...profile, ...unpolled });
    };
    const key = JSON.stringify([choice.operation.f, choice.variant > 0, paths[0], polls]);
    const known = profile.unpolled === undefined || this.#known.get(key);
    if (typeof known === "boolean") proceed(known);
    else if (known !== undefined) known.push(proceed);
    else {
      const waiting = [proceed];
      this.#known.set(key, waiting);
      this.#observe(scene, unpolled.lagMs, (early) =>
        this.#observe(scene, lagMs, (late) => {
          this.#known.set(key, early !== late);
          for (const each of waiting) each(early !== late);
        }),
      );
    }
  }

  /** Shows what the reads return, and which ways the writes take, after this lag. */
  #observe(scene: Scene, lagMs: number, learn: (seen: string) => void): void {
    const { prefix, choice } = scene;
    const { operations, polls } = this.#survey;
    const done = [...prefix, choice];
    const writes = operations.filter((each) => !each.isRead && lacking(each, done).length === 0);
    // A poll may fall into the time of any request.
    const isOwn = (line: string): boolean => !polls.some((kind) => line.startsWith(kind));
    this.#host.add({
      f: choice.operation.f,
      rank: 0,
      build: () =>
        Case.parse({
          ...this.#host.opening(scene),
          during: [stepOf(choice, prefix.length)],
          after: writes.slice(0, MOST_WRITES).map((each, i) => ({
            ...stepOf(nearest(each, choice)[0] as Choice, done.length + i),
            waitMs: LEAST_GAP_MS,
          })),
          reads: this.#host.readsAfter(done, prefix.length),
          settleMs: gapAfter(lagMs),
          rereadMs: 0,
          compare: false,
        }),
      learn: ({ readings, paths }) =>
        learn(JSON.stringify([readings, paths.slice(1).map((path) => path.split("\n").filter(isOwn))])),
    });
  }
}
