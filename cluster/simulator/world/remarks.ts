/** What a run says beside its verdict: settings that the simulator could not follow, and mistakes that look like faults. */
import { type Omission, remarksIn } from "../../../core/scope.ts";

/** A program may give cause for one with each port that it opens. */
const MOST = 12;
/** A program may also run ever new commands that the simulator ignores. */
const MOST_OMISSIONS = 100;
const FURTHER: Omission = {
  what: "further settings and commands",
  why: "the simulator ignored too many to list",
};

export class Remarks {
  readonly #bySubject = new Map<string, string>();
  readonly #notTried = new Map<string, Omission>();

  /** Adds a hint at a mistake in the system. Only the first on a subject is kept, since all nodes tend to do the same. */
  add(subject: string, sentence: string): void {
    if (this.#bySubject.size < MOST && !this.#bySubject.has(subject)) this.#bySubject.set(subject, sentence);
  }

  /** Adds to the scope of the verdict something that the simulator does not imitate. */
  omit(omission: Omission): void {
    if (this.#notTried.has(omission.what)) return;
    const kept = this.#notTried.size < MOST_OMISSIONS ? omission : FURTHER;
    this.#notTried.set(kept.what, kept);
  }

  get notTried(): Omission[] {
    return [...this.#notTried.values()];
  }

  get all(): string[] {
    return [...this.#bySubject.values(), ...remarksIn(this)];
  }
}
