/** Gives the failing trials of a suite to the review of findings, which also runs the script of every known bug. */

import { split } from "shlex";
import { groupBy } from "../../../core/history/group.ts";
import { DURABILITY } from "../../../core/result/failure.ts";
import { ineffectiveFaults } from "../../../core/result.ts";
import { listed } from "../../../reports/html/format.ts";
import type { Html } from "../../../reports/html/html.ts";
import { acceptCommand } from "../../findings/accept.ts";
import type { Acceptance } from "../../findings/accepted.ts";
import type { Retest, TrackedFinding } from "../../findings/finding.ts";
import { NO_CONDITIONS } from "../../findings/finding.ts";
import { isSubset } from "../../findings/pattern.ts";
import type { FindingRecord } from "../../findings/records.ts";
import { hasSettingsOf } from "../../findings/review/recall.ts";
import { reviewFindings, type Scope } from "../../findings/review.ts";
import { isInterrupted } from "../../findings/session.ts";
import { type KnownBug, readBugs } from "../../findings/set/bug-set.ts";
import { commandFor } from "../../findings/set/save.ts";
import { hashOf, planWith, settingsOf } from "../../findings/settings.ts";
import { isNamed, violationsOf } from "../../findings/violation.ts";
import { isDeterministic, systemOf } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { hasOwnTimings } from "../../scenarios/scenario.ts";
import { problemOf } from "../../store/stored-json.ts";
import { withCommits } from "./bugs/appeared.ts";
import { keptInWords, mayShow, type ScriptSettings, scriptSettings, type Written } from "./bugs/own-test.ts";
import { type ScriptPasses, stepFor } from "./bugs/results.ts";
import { ScriptRuns } from "./bugs/script-runs.ts";
import { sightingsIn } from "./bugs/sightings.ts";
import { bugsOfNight } from "./bugs/tonight.ts";
import type { SuiteDirectory } from "./directory.ts";
import { isMeasured } from "./readings.ts";
import type { SuiteSession } from "./session.ts";
import { type Cell, cellsOf } from "./suite.ts";
import { failedIn, isTolerated, type Reviewed } from "./summary.ts";
import { keyOf, type Trial } from "./trial.ts";

export interface Terms {
  readonly accepted: readonly Acceptance[];
  /** False for a shard. */
  readonly isWhole: boolean;
  /** The time for the scripts of known bugs on real clusters. */
  readonly realSeconds: number;
  /** For a merge: the passes that the shards have made, in place of those of the trials. */
  readonly passes?: readonly ScriptPasses[] | undefined;
}

/** `cells` are all tests of the suite, also if a shard has run only some of them. */
export async function reviewSuite(
  directory: SuiteDirectory,
  cells: readonly Cell[],
  trials: readonly Trial[],
  terms: Terms,
  session: SuiteSession,
): Promise<Reviewed & { readonly pictures: ReadonlyMap<string, Html> }> {
  const review = new SuiteReview(directory, cells, trials, terms, session);
  for (const part of review.parts) await bestEffort("the findings", () => review.add(part));
  return review.result();
}

/** Findings are told apart within one system on one backend. */
type Part = Pick<Scope, "system" | "place">;

class SuiteReview {
  readonly #directory: SuiteDirectory;
  readonly #cells: readonly Written[];
  readonly #trials: readonly Trial[];
  readonly #terms: Terms;
  readonly #session: SuiteSession;
  readonly #taken: ReadonlySet<string>;
  readonly #scripts: ScriptRuns;
  readonly #tracked: TrackedFinding[] = [];
  readonly #quiet: TrackedFinding[] = [];
  readonly #shown = new Map<string, readonly TrackedFinding[]>();
  /** For each bug whose script has lost data, the signatures of that loss. The bug's own may be that of a stale read. */
  readonly #losses = new Map<string, readonly string[]>();
  readonly #pictures = new Map<string, Html>();

  constructor(
    directory: SuiteDirectory,
    cells: readonly Cell[],
    trials: readonly Trial[],
    terms: Terms,
    session: SuiteSession,
  ) {
    const { suite, origin, commit } = directory;
    const written = new Map(cellsOf(suite, () => {}).map(({ id, plan }) => [id, plan]));
    const all = cells.map((cell) => ({ ...cell, given: written.get(cell.id) ?? {} }));
    this.#directory = directory;
    this.#cells = all.filter(({ impossible }) => impossible === undefined);
    this.#trials = trials;
    this.#terms = terms;
    this.#session = session;
    const set = readBugs(session.store, terms.accepted, !session.storesNoPass);
    // The user has declared that the tests of such a backend, and so its bugs, may be skipped.
    const isSkipped = ({ record: { backend } }: KnownBug): boolean =>
      !isDeterministic({ place: backend }) &&
      all.some(({ plan }) => plan.place === backend) &&
      this.#cells.every(({ plan }) => plan.place !== backend);
    // A comparison of commits gives a side the bugs that it is to test through the store of one round.
    const bugs = bugsOfNight(set, cells, origin, session.project).filter(
      (bug) => !isSkipped(bug) && (!session.storesNoPass || bug.acceptance || bug.stored),
    );
    this.#taken = set.taken;
    this.#scripts = new ScriptRuns(bugs, commit, terms.realSeconds, session);
  }

  /** A real finding may be the same bug as a simulated one, so the simulated findings are recorded first. */
  get parts(): readonly Part[] {
    const all = [
      ...this.#cells.map((cell) => this.#partOf(cell)),
      ...this.#scripts.bugs.map(({ record }) => ({ system: record.system, place: record.backend })),
    ];
    return [...groupBy(all, (part) => JSON.stringify(part)).values()]
      .map(([part]) => part)
      .sort((a, b) => Number(isDeterministic(b)) - Number(isDeterministic(a)));
  }

  async add(part: Part): Promise<void> {
    const own = this.#cells.filter(
      (cell) => `${Object.values(this.#partOf(cell))}` === `${Object.values(part)}`,
    );
    const byId = new Map(own.map((cell) => [cell.id, cell]));
    const cellOf = (trial: Trial): Written => byId.get(trial.cell) as Written;
    const failing = this.#trials.filter(({ cell, status }) => status === "invalid" && byId.has(cell));
    // The shards of a merge have made these real runs.
    const skipsProof = this.#terms.passes !== undefined && !isDeterministic(part);
    const { findings, earlier, quiet, pictures, shownBy } = await reviewFindings(
      sightingsIn(failing, own, this.#directory.path, this.#session).all,
      { ...part, ...this.#scope(), ...this.#aboutTrials(failing, cellOf), skipsProof },
      this.#session,
    );
    for (const [id, picture] of pictures) this.#pictures.set(id, picture);
    for (const [i, trial] of failing.entries()) this.#shown.set(keyOf(trial), shownBy.get(i) ?? []);
    for (const { plan: _, ...finding } of findings) {
      const shownIn = (trial: Trial) => this.#shown.get(keyOf(trial));
      const its = failing.filter((trial) => shownIn(trial)?.some(({ id }) => id === finding.id));
      const isKnown = its.every((trial) => isTolerated(cellOf(trial), trial, shownIn(trial), finding.id));
      const failed = !isDeterministic(part) && { failed: failedIn(its) };
      this.#tracked.push(inCells({ ...finding, ...failed }, its.map(cellOf), isKnown));
    }
    this.#tracked.push(...earlier.map((finding) => this.#placed(finding)));
    this.#quiet.push(...quiet.map((finding) => this.#placed(finding)));
  }

  result(): Reviewed & { readonly pictures: ReadonlyMap<string, Html> } {
    const reported = new Set([...this.#tracked, ...this.#quiet].map(({ id }) => id));
    // Whatever has kept the review from running a script, its bug is not passed over.
    const missed = isInterrupted(this.#session)
      ? []
      : this.#scripts.bugs.filter(({ record }) => !reported.has(record.id));
    const untested = missed.map(({ record, acceptance }) => {
      const { id, headline, patterns, first, last, campaigns, trials } = record;
      const finding: TrackedFinding = {
        id,
        state: "unconfirmed",
        signature: patterns[0]?.signature ?? "",
        headline,
        patterns,
        why: "an error has kept its script from running",
        needs: "",
        conditions: NO_CONDITIONS,
        isProven: false,
        seen: { first, last, campaigns, trials },
        fails: false,
        ...(acceptance && { accepted: acceptance.reason }),
      };
      return this.#placed(finding);
    });
    const all = [...this.#tracked, ...untested];
    const tracked = this.#terms.isWhole ? withCommits(all, this.#directory) : all;
    return { tracked, quiet: this.#quiet, shown: this.#shown, pictures: this.#pictures };
  }

  #partOf({ plan }: Cell): Part {
    return { system: systemOf(plan, this.#session.project).name, place: plan.place ?? "simulated" };
  }

  #cellsOf(system: string): readonly Written[] {
    return this.#cells.filter((cell) => this.#partOf(cell).system === system);
  }

  #settingsFor(record: FindingRecord): ScriptSettings {
    const { suite, origin: file } = this.#directory;
    const cells = this.#cellsOf(record.system);
    return scriptSettings(record, { suite, file, cells, assignments: this.#assignments() });
  }

  /** How the scripts of the known bugs are run. */
  #scope(): Omit<Scope, keyof Part> {
    const { started, commit, suite } = this.#directory;
    const { accepted, isWhole } = this.#terms;
    return {
      command: "suite",
      given: {},
      started,
      commit,
      accepted,
      isWhole,
      shrinks: isWhole,
      set: { bugs: this.#scripts.bugs, taken: this.#taken },
      retest: (record) => this.#retest(record),
      recheck: async (bug, terms, simulator) => {
        const found = await this.#scripts.run(
          bug,
          { ...terms, seed: suite.matrices[0]?.first, passes: this.#passesFor(bug.record) },
          simulator,
        );
        const violations = found.sighting && found.run ? violationsOf(found.run, true) : [];
        const losses = violations.filter(({ failure }) => failure.checker === DURABILITY);
        this.#losses.set(
          bug.record.id,
          losses.map(({ signature }) => signature),
        );
        return found;
      },
      covers: (record) => {
        const { own, given } = this.#settingsFor(record);
        const planted = planWith(record.patterns[0]?.settings ?? []).bug;
        // Without its planted bug, a script may not even reach its situation. A suite's real trial always does.
        const isRealTrial = record.by === "suite" && !isDeterministic({ place: record.backend });
        if (planted !== undefined && !isRealTrial && given.bug !== planted) return true;
        const isWhole = own?.explore === true && own.plan.faults === undefined && own.given.bug === given.bug;
        return isWhole && record.plans[0]?.exploredCase !== undefined && this.#validIn(own).length > 0;
      },
    };
  }

  #retest(record: FindingRecord): Retest | string {
    const { origin, overrides = [], stale } = this.#directory;
    if (this.#session.project.systems.every(({ name }) => name !== record.system))
      return `the project has no system ${record.system} any more`;
    const { own, given } = this.#settingsFor(record);
    const declared = this.#cellsOf(record.system).flatMap((cell) => Object.entries(cell.given));
    // Without its own test, the script has options from the record, which is data.
    const gate = this.#session.gate.allowing(declared);
    const refusal = own
      ? undefined
      : problemOf(record.id, () => gate.require([{ ...given, place: undefined }], record.id));
    if (refusal !== undefined) return refusal;
    const wasDeclared = record.by === "suite" && record.suite?.file === origin && !record.suite?.set.length;
    // A flag such as `--set duration=3` leaves the system as the suite's file declares it.
    const isExperiment =
      overrides.length > this.#assignments().length || settingsOf(planWith(this.#assignments())).length > 0;
    const closes = stale === undefined && ((wasDeclared && !isExperiment) || hasSettingsOf(record, given));
    return { given, counts: true, closes };
  }

  /** Only the trials of a test with the very plan that has shown the bug count as passes of its script. */
  #passesFor({ id, system, backend, given }: FindingRecord): number {
    const same = this.#cellsOf(system).find(
      (cell) => cell.plan.place === backend && hashOf(cell.given) === given,
    );
    const ofShards = this.#terms.passes?.reduce((sum, each) => sum + (each.id === id ? each.passes : 0), 0);
    return Math.max(ofShards ?? 0, same ? this.#validIn(same).length : 0);
  }

  /** The valid trials of a cell in which all its faults took effect. */
  #validIn({ id, plan, hunt, explore }: Cell): readonly Trial[] {
    const isWhole = (trial: Trial): boolean =>
      hunt || explore || ineffectiveFaults([trial], plan).length === 0;
    return this.#trials.filter((trial) => trial.cell === id && trial.status === "valid" && isWhole(trial));
  }

  #whereIs(cell: string): FindingRecord["suite"] {
    const { origin: file } = this.#directory;
    return file === undefined ? undefined : { file, cell, set: this.#assignments() };
  }

  /** The values of the flags `--set`. */
  #assignments(): string[] {
    const { overrides = [] } = this.#directory;
    return overrides
      .map((flag) => split(flag))
      .flatMap(([flag, value = ""]) => (flag === "--set" ? value : []));
  }

  /** What the review may ask about trials, which it knows by their positions in `failing`. */
  #aboutTrials(failing: readonly Trial[], cellOf: (trial: Trial) => Written): Partial<Scope> {
    const trialsAt = (positions: readonly number[]): Trial[] => positions.flatMap((i) => failing[i] ?? []);
    return {
      rateOf: (positions) => {
        const own = trialsAt(positions);
        const { times, of } = failedIn(own);
        const home = own[0] && cellOf(own[0]);
        const passes = home === undefined ? 0 : this.#validIn(home).length;
        const isReal = home !== undefined && !isDeterministic(this.#partOf(home)) && of > 0;
        return { failed: isReal ? times : own.length, runs: (isReal ? of : own.length) + passes };
      },
      shareOf: (positions) =>
        [...groupBy(trialsAt(positions), cellOf)]
          .filter(([cell]) => isMeasured(cell))
          .map(([{ id }, own]) => ({
            failed: own.length,
            runs: this.#trials.filter(({ cell }) => cell === id).length,
          }))
          .sort((a, b) => b.failed / b.runs - a.failed / a.runs)[0],
      lengthOf: (i) => {
        // A trial that explores is a round of many cases.
        const own = this.#trials.filter(({ cell }) => cell === failing[i]?.cell);
        return {
          cases: own.reduce((sum, { runs = 0 }) => sum + runs, 0),
          trials: own.filter(({ runs }) => runs === undefined).length,
        };
      },
      suiteOf: (i) => this.#whereIs(failing[i]?.cell ?? ""),
      keepsTimings: (i) => {
        const { scenario, plan } = cellOf(failing[i] as Trial);
        return scenario !== undefined && hasOwnTimings(scenario, plan);
      },
    };
  }

  /**
   * A finding that no trial has shown. Unless it is tolerated, the night cannot pass while it may be there. Its own test
   * has to list it as known, and without that test, every test that could show it.
   */
  #placed({ isUndecided: _, ...finding }: TrackedFinding): TrackedFinding {
    const { store } = this.#session;
    const bug = this.#scripts.bugs.find(({ record }) => record.id === finding.id);
    if (bug === undefined) return { ...finding, cells: [] };
    const { own, kept } = this.#settingsFor(bug.record);
    const cells = this.#cellsOf(bug.record.system);
    const losses = this.#losses.get(finding.id) ?? [];
    const lists = ({ known }: Cell): boolean =>
      known.some((name) => isNamed(finding, name)) && isSubset(losses, known);
    const deciding = own ? [own] : cells.filter((cell) => mayShow(cell, bug.record));
    const lacking = [...new Set(deciding.filter((cell) => !lists(cell)).map(({ matrix }) => matrix))];
    const isKnown = deciding.length > 0 && lacking.length === 0;
    const other = finding.fails && lacking.length > 0 ? cells.find(lists) : undefined;
    const line = `known: ${JSON.stringify([...new Set([finding.signature, ...losses])])}`;
    const advice = {
      ...(kept &&
        finding.fails && { keptOptions: keptInWords(kept, commandFor("retire", [finding.id], store)) }),
      ...(other && {
        knownElsewhere: `the matrix ${other.matrix} lists this violation as known; to tolerate it here too, add to ${listed(lacking)}: ${line}`,
      }),
    };
    // A script without its own test has run with the settings of no test, so it fails none.
    const placed = inCells({ ...finding, ...(!isKnown && advice) }, own || isKnown ? deciding : [], isKnown);
    if (finding.state !== "unconfirmed" || finding.accepted !== undefined) return placed;
    if (isKnown) return { ...placed, known: true };
    const step = stepFor(finding, bug, this.#terms.passes !== undefined, this.#session);
    return { ...placed, isUndecided: true, step, accept: acceptCommand(finding.id, store) };
  }
}

function inCells(finding: TrackedFinding, where: readonly Cell[], known: boolean): TrackedFinding {
  const { accept: _, ...tolerated } = finding;
  const cells = [...new Set(where.map(({ id }) => id))];
  return known && finding.fails ? { ...tolerated, cells, known, fails: false } : { ...finding, cells };
}
