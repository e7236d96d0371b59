/** The model of one test of a suite, of the one bug that it can find, and of what the nights must say of that bug. */

export interface Traits {
  /** A rare bug shows only with the seeds of unlucky nights. */
  readonly isRare: boolean;
  readonly isReal: boolean;
  /** Whether the test sets an option, without which its stored plan says nothing. */
  readonly hasOptions: boolean;
}

export interface ModelNight {
  readonly commit: string;
  readonly isUnlucky: boolean;
  readonly hasTrials: boolean;
  /** False if a signal ends the night before it tests the earlier findings. */
  readonly isFinished: boolean;
  readonly hasSimulatedTest: boolean;
}

export interface Expected {
  readonly presence: "there" | "gone" | "unconfirmed";
  readonly effect: "valid" | "invalid" | "unknown";
  readonly commits: readonly [after: string | undefined, at: string] | undefined;
}

export class KnownBug {
  readonly workload: string;
  readonly traits: Traits;
  /** The state of the project. */
  name: string;
  isInCode = true;
  isInSuite = true;
  isListedAsKnown = false;
  acceptance: "none" | "in force" | "lapsed" = "none";
  /** What the nights know. */
  isOpen = false;
  id: string | undefined;
  /** The commit of the last finished night that ran the test under its present name. */
  lastTested: string | undefined;
  #commits: Expected["commits"];
  #wasKnown = false;

  constructor(workload: string, traits: Traits) {
    this.workload = workload;
    this.name = workload;
    this.traits = traits;
  }

  /** Undefined if the night has nothing new to say of the bug. */
  after(night: ModelNight): Expected | undefined {
    const presence = this.#presenceIn(night);
    if (presence === "there" && !this.isOpen) this.#commits = [this.lastTested, night.commit];
    if (this.isInSuite && night.hasTrials && night.isFinished) this.lastTested = night.commit;
    if (presence === undefined) return undefined;
    this.isOpen = presence !== "gone";
    if (presence === "gone" && this.acceptance === "in force") this.acceptance = "lapsed";
    const isAccepted = this.acceptance === "in force";
    const isKnown = this.isInSuite ? this.isListedAsKnown : this.#wasKnown;
    this.#wasKnown = isKnown && !(isAccepted && presence === "there");
    const isHarmless = presence === "gone" || isAccepted || isKnown;
    const effect = isHarmless ? "valid" : presence === "there" ? "invalid" : "unknown";
    return { presence, effect, commits: this.#commits };
  }

  #presenceIn({
    isUnlucky,
    hasTrials,
    isFinished,
    hasSimulatedTest,
  }: ModelNight): Expected["presence"] | undefined {
    const { isInCode, isInSuite } = this;
    const { isRare, isReal, hasOptions } = this.traits;
    if (isInSuite && hasTrials && isInCode && (isUnlucky || !isRare)) return "there";
    if (!isFinished) return undefined;
    // The simulator runs the plan of each entry in the file of accepted findings, even after a fix.
    if (!this.isOpen)
      return this.acceptance === "lapsed" && isInSuite && !isReal && isInCode ? "there" : undefined;
    const isRun = isReal ? isInSuite && hasTrials : isInSuite || (!hasOptions && hasSimulatedTest);
    if (!isRun) return "unconfirmed";
    return isInCode ? "there" : isInSuite && !hasTrials ? "unconfirmed" : "gone";
  }
}
