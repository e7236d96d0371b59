/** Finds what the limits of each test refer to: a commit, a file of figures, or the suite's first stored night. */
import { dirname, join, resolve } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { isComparable, METHODS, type Methods } from "../../../metrics/methods.ts";
import { quote } from "../../../run/repeat-line.ts";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import { projectDifference } from "../../../store/fingerprint.ts";
import { begun } from "../../../store/run-list.ts";
import { SuiteDirectory } from "../directory.ts";
import { SUITES } from "../output.ts";
import type { OutsideCode } from "../outside-code.ts";
import type { Measurement } from "../readings.ts";
import type { SuiteSession } from "../session.ts";
import type { Cell } from "../suite.ts";
import type { SuiteSummary } from "../summary.ts";
import { type Checkout, Unavailable } from "./commits.ts";
import { limitsOn, namedReference } from "./declared.ts";
import type { Evidence } from "./evidence.ts";
import { counterparts, differences, doubtOf, type Outline, outlinesOf } from "./matching.ts";
import { type Selection, selectionOf } from "./selection.ts";
import { type Figures, figuresOfNight, readFigures } from "./stored-figures.ts";
import type { NightName, Reference } from "./trend.ts";

/** Where the figures of a test's reference come from. Without `checkout` and `runs`, tonight is its own reference. */
export interface Source extends Pick<Reference, "kind" | "night" | "file"> {
  readonly checkout?: Checkout;
  readonly runs?: readonly Measurement[];
  /** How many further runs were made with the `runs`, and have not passed. */
  readonly dropped?: number | undefined;
  readonly methods?: Methods | undefined;
  /** The flags with which the `runs` were made. */
  readonly overrides?: readonly string[] | undefined;
  /** What the `runs` have run from outside the repository. */
  readonly outside?: readonly OutsideCode[] | undefined;
}

interface StoredNight {
  readonly directory: CampaignFiles;
  /** Undefined if it is damaged. */
  readonly summary: SuiteSummary | undefined;
}

/** A hash of this length stays unambiguous while the repository grows. */
const HASH_LENGTH = 12;

export class References {
  readonly #night: SuiteDirectory;
  readonly #session: SuiteSession;
  readonly #outlines: readonly Outline[];
  readonly #checkouts = new Map<string, Checkout>();
  readonly #matched = new Map<string, (cell: Cell) => Source | undefined>();
  readonly #selections = new Map<string, Selection>();
  readonly #evidenceOf: (cell: Cell) => Evidence;
  /** The tests whose code has turned out to change without a commit. */
  readonly #uncommitted = new Set<string>();
  #earlier: readonly StoredNight[] | undefined;

  constructor(night: SuiteDirectory, session: SuiteSession, evidenceOf: (cell: Cell) => Evidence) {
    this.#evidenceOf = evidenceOf;
    this.#night = night;
    this.#session = session;
    this.#outlines = outlinesOf(night.suite);
  }

  get tonight(): NightName {
    return { started: this.#night.started, commit: this.#night.commit };
  }

  get isFirstNight(): boolean {
    return this.#candidates().length === 0;
  }

  /** Throws Unavailable. */
  of(cell: Cell): Source {
    const { value, file } = namedReference(cell, this.#night.suite, this.#night.origin) ?? {};
    const { isAlike } = this.#selectionOf(cell);
    if (value === undefined) return this.#comparable(cell, this.#ofFirstNight(cell));
    if (file === undefined) return this.#comparable(cell, this.#ofNamedCommit(cell, value));
    const source = this.inFigures(cell, file, () => readFigures(file));
    if (source === undefined) throw new Unavailable(`${file} has no figures of this test`);
    if (!isAlike(source.overrides))
      throw new Unavailable(
        `${file} was measured with ${source.overrides?.join(" ") || "no flags"}, and tonight has other flags`,
        `Run the suite as it was run then, or ${this.renewalFor(cell)}.`,
      );
    return { ...source, kind: "file", file };
  }

  /** The stored figures that stand in for a commit which gives none, if there are any. Throws Unavailable. */
  fallbackFor(cell: Cell, { night: { commit } }: Source): Source | undefined {
    if (namedReference(cell, this.#night.suite) === undefined) return this.#ofStoredNight(cell);
    const hasOutsideCode = this.#evidenceOf(cell).code.length > 0;
    return hasOutsideCode ? this.#storedAt(cell, commit?.hash) : undefined;
  }

  /** Makes `renewalFor` advise a file, because no commit says which code the test runs. */
  distrustCommits(cell: Cell): void {
    this.#uncommitted.add(cell.id);
  }

  /** The test's runs among the figures at `path`, which are read once. Throws Unavailable. */
  inFigures(cell: Cell, path: string, read: () => Figures): Source | undefined {
    try {
      const find = this.#matched.get(path) ?? this.#matching(read());
      this.#matched.set(path, find);
      return find(cell);
    } catch (error) {
      throw error instanceof UsageError ? new Unavailable(error.message, "Restore that file.") : error;
    }
  }

  /** How the user makes tonight the reference of this test, as the words after "To accept that, ". */
  renewalFor(cell: Cell): string {
    const { commit, suite, origin } = this.#night;
    const { file, matrix } = namedReference(cell, suite, origin) ?? {};
    const save = (path: string) => `run the suite once with \`--save-reference ${quote(path)}\``;
    const where = matrix === undefined ? "the suite's file" : `the matrix ${matrix}`;
    if (file !== undefined) return `${save(file)}, and commit that file`;
    if (
      commit === undefined ||
      this.#selectionOf(cell).outside ||
      this.#uncommitted.has(cell.id) ||
      this.#session.commits === undefined
    )
      return `${save(join(dirname(origin ?? "."), "reference.json"))}, commit that file, and put \`reference: reference.json\` into ${where}`;
    return commit.isDirty
      ? `commit your changes, and put the hash of that commit into ${where}, as \`reference: "HASH"\``
      : `put this line into ${where}: \`${lineFor(commit.hash)}\``;
  }

  async close(): Promise<void> {
    for (const checkout of this.#checkouts.values()) await checkout.close();
  }

  #matching({ tests, ...measured }: Figures): (cell: Cell) => Source | undefined {
    const matches = counterparts(this.#outlines, tests);
    const byId = new Map(tests.map((test) => [test.id, test]));
    return ({ id, plan }) => {
      const { runs = [], dropped, place, outside } = byId.get(matches.get(id) ?? "") ?? {};
      const isUsable = runs.length > 0 && place === (plan.place ?? "simulated");
      return isUsable ? { ...measured, kind: "night", runs, dropped, outside } : undefined;
    };
  }

  /** Throws Unavailable if it is unclear which of the commit's tests this test is. */
  #comparable({ id }: Cell, source: Source): Source {
    const doubt = source.checkout?.testOf(id).doubt;
    if (doubt !== undefined) throw new Unavailable(doubt);
    return source;
  }

  #ofFirstNight(cell: Cell): Source {
    const { commit } = this.#firstNight() ?? this.#night;
    if (commit === undefined || this.#selectionOf(cell).outside) return this.#ofStoredNight(cell);
    const source = this.#ofCommit(commit.hash, true);
    const stored = unlessThrown(() => this.#ofStoredNight(cell));
    return stored?.runs && this.#changesWithoutCommit(cell, stored) ? stored : source;
  }

  /** Outside code is gone once it is replaced, so only a night that ran at the commit has the figures of that commit. */
  #ofNamedCommit(cell: Cell, revision: string): Source {
    const { outside } = this.#selectionOf(cell);
    const evidence = this.#evidenceOf(cell);
    const refusal = (what: string) =>
      new Unavailable(`the reference is a commit, and no commit says ${what}`);
    const open = () =>
      this.#ofCommit(
        revision,
        false,
        evidence.code.some((each) => !each.isDependency),
      );
    if (outside) {
      const source = evidence.code.length > 0 ? unlessThrown(open) : undefined;
      const stored = source && this.fallbackFor(cell, source);
      if (stored === undefined) throw refusal(outside);
      return stored;
    }
    const source = open();
    if (source.checkout && evidence.code.length === 0) return source;
    const stored = this.#storedAt(cell, source.night.commit?.hash);
    if (stored) return this.#changesWithoutCommit(cell, stored) ? stored : source;
    const isLater = (summary?: SuiteSummary) =>
      Date.parse(summary?.started ?? "") >= Date.parse(source.night.started);
    const replaced = evidence.replacedSince(this.#firstStored(cell, isLater)?.outside);
    if (replaced === undefined || evidence.isBuilt(replaced)) return source;
    this.distrustCommits(cell);
    throw refusal(`which code the ${replaced.kind} ${replaced.name} had before it was replaced`);
  }

  /** Whether tonight has run other code than the stored night, in a way that a checkout of its commit would not undo. */
  #changesWithoutCommit(cell: Cell, { night, outside }: Source): boolean {
    const evidence = this.#evidenceOf(cell);
    const { commit, fingerprint } = this.#night;
    const isSameCommit =
      commit?.isDirty === false && night.commit?.isDirty === false && commit.hash === night.commit.hash;
    const replaced = evidence.replacedSince(outside);
    const hasOtherFiles = (): boolean => {
      const stored = this.#candidates().find(({ summary }) => summary?.started === night.started);
      const earlier = stored && SuiteDirectory.open(stored.directory.path).fingerprint;
      return Boolean(earlier && fingerprint && projectDifference(["", earlier], ["", fingerprint]));
    };
    const isUnbuilt = (code: OutsideCode | undefined) => code !== undefined && !evidence.isBuilt(code);
    const other = isSameCommit && outside ? evidence.differenceFrom({ outside }) : undefined;
    if (isUnbuilt(replaced) || isUnbuilt(other)) this.distrustCommits(cell);
    return isUnbuilt(replaced) || (isSameCommit && (Boolean(replaced ?? other) || hasOtherFiles()));
  }

  /** For a suite that names no reference, if no commit can be measured: the first night that has measured the test. */
  #ofStoredNight(cell: Cell): Source {
    const looked: (() => Figures)[] = [];
    const first = this.#firstStored(cell, (summary, directory) => {
      if (summary === undefined) throw damaged(directory);
      if (this.#selectionOf(cell).isAlike(summary.overrides))
        looked.push(() => figuresOfNight(directory.path, summary));
      return true;
    });
    // A test that has come while another one has gone may be that test, and would then have lost its reference.
    const since = (first && unlessThrown(() => looked.pop()?.().tests)) ?? this.#outlines;
    const before = unlessThrown(() => looked.at(-1)?.().tests) ?? [];
    const [own, kept] = [this.#outlines.find(({ id }) => id === cell.id), counterparts(since, before)];
    const lost = before.find(({ id, runs }) => runs.length > 0 && ![...kept.values()].includes(id));
    const isNew = !kept.has(counterparts(this.#outlines, since).get(cell.id) ?? "");
    if (own && lost && isNew && differences(own, lost).length > 0)
      throw new Unavailable(doubtOf(cell.id, lost.id, differences(own, lost)));
    return first ?? { kind: "night", night: this.tonight, methods: METHODS };
  }

  /** A night that could not check its own limits may have run later code than the commit stands for. */
  #storedAt(cell: Cell, hash: string | undefined): Source | undefined {
    return this.#firstStored(
      cell,
      (summary) =>
        summary?.commit?.isDirty === false &&
        summary.commit.hash === hash &&
        !summary.trend?.unchecked.length,
    );
  }

  /** The figures of the first night that is wanted, and that has measured the test as tonight does. Throws Unavailable. */
  #firstStored(
    cell: Cell,
    isWanted: (summary: SuiteSummary | undefined, directory: CampaignFiles) => boolean,
  ): Source | undefined {
    const limits = limitsOn(cell, this.#night.suite);
    for (const { directory, summary } of this.#candidates()) {
      if (!isWanted(summary, directory) || summary === undefined) continue;
      const isAlike =
        this.#selectionOf(cell).isAlike(summary.overrides) &&
        limits.every(({ metric }) => isComparable(summary, metric.name));
      const source =
        isAlike && this.inFigures(cell, directory.path, () => figuresOfNight(directory.path, summary));
      if (source) return source;
    }
    return undefined;
  }

  /** Tonight's own figures stand for the commit that is checked out, unless the commit `mustBeBuilt` to show what it runs. */
  #ofCommit(revision: string, isStored: boolean, mustBeBuilt = false): Source {
    const { commits } = this.#session;
    if (commits === undefined)
      throw new Unavailable(
        `a checkout of ${revision} cannot load systems that the calling program has defined`,
        "Put the systems into a config file, and give its path as `configFile`.",
      );
    const checkout =
      this.#checkouts.get(revision) ?? commits.open(revision, isStored, this.#night, this.#session);
    this.#checkouts.set(revision, checkout);
    const { commit } = this.#night;
    const isTonight = !mustBeBuilt && commit?.isDirty === false && commit.hash === checkout.name.commit?.hash;
    return { kind: "commit", night: checkout.name, ...(isTonight ? { methods: METHODS } : { checkout }) };
  }

  /** A night that cannot be read is not passed over, since that would move the reference. Throws Unavailable. */
  #firstNight(): SuiteSummary | undefined {
    const [first] = this.#candidates();
    if (first && first.summary === undefined) throw damaged(first.directory);
    return first?.summary;
  }

  #selectionOf(cell: Cell): Selection {
    const selection =
      this.#selections.get(cell.id) ?? selectionOf(cell, this.#night, this.#session, this.#evidenceOf(cell));
    this.#selections.set(cell.id, selection);
    return selection;
  }

  /** The finished nights before tonight that have measured anything, oldest first. */
  #candidates(): readonly StoredNight[] {
    const { path, name, started } = this.#night;
    this.#earlier ??= CampaignFiles.below(dirname(resolve(path)))
      .filter((each) => each.name !== name && each.has(SUITES.file))
      .map((directory) => ({ directory, summary: directory.outcome(SUITES) }))
      .filter(({ directory, summary }) =>
        summary === undefined
          ? begun(directory.name) !== ""
          : summary.started < started &&
            summary.trend !== undefined &&
            summary.cells.some(({ tested, valid }) => tested?.kind === "plan" && valid > 0),
      )
      .reverse();
    return this.#earlier;
  }
}

/** The quotes keep YAML from reading a hash as a number. */
export function lineFor(hash: string): string {
  return `reference: "${hash.slice(0, HASH_LENGTH)}"`;
}

function damaged({ path }: CampaignFiles): Unavailable {
  return new Unavailable(
    `the suite names no reference, and its stored night ${path} cannot be read`,
    "Restore that night, or name a commit as the suite's `reference`.",
  );
}
