/** What a campaign keeps of a finding: the runs that a reader needs, its plans, and its reproducers. */
import { REPEAT } from "../../../checkers/repeats/requests.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { playOf, withTiming } from "../../../core/script/play.ts";
import { repeatOptions } from "../../../workloads/repeats/workload.ts";
import { builtins, isDeterministic, workloadOf } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import type { Bug } from "../finding.ts";
import { readPlan } from "../recheck.ts";
import type { FindingRecord } from "../records.ts";
import type { Rate, Reproducer, StoredReproducer } from "../reproducer.ts";
import type { ReviewSession } from "../session.ts";
import { isAtDefault, settingsOf, withoutSettings } from "../settings.ts";
import { locationOf, type Sighting, type StoredFinding, trialsOf } from "../sightings.ts";
import type { Simulator } from "../simulator.ts";
import { kindOf } from "../violation.ts";
import type { Scope } from "./scope.ts";

/** A record keeps its earlier plans and reproducers where these are missing. */
export interface Kept extends Pick<FindingRecord, "experiments" | "needless" | "reproducers"> {
  readonly stored?: StoredFinding | undefined;
  readonly shrunk?: StoredFinding | undefined;
  /** The script that is printed. It has failed as it is. */
  readonly script?: PlanInput | undefined;
  readonly plans?: readonly (PlanInput | StoredReproducer["plan"])[];
}

const UNMEASURED: Rate = { failed: 0, runs: 0 };
const ONCE: Rate = { failed: 1, runs: 1 };

/** If it `mayRun`, a trial that was not stored is run again. */
export async function keptOf(
  bug: Bug,
  scope: Scope,
  mayRun: boolean,
  simulator: Simulator,
  session: ReviewSession,
): Promise<Kept> {
  const { cases, reduction, failing, record, presence, patterns } = bug;
  const [example] = cases;
  const source = example ?? failing;
  if (source === undefined) return {};
  // The script that `repro` has kept after a partial fix is shown, and the record keeps its own.
  if (example === undefined && presence?.foundIn !== undefined)
    return { shrunk: await simulator.store(source.plans[0]), script: source.plans[0] };
  const { given } = source;
  const [plan] = source.plans;
  const bare = (whole: PlanInput) =>
    withTiming({ ...withoutSettings(withRepeats(whole, source, session), given, session.project) }, "varied");
  const kept = (all: readonly Reproducer[]) => all.map((each) => ({ ...each, plan: bare(each.plan) }));
  const [trial] = example?.trials ?? [];
  const rate = trial === undefined ? undefined : scope.rateOf?.(trialsOf(cases));
  const stored = example && (await storedOf(bug, example, scope, mayRun, simulator));
  const asWritten = trial !== undefined && scope.keepsTimings?.(trial) && { keepsTimings: true };
  if (!isDeterministic(scope)) {
    // The short script has failed, which says nothing about the rate of the trial.
    if (!example && plan.script !== undefined && (record?.plans.length ?? 0) > 1)
      return { stored: failing?.stored, script: plan };
    const { confirmed } = bug.crossChecked ?? {};
    const earlier = record?.gone || bug.excess ? [] : (record?.plans.slice(0, -1) ?? []);
    const short = confirmed ? [bare(confirmed.plan)] : earlier;
    const passes = presence && failing ? presence.counted : 0;
    const timings = example ? asWritten : record?.reproducers?.[0]?.keepsTimings && { keepsTimings: true };
    return {
      stored: stored ?? failing?.stored,
      shrunk: confirmed && locationOf(confirmed),
      script: confirmed?.plan,
      plans: [...short, bare(plan)],
      reproducers: kept([{ plan, ...added(record, rate ?? { failed: 1, runs: 1 + passes }), ...timings }]),
    };
  }
  const isOther = ({ violation }: Sighting): boolean => kindOf(violation) !== kindOf(source.violation);
  const measured = async (...candidates: (Reproducer | undefined)[]): Promise<Kept["reproducers"]> => {
    // Its first run has failed, so the rate still holds.
    if (presence?.state === "there" && presence.runs === 1 && record?.reproducers?.length) return undefined;
    if (example === undefined && record?.reproducers?.[0]?.keepsTimings) return undefined;
    const all = asWritten ? [{ plan, ...ONCE, ...asWritten }] : candidates.flatMap((each) => each ?? []);
    // A case names its moment by a call, and each of its runs costs several boots while a person waits.
    if (scope.command === "explore" && plan.exploredCase !== undefined) return kept(all.slice(0, 1));
    const reproducers = await simulator.reproducers(
      all,
      patterns,
      given,
      (reduction ?? source.shrunk) !== undefined,
    );
    return reproducers.length > 0 ? kept(reproducers) : undefined;
  };
  // A case is its own smallest run.
  if (plan.exploredCase !== undefined) {
    const shrunk = stored ?? (await simulator.store(plan));
    return { stored, shrunk, plans: [bare(plan)], reproducers: await measured({ plan, ...ONCE }) };
  }
  if (reduction === undefined && failing?.plans[0].script !== undefined) {
    const [script] = failing.plans;
    const earlier = (record?.reproducers ?? []).map(({ plan: stored, ...rest }) => ({
      ...rest,
      plan: readPlan(stored, { given, source: "" }, session),
    }));
    const byRoles = earlier.find((each) => each.plan.scriptSteps !== undefined);
    const reproducers = await measured(
      byRoles && { plan: byRoles.plan, ...UNMEASURED },
      { plan: script, ...UNMEASURED },
      earlier.find((each) => each.plan.script === undefined),
    );
    // A trial by roles, such as that of a saved scenario, is easier to read than the record's timed script.
    const saved = cases.map(({ plans: [its] }) => its).find(hasSteps);
    const shown = hasSteps(script) ? script : (saved ?? script);
    return { stored, shrunk: await simulator.store(shown), script: shown, reproducers };
  }
  const small = (reduction ?? (await simulator.shrink({ ...source, stored }, isOther)))?.shrunk;
  if (small === undefined && failing !== undefined)
    return { stored, shrunk: example ? undefined : await simulator.store(failing.plans[0]) };
  const { cause, traceHash = "" } = small?.result ?? {};
  const smallest = small?.plan ?? plan;
  const guess = mayRun && smallest.script === undefined ? await simulator.guess(plan, patterns) : undefined;
  const byRoles = smallest.scriptSteps === undefined ? small?.byRoles : undefined;
  const script = guess ?? byRoles ?? smallest;
  const left = settingsOf(given, script);
  return {
    stored,
    shrunk: small?.isUnchanged && stored ? stored : small && locationOf(small),
    script,
    plans: [small?.plan ?? [], plan].flat().map(bare),
    experiments: cause && { cause: { ...cause, foundAt: scope.started }, traceHash },
    needless: settingsOf(given, plan).filter(
      (each) => !left.includes(each) && isAtDefault(each, script, session.project),
    ),
    reproducers: await measured(
      guess && { plan: guess, ...ONCE },
      byRoles && { plan: byRoles, ...UNMEASURED },
      small && { plan: small.plan, ...(small.plan.scriptSteps ? ONCE : UNMEASURED) },
      { plan, ...((plan.script === undefined && rate) || UNMEASURED) },
    ),
  };
}

/** A random load that has repeated requests states that option, so it is refused once the client takes no request ids. */
function withRepeats(plan: PlanInput, { traits, workload }: Sighting, { project }: ReviewSession): PlanInput {
  if (!traits.functions.includes(REPEAT) || playOf(plan).kind !== "load") return plan;
  const whole = resolve(plan, project);
  if (whole.workload !== workload || !builtins.workloads.includes(workloadOf(whole, project))) return plan;
  if (whole.workloadOptions.repeats !== undefined) return plan;
  // With a further option, a swarm might draw another plan.
  const drawn = plan.swarm ? { ...whole, swarm: false } : plan;
  const repeats = repeatOptions.repeats.parse(undefined);
  return { ...drawn, workloadOptions: { repeats, ...drawn.workloadOptions } };
}

function hasSteps(plan: PlanInput): boolean {
  return playOf(plan).kind === "steps";
}

async function storedOf(
  { cases, reduction }: Bug,
  example: Sighting,
  scope: Scope,
  mayRun: boolean,
  simulator: Simulator,
): Promise<StoredFinding | undefined> {
  const stored =
    reduction?.original ?? example.stored ?? (mayRun ? await simulator.store(example.plans[0]) : undefined);
  const trial = stored && cases.find((each) => each.stored === stored);
  // The shrunk run of a store shows the same lines.
  const hasLines = reduction?.shrunk.plan.scriptSteps !== undefined;
  if (stored && trial && !hasLines && scope.shrinks && isDeterministic(scope))
    await simulator.addCallSites(stored, trial.plans[0]);
  return stored;
}

/** On a real backend, the rate is that of all campaigns that have seen the finding since it began. */
function added(record: FindingRecord | undefined, { failed, runs }: Rate): Rate {
  const [earlier] = record?.gone === undefined ? (record?.reproducers ?? []) : [];
  return {
    failed: failed + (earlier?.failed ?? 0),
    runs: runs + (earlier?.runs ?? 0),
  };
}
