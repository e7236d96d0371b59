/** What a night needs from Git, and from checkouts of its reference. `src/against` provides that. */
import type { Methods } from "../../../metrics/methods.ts";
import type { Session } from "../../session.ts";
import type { SuiteDirectory } from "../directory.ts";
import type { OutsideCode } from "../outside-code.ts";
import type { Trial } from "../trial.ts";
import type { NightName } from "./trend.ts";

export interface Commits {
  /** The command of `--build`. */
  readonly build: string | undefined;
  /** Whether `--build` or the script `build` of the project's package may make this program or image. */
  mayBuild(code: OutsideCode): boolean;
  /** Whether the clone lacks older commits, so that a later night may lack tonight's. */
  isShallow(): boolean;
  tracks(file: string): boolean;
  /** Whether the revision is no hash and no tag, so that it may name another commit tomorrow. */
  mayMove(revision: string): boolean;
  /**
   * Nothing is checked out before the first run. If the revision `isStored`, it comes from a stored night, which is data.
   * It then counts only if it is an ancestor of tonight's commit. Throws Unavailable.
   */
  open(revision: string, isStored: boolean, night: SuiteDirectory, session: Session): Checkout;
}

export interface Checkout {
  readonly name: NightName;
  /** Whether tonight's code has to run in a checkout too, because both builds may write to one place. */
  readonly runsTonight: boolean;
  /** For a test that the commit lacks: the options that the commit is `lent`, or the `doubt` that rules a comparison out. */
  testOf(test: string): { readonly lent?: readonly string[]; readonly doubt?: string | undefined };
  /** Equal keys give equal figures for each seed. Undefined if the test's figures must be measured again each night. */
  keyOf(test: string): string | undefined;
  /** Side A is the commit, and B is tonight's code. The result has the ids of tonight's tests. Rejects with Unavailable. */
  run(side: "a" | "b", batches: readonly Seeds[], seconds: number): Promise<Ran>;
  /** Whether the file was written after the commit was checked out. */
  hasWritten(file: string): boolean;
  close(): Promise<void>;
}

export interface Seeds {
  readonly test: string;
  readonly first: number;
  readonly seeds: number;
}

export interface Ran {
  readonly trials: readonly Trial[];
  readonly methods?: Methods | undefined;
  /** The time that the runs have taken, without the builds. */
  readonly seconds: number;
  /** For each test that could not run, the reason. */
  readonly refused: ReadonlyMap<string, string>;
}

/** Why a reference gives no figures. `step` is a sentence, if something else helps than another reference. */
export class Unavailable extends Error {
  readonly step: string | undefined;

  constructor(why: string, step?: string) {
    super(why);
    this.step = step;
  }
}
