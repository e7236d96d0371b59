/** The directory of a suite. Its suite.json has the suite as it is run. Resuming rewrites the other files. */

import { dirname, join, resolve } from "node:path";
import { z } from "zod";
import { UsageError } from "../../../core/usage-error.ts";
import { METHODS, Methods } from "../../metrics/methods.ts";
import { variableDigests } from "../../run/outside/variables.ts";
import { requireBounded } from "../../settings/limits.ts";
import { CampaignFiles, type Kept, keptIn } from "../../store/campaign-files.ts";
import { Commit, commitOf, commonCommit, shortHash } from "../../store/commit.ts";
import { Fingerprint, fingerprintOf, VariableDigests } from "../../store/fingerprint.ts";
import { withFormats } from "../../store/formats.ts";
import { MIGRATIONS } from "../../store/migrations/table.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { readText } from "../../store/settings-file.ts";
import { ownStaleness } from "../../store/stale-build.ts";
import type { Session } from "../session.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./output.ts";
import { parseSuite, type Suite } from "./suite.ts";
import type { SuiteSummary } from "./summary.ts";
import { latest, Trial } from "./trial.ts";

const SUITE = "suite.json";
const Begun = z.object({
  started: z.string(),
  suite: z.record(z.string(), z.unknown()),
  fingerprint: Fingerprint.optional(),
  commit: Commit.optional(),
  stale: z.string().optional(),
  overrides: z.array(z.string()).readonly().optional(),
  origin: z.string().optional(),
  methods: Methods,
  variables: VariableDigests.optional(),
});
type Begun = z.infer<typeof Begun> & { readonly suite: Suite };
export const BEGUN = { file: SUITE, schema: withFormats(Begun, MIGRATIONS.begunNight) };

export class SuiteDirectory extends CampaignFiles {
  /** When the suite started, in ISO 8601. */
  readonly started: string;
  readonly suite: Suite;
  /** Of the project that it started in, if that was recorded. */
  readonly fingerprint: Fingerprint | undefined;
  /** The commit at which all its trials ran, if that is known. */
  readonly commit: Commit | undefined;
  /** Why a build that ran some of its trials was stale. Then they did not run the code of any known commit. */
  readonly stale: string | undefined;
  /** The flags that changed the suite's plans, if they were recorded. */
  readonly overrides: readonly string[] | undefined;
  /** The suite's file, relative to the working directory, if it has one. */
  readonly origin: string | undefined;
  /** How its trials measure their figures. */
  readonly methods: Methods;
  /** The variables that were set for its trials and that the project mentions, with the `valueDigest` of each shard. */
  readonly variables: Begun["variables"];

  private constructor(path: string, begun: Begun) {
    const { started, suite, fingerprint, commit, stale, overrides, origin } = begun;
    super(path);
    this.started = started;
    this.suite = suite;
    this.fingerprint = fingerprint;
    this.commit = commit;
    this.stale = stale;
    this.overrides = overrides;
    this.origin = origin;
    this.methods = begun.methods;
    this.variables = begun.variables;
  }

  /** A `shard` lends its own directory. Throws UsageError. */
  static create(
    { store, project }: Session,
    begun: Pick<Begun, "suite" | "started" | "overrides" | "origin">,
    shard?: CampaignFiles,
  ): SuiteDirectory {
    RunDirectory.requireWritable(store);
    const fingerprint = fingerprintOf(project);
    const commit = commitOf(project, fingerprint);
    const variables = variableDigests(project);
    return SuiteDirectory.#write(
      store,
      { ...begun, fingerprint, commit, methods: METHODS, variables },
      shard,
    );
  }

  /** The directory into which these shards are merged. Throws UsageError if they, or the merge, differ in their commit. */
  static merged(
    { store, project }: Session,
    suite: Suite,
    started: string,
    shards: readonly SuiteDirectory[],
  ): SuiteDirectory {
    const fingerprint = fingerprintOf(project);
    requireOneCommit(
      [...shards, { path: "this merge", commit: commitOf(project, fingerprint) }],
      "run all shards and their merge at one commit",
    );
    const commit = commonCommit(shards.map((each) => each.commit));
    return SuiteDirectory.#write(store, {
      started,
      suite,
      fingerprint,
      commit,
      stale: shards.find(({ stale }) => stale)?.stale,
      overrides: shards[0]?.overrides,
      origin: shards[0]?.origin,
      methods: METHODS,
      variables: Object.fromEntries(
        shards
          .flatMap(({ variables = {} }) => Object.keys(variables))
          .map((name) => [name, shards.flatMap(({ variables }) => variables?.[name] ?? [])]),
      ),
    });
  }

  static #write(store: string, given: Begun, own?: CampaignFiles): SuiteDirectory {
    const stale = given.stale ?? ownStaleness();
    const begun = stale === undefined ? given : { ...given, commit: undefined, stale };
    const files = own ?? CampaignFiles.make(join(store, SUITES.folder, begun.suite.name), begun.started);
    files.writeJson(BEGUN, begun);
    return new SuiteDirectory(files.path, begun);
  }

  static isAt(path: string): boolean {
    return new CampaignFiles(path).has(SUITE);
  }

  /** Throws UsageError. */
  static open(path: string): SuiteDirectory {
    if (!SuiteDirectory.isAt(path))
      throw new UsageError(
        `${path}: no suite; expected a directory such as store/suites/nightly/2030-01-31-0200`,
      );
    const { suite, ...begun } = new CampaignFiles(path).read(BEGUN, readText);
    requireBounded(suite, join(path, SUITE));
    return new SuiteDirectory(path, { ...begun, suite: parseSuite(suite, join(path, SUITE)) });
  }

  /** Records what is checked out now, before further trials run. Throws UsageError if that is another commit. */
  resumed({ store, project }: Session): SuiteDirectory {
    const { started, suite, fingerprint, stale, overrides, origin, methods, variables } = this;
    const begun = { started, suite, fingerprint, stale, overrides, origin, methods, variables };
    if (this.commit === undefined) return ownStaleness() ? SuiteDirectory.#write(store, begun, this) : this;
    const now = commitOf(project, fingerprintOf(project));
    requireOneCommit(
      [this, { path: "this command", commit: now }],
      `check out ${shortHash(this.commit.hash)}, or run suite without --resume`,
    );
    return SuiteDirectory.#write(store, { ...begun, commit: commonCommit([this.commit, now]) }, this);
  }

  /** A failure that a resumed night finds outdates the night's summary, even if no new summary is ever written. */
  record(trial: Trial): void {
    if (trial.status === "invalid" && this.has(SUITES.file))
      this.rename(SUITES.file, INTERRUPTED_NIGHTS.file);
    this.append(Trial, trial);
  }

  finished(): readonly Trial[] {
    return latest([...this.trials(Trial)]);
  }

  /** The earlier runs of the same suite that have a summary, newest first. */
  earlier(): readonly Kept<SuiteSummary>[] {
    const siblings = CampaignFiles.below(dirname(resolve(this.path)));
    return keptIn(SUITES, siblings, Infinity, (night) => night !== undefined && night.started < this.started);
  }
}

/** A verdict must not mix the trials of two commits. Throws UsageError. */
function requireOneCommit(parts: readonly Pick<SuiteDirectory, "path" | "commit">[], remedy: string): void {
  const known = parts.flatMap(({ path, commit }) => (commit ? { path, hash: commit.hash } : []));
  const [first] = known;
  const other = known.find(({ hash }) => hash !== first?.hash);
  if (first !== undefined && other !== undefined)
    throw new UsageError(
      `${first.path} tested commit ${shortHash(first.hash)}, but ${other.path} has ${shortHash(other.hash)}; ${remedy}`,
    );
}
