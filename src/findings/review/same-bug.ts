/**
 * An acceptance covers a failure only if the campaign shows it to be the accepted bug: the failure is no worse than the
 * accepted one, it ends without the faults that the bug needs, and the bug's script still fails. The runs that show
 * this are the same on every backend.
 */
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { asTask } from "../../../core/runner/tasks.ts";
import { Cutoff } from "../../../core/runtime/cutoff.ts";
import { playOf, withoutFault } from "../../../core/script/play.ts";
import { withPlayableSchedule } from "../../../core/script/schedule.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { listed } from "../../../reports/html/format.ts";
import { isDeterministic } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { resolve } from "../../run/resolve.ts";
import { runAndStoreIf, runInMemory } from "../../run/stored-run.ts";
import { withKills } from "../../search/shrink/kills.ts";
import { ACCEPTED } from "../accepted.ts";
import type { Bug } from "../finding.ts";
import { faultInWords, isSubset } from "../pattern.ts";
import { recheck } from "../recheck.ts";
import { isInterrupted, type ReviewSession } from "../session.ts";
import { locationOf, type Sighting, type StoredFinding, seenIn, sightingsOf } from "../sightings.ts";
import { cutsPower, type Need } from "../strength.ts";
import { declaredEffect, traitsOf } from "../traits.ts";
import { kindOf, namesSite } from "../violation.ts";
import type { Scope } from "./scope.ts";

/** How many failing plans of a bug are repeated, and how many runs its script gets to fail. */
const MOST = { plans: 2, scriptRuns: 16 };

export class SameBug {
  readonly #scope: Scope;
  readonly #session: ReviewSession;

  constructor(scope: Scope, session: ReviewSession) {
    this.#scope = scope;
    this.#session = session;
  }

  /** An interrupted campaign cannot pass anyway. */
  get isDue(): boolean {
    return !this.#scope.skipsProof && !isInterrupted(this.#session);
  }

  /** The failures of the bug's kind that its runs still have without these faults. Undefined if that stays open. */
  async remaining({ cases, failing }: Bug, need: Need): Promise<Sighting[] | undefined> {
    if (isInterrupted(this.#session) || (this.#session.queue && !isDeterministic(this.#scope)))
      return undefined;
    // A case of exploring has no fault that it does not need.
    const all = [...cases, ...(failing ? [failing] : [])].filter(
      ({ traits, plans }) => isSubset(need, traits.faults) && playOf(plans[0]).kind !== "case",
    );
    const sources = new Map(all.map((each) => [JSON.stringify(each.plans[0]), each]));
    const found: Sighting[] = [];
    for (const source of [...sources.values()].slice(0, MOST.plans)) {
      const left = await bestEffort(`the run without ${inWords(need)}`, () => this.#repeat(source, need));
      // The failure of the bug's own script needs no proof.
      if (left === undefined && source !== failing && found.length === 0) return undefined;
      found.push(...(left ?? []));
    }
    return found;
  }

  /** What a bug needs, for a later acceptance. Only shrinking can single out one of the faults of a run. */
  async needsOf(bug: Bug, isOthers: (evidence: Sighting) => boolean): Promise<Need[]> {
    const { reduction, crossChecked, record, patterns, cases } = bug;
    const short = reduction?.isMinimal ? reduction.shrunk : crossChecked?.confirmed;
    const proven = short ? traitsOf(short).faults : record?.isProven ? patterns[0]?.faults : undefined;
    const faults = (proven ?? cases[0]?.traits.faults ?? []).filter((fault) =>
      cases.every(({ traits }) => traits.faults.includes(fault)),
    );
    const holds = async (need: Need): Promise<boolean> =>
      need.length > 0 && (await this.remaining(bug, need))?.every(isOthers) === true;
    const needsPower = cutsPower({ faults }) && (await holds(["power"]));
    const rest = faults.filter((fault) => fault !== "power" && (fault !== "kill" || !needsPower));
    const needs: Need[] = needsPower ? [["power"]] : [];
    for (const need of proven ? rest.map((fault) => [fault]) : needsPower ? [] : [rest])
      if (await holds(need)) needs.push(need);
    return needs;
  }

  /** Why the runs have not shown that the failures of an accepted bug are that bug, if so. */
  async doubtOf(bug: Bug): Promise<string | undefined> {
    const [untested] = bug.untested ?? [];
    const doubt = untested
      ? `no run has shown that it still needs ${inWords(untested)}`
      : await this.#doubtOfScript(bug);
    return this.isDue ? doubt : undefined;
  }

  async #doubtOfScript({ acceptance, record, cases, failing }: Bug): Promise<string | undefined> {
    const [example] = cases.filter(({ violation }) => !namesSite(violation.failure));
    const plan = acceptance?.plan;
    // On real nodes, a plan with a rate is that of a whole trial, which tonight's failing trial stands for.
    const isShort = plan?.script !== undefined && (isDeterministic(this.#scope) || !acceptance?.rate);
    if (!this.isDue || !record || !example || !isShort || failing) return undefined;
    const run = async (each: PlanInput): Promise<Run> => (await this.#run(each, () => false)).run;
    const given = { ...example.given, place: this.#scope.place };
    const terms = { given, source: ACCEPTED, trials: MOST.scriptRuns, isHunted: true, run };
    const result = await bestEffort(`the script of ${record.id}`, () =>
      recheck({ ...record, plans: [plan], reproducers: undefined }, terms, this.#session),
    );
    if (result?.state === "there") return undefined;
    return result?.runs
      ? `the accepted script has not failed in ${result.runs} runs`
      : `the accepted script has not run: ${result?.why ?? "an error came first"}`;
  }

  async #repeat(source: Sighting, need: Need): Promise<Sighting[] | undefined> {
    const { plans, violation, given, workload, trials } = source;
    const { project } = this.#session;
    const whole = { ...resolve(plans[0], project), swarm: false };
    const names = whole.faults.filter((name) => {
      // A fault without a declared effect may have any.
      const effect = declaredEffect(name, project.faults);
      return effect === undefined || need.includes(effect) || need.includes(name);
    });
    const plan = need.includes("power")
      ? withKills(whole)
      : withPlayableSchedule(names.reduce(withoutFault, whole));
    const alikeIn = (run: Run): Sighting[] =>
      sightingsOf(seenIn(run), plan, given).filter(
        ({ violation: its }) =>
          kindOf(its) === kindOf(violation) || violation.consequences?.includes(its.signature),
      );
    const { run, stored } = await this.#run(plan, (each) => alikeIn(each).length > 0);
    // A script that has lost a fault may rightly miss its situation.
    if (run.result.validity === "unknown" && playOf(plan).kind === "load") return undefined;
    const alike = alikeIn(run);
    if (alike.some(({ traits }) => isSubset(need, traits.faults))) return undefined;
    return alike.map((each) => ({ ...each, workload, trials: trials.slice(0, 1), stored }));
  }

  /** A real run cannot be made again, so it is stored if it `isWanted`. */
  #run(
    plan: PlanInput,
    isWanted: (run: Run) => boolean,
  ): Promise<{ readonly run: Run; readonly stored?: StoredFinding | undefined }> {
    const { project, store, signal, queue } = this.#session;
    const cutoff = new Cutoff();
    return asTask("repeating a failure to see what it needs", async () => {
      if (isDeterministic(this.#scope))
        return { run: await runInMemory(plan, project, undefined, { cutoff }) };
      if (queue) throw new UsageError("real clusters run only on the workers of the queue");
      const made = Promise.withResolvers<Run>();
      const wanted = (run: Run): boolean => {
        made.resolve(run);
        return isWanted(run);
      };
      const stored = await runAndStoreIf(plan, project, store, wanted, { cutoff });
      return { run: stored ?? (await made.promise), stored: stored && locationOf(stored) };
    }).finally(cutoff.follow(signal));
  }
}

function inWords(need: Need): string {
  return listed(need.map((fault) => faultInWords(fault)));
}
