/** Finds what the limits of each test refer to: a commit, a file of figures, or the suite's first stored night. */
import { dirname, join, resolve } from "node:path";
import { UsageError } from "../../../../core/usage-error.ts";
import { isComparable, METHODS, type Methods } from "../../../metrics/methods.ts";
import { quote } from "../../../run/repeat-line.ts";
import type { Session } from "../../../run/session.ts";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import { begun } from "../../../store/run-list.ts";
import type { SuiteDirectory } from "../directory.ts";
import { SUITES } from "../output.ts";
import type { Measurement } from "../readings.ts";
import type { Cell } from "../suite.ts";
import type { SuiteSummary } from "../summary.ts";
import { type Checkout, Unavailable } from "./commits.ts";
import { limitsOn, namedReference } from "./declared.ts";
import { counterparts, type Outline, outlinesOf } from "./matching.ts";
import { type Selection, selectionOf } from "./selection.ts";
import { type Figures, figuresOfNight, readFigures } from "./stored-figures.ts";
import type { NightName, Reference } from "./trend.ts";

/** Where the figures of a test's reference come from. Without `checkout` and `runs`, tonight is its own reference. */
export interface Source extends Pick<Reference, "kind" | "night" | "file"> {
  readonly checkout?: Checkout;
  readonly runs?: readonly Measurement[];
  readonly methods?: Methods | undefined;
  /** The flags with which the `runs` were made. */
  readonly overrides?: readonly string[] | undefined;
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
  readonly #session: Session;
  readonly #outlines: readonly Outline[];
  readonly #checkouts = new Map<string, Checkout>();
  readonly #matched = new Map<string, (cell: Cell) => Source | undefined>();
  readonly #selections = new Map<string, Selection>();
  #earlier: readonly StoredNight[] | undefined;

  constructor(night: SuiteDirectory, session: Session) {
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
    const { outside, isAlike } = this.#selectionOf(cell);
    if (value === undefined) {
      const { commit } = this.#firstNight() ?? this.#night;
      return commit && !outside ? this.#ofCommit(commit.hash, true) : this.ofStoredNight(cell);
    }
    if (file === undefined) {
      if (outside) throw new Unavailable(`the reference is a commit, and no commit says ${outside}`);
      return this.#ofCommit(value, false);
    }
    const source = this.inFigures(cell, file, () => readFigures(file));
    if (source === undefined) throw new Unavailable(`${file} has no figures of this test`);
    if (!isAlike(source.overrides))
      throw new Unavailable(
        `${file} was measured with ${source.overrides?.join(" ") || "no flags"}, and tonight has other flags`,
        `Run the suite as it was run then, or ${this.renewalFor(cell)}.`,
      );
    return { ...source, kind: "file", file };
  }

  /**
   * For a suite that names no reference, if no commit can be measured: the first night that has measured the test. Throws
   * Unavailable.
   */
  ofStoredNight(cell: Cell): Source {
    const limits = limitsOn(cell, this.#night.suite);
    for (const { directory, summary } of this.#candidates()) {
      if (summary === undefined) throw damaged(directory);
      const isAlike =
        this.#selectionOf(cell).isAlike(summary.overrides) &&
        limits.every(({ metric }) => isComparable(summary, metric.name));
      const source =
        isAlike && this.inFigures(cell, directory.path, () => figuresOfNight(directory.path, summary));
      if (source) return source;
    }
    return { kind: "night", night: this.tonight, methods: METHODS };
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
    if (commit === undefined || this.#selectionOf(cell).outside || this.#session.commits === undefined)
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
      const { runs = [], place } = byId.get(matches.get(id)?.id ?? "") ?? {};
      const isUsable = runs.length > 0 && place === (plan.place ?? "simulated");
      return isUsable ? { ...measured, kind: "night", runs } : undefined;
    };
  }

  #ofCommit(revision: string, isStored: boolean): Source {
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
    const isTonight = commit?.isDirty === false && commit.hash === checkout.name.commit?.hash;
    return { kind: "commit", night: checkout.name, ...(isTonight ? { methods: METHODS } : { checkout }) };
  }

  /** A night that cannot be read is not passed over, since that would move the reference. Throws Unavailable. */
  #firstNight(): SuiteSummary | undefined {
    const [first] = this.#candidates();
    if (first && first.summary === undefined) throw damaged(first.directory);
    return first?.summary;
  }

  #selectionOf(cell: Cell): Selection {
    const selection = this.#selections.get(cell.id) ?? selectionOf(cell, this.#night, this.#session);
    this.#selections.set(cell.id, selection);
    return selection;
  }

  /** The finished nights before tonight that have measured anything, oldest first. */
  #candidates(): readonly StoredNight[] {
    const { path, name, started, suite } = this.#night;
    const since = Date.parse(suite.compareSince ?? "1970-01-01");
    this.#earlier ??= CampaignFiles.below(dirname(resolve(path)))
      .filter((each) => each.name !== name && each.has(SUITES.file))
      .map((directory) => ({ directory, summary: directory.outcome(SUITES) }))
      .filter(({ directory, summary }) =>
        summary === undefined
          ? Date.parse(`${begun(directory.name)}Z`) >= since
          : summary.started < started &&
            Date.parse(summary.started) >= since &&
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
