/** Finds the settings that have no effect, whether a flag, a file or a function's argument gives them. */

import { servicesOf } from "../../cluster/services/services.ts";
import { kindOf } from "../../cluster/simulator/programs/launch.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Declared, Facts } from "../../core/plan/facts.ts";
import { type Settings, settingAt } from "../../core/plan/layers.ts";
import { overrideOf } from "../../core/plan/option-marks.ts";
import { providedBy } from "../../core/plan/services.ts";
import { factsOf, PlanFields, type PlanInput, statedSteps } from "../../core/plan.ts";
import { isOpenLoop } from "../../core/runner/arrivals.ts";
import { isOptional } from "../../core/runner/stages/overtime.ts";
import { playedFaults } from "../../core/script/play.ts";
import { isByRoles } from "../../core/script/steps.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isCut } from "../../nemesis/targets.ts";
import { faultsFor, isDeterministic, type Registry, systemOf, workloadOf } from "../registry.ts";
import { byPath } from "../settings/spellings.ts";
import { checkersOfPlan } from "./assemble.ts";
import { usesTarget, whyOverridden } from "./idle-fields.ts";
import { groupsOfSystem } from "./option-groups.ts";
import { chosenIn, type Frame, frameOf } from "./resolve.ts";
import { storeOf } from "./stores.ts";
import { whyUnapplied } from "./unapplied.ts";

/** Settings that a user has written in one place. */
export interface Layer {
  readonly settings: Settings;
  /** How a warning names the setting at a path, such as "--set network.loss". */
  name(path: string): string;
}

/** A plan with the layers that it was made from, the last on top. */
export interface LayeredPlan {
  readonly plan: PlanInput;
  readonly layers: readonly Layer[];
  /** Set if a search, such as a hunt, chooses the settings that the plan leaves open. */
  readonly isSearched?: boolean | undefined;
}

/** A complete plan gets no warnings. */
export function layerIn(source: string, settings: Settings): Layer {
  return { settings: chosenIn(settings), name: (path) => `${source}: ${path}` };
}

export function layerOfSet(settings: Settings): Layer {
  return { settings, name: (path) => `--set ${path}` };
}

/**
 * A warning for each setting that is idle in every plan that it reaches. A setting that several plans share may be meant
 * for only one of them. A setting does not reach a plan in which a higher layer overrides it.
 */
export function idleSettings(plans: readonly LayeredPlan[], registry: Registry): string[] {
  /** For each setting and value, its warning, or undefined once it has had its effect on some plan. */
  const warnings = new Map<string, string | undefined>();
  for (const { plan, layers, isSearched } of plans) {
    let subject: Subject | undefined;
    const stated = layers.flatMap(({ settings, name }) =>
      Object.entries(byPath([settings])).map(
        ([path, value]) => [path, { value, label: name(path) }] as const,
      ),
    );
    const paths = stated.map(([path]) => path);
    const own = new Map(stated);
    const inCode = statedInCode(plan, registry).filter(([path]) => !own.has(path));
    for (const [path, { value, label }] of [...own, ...inCode]) {
      const key = JSON.stringify([label, value]);
      if (path === "system") continue;
      if (warnings.has(key) && warnings.get(key) === undefined) continue;
      try {
        subject ??= subjectOf(plan, isSearched === true, registry);
        const complaint = own.has(path)
          ? (complaintOf(path, subject) ?? complaintOfEmpty(path, value, paths, plan))
          : withoutEffect(overrideIn(subject, path));
        warnings.set(key, complaint && (warnings.get(key) ?? label + complaint));
      } catch (error) {
        // Such a plan is refused or skipped later, with a message of its own.
        if (!(error instanceof UsageError)) throw error;
        warnings.set(key, undefined);
      }
    }
  }
  return [...new Set(warnings.values())].flatMap((warning) => warning ?? []);
}

/** The options that the code of the plan's system gives to its services, as in `etcd({ electionMs: 500 })`. */
function statedInCode(plan: PlanInput, registry: Registry) {
  const system = unlessThrown(() => systemOf(plan, registry));
  return Object.entries(system?.services ?? {}).flatMap(([service, { settings = {} }]) =>
    Object.entries(settings).flatMap(([option, value]) => {
      const path = `services.${service}.${option}`;
      return value === undefined
        ? []
        : [[path, { value, label: `system ${system?.name}: ${path}` }] as const];
    }),
  );
}

interface Subject extends Frame {
  readonly isSearched: boolean;
  /** Undefined if the faults are yet to be drawn. */
  readonly faults: readonly string[] | undefined;
}

function subjectOf(asked: PlanInput, isSearched: boolean, registry: Registry): Subject {
  const frame = frameOf(asked, registry);
  const isOpen = (isSearched || frame.plan.swarm) && (asked.faults ?? playedFaults(asked)) === undefined;
  return { ...frame, isSearched, faults: isOpen ? undefined : frame.plan.faults };
}

/** The words that follow the name of the setting in its warning. */
function complaintOf(path: string, subject: Subject): string | undefined {
  const why = whyIdle(path, subject);
  if (why !== undefined) return withoutEffect(why);
  if (path === "target") return complaintOfTarget(subject);
  const { plan, system, registry } = subject;
  // A planted bug is refused.
  const unapplied = path === "bug" ? undefined : whyUnapplied(path, plan, system, registry);
  if (unapplied !== undefined) return ` ${unapplied.complaint}; ${unapplied.remedy}`;
  const started = path === "faults" && plan.script !== undefined && playedFaults(plan);
  const unused = plan.faults.filter((fault) => started && !started.includes(fault));
  return unused.length > 0 ? `: the script never starts ${unused.join(", ")}` : undefined;
}

function withoutEffect(why: string | undefined): string | undefined {
  return why && ` has no effect: ${why}`;
}

function overrideIn({ system, plan }: Subject, path: string): string | undefined {
  return groupsOfSystem(system, plan).flatMap((group) => overrideOf(path, group) ?? [])[0];
}

/** Whoever writes `{}` above the settings of a group expects to remove them. `paths` begin with the lowest layer. */
function complaintOfEmpty(
  path: string,
  value: unknown,
  paths: readonly string[],
  plan: PlanInput,
): string | undefined {
  if (JSON.stringify(value) !== "{}") return undefined;
  const lower = paths.slice(0, paths.lastIndexOf(path));
  const kept = lower.find((each) => each.startsWith(`${path}.`) && settingAt(plan, each) !== undefined);
  return kept && ` has no effect: groups are merged, so an empty group does not remove ${kept}`;
}

function whyIdle(path: string, subject: Subject): string | undefined {
  const { plan, input, isSearched } = subject;
  const [field = ""] = path.split(".");
  if (!(field in PlanFields.shape) && field !== plan.system) return `the system is ${plan.system}`;
  const override = field === plan.system || field === "services" ? overrideIn(subject, path) : undefined;
  if (override !== undefined) return override;
  // A search writes scripts of its own.
  const overridden = isSearched && plan.script === undefined ? undefined : whyOverridden(field, plan);
  const { needs } = factsOf(field);
  const ofField = (needs === "ownRule" ? field : needs) as Ruled;
  const why = overridden ?? RULES[path !== field && path in RULES ? (path as Ruled) : ofField](subject);
  if (why) return why;
  if (settingAt(input, path) !== undefined) return undefined;
  // The plan has left the setting out.
  if (field === "workloadOptions") return `workload ${plan.workload} does not inherit that option`;
  return (field === "network" && unlessSimulated(subject)) || undefined;
}

/** Says why a setting has no effect, if that is so. */
type Rule = (subject: Subject) => string | false | undefined;

const unlessSimulated: Rule = ({ plan }) => !isDeterministic(plan) && `the backend is ${plan.place}`;
const unlessFaults: Rule = ({ faults }) => faults?.length === 0 && "there are no faults";
const unlessPrograms: Rule = (subject) =>
  unlessSimulated(subject) ||
  (subject.system.places === undefined &&
    servicesOf(subject.system, subject.plan).every((service) => kindOf(service) === "native") &&
    `the nodes of ${subject.plan.system} are written for the simulator, and are no programs`);

const unlessMinority: Rule = (subject) =>
  subject.plan.scriptSteps === undefined &&
  !mayTestMinority(subject) &&
  "the run has neither a minority test nor a script";

function mayTestMinority({ plan, system, registry, isSearched }: Subject): boolean {
  return isSearched || (system.services ?? storeOf(system, workloadOf(plan, registry), plan)) !== undefined;
}

/** The faults that start at random times; undefined if they are yet to be drawn. */
function randomFaults({
  faults,
  plan: { faultSchedule = [], script },
}: Subject): readonly string[] | undefined {
  return faults?.filter((name) => script === undefined && faultSchedule.every(({ fault }) => fault !== name));
}

/** The entries of the plan's schedule, if no other fault starts. */
function onlySchedule(subject: Subject): Subject["plan"]["faultSchedule"] {
  const { script, faultSchedule } = subject.plan;
  return script === undefined && randomFaults(subject)?.length === 0 ? faultSchedule : undefined;
}

function unlessLimited(fault: string): Rule {
  return (subject) => {
    const { plan, system, registry, faults = system.swarm?.faults ?? system.defaults?.faults } = subject;
    if (!faults?.includes(fault)) return `${fault} is not among the faults`;
    if (!faultsFor(system, registry).some(({ name, isOptIn }) => name === fault && isOptIn))
      return `the project has its own fault ${fault}`;
    const starts = [
      ...statedSteps(plan).flatMap(({ step }) => (step.fault === fault ? step : [])),
      ...(plan.script ?? []).filter(({ f }) => f === `start-${fault}`),
    ];
    const isOverridden = starts.length > 0 && starts.every(({ value = null }) => "limit" in fields(value));
    return isOverridden && `each start of ${fault} has its own limit`;
  };
}

type Fields = typeof PlanFields.shape;
type WithOwnRule = keyof { [F in keyof Fields as Fields[F] extends Declared<"ownRule"> ? F : never]: F };
type Ruled = Exclude<Facts["needs"], "ownRule"> | WithOwnRule;

/** A rule for each need, and for each field that declares its own rule. A rule for a path replaces that of its group. */
const RULES: Record<Ruled, Rule> & Partial<Record<`${keyof Fields}.${string}`, Rule>> = {
  nothing: () => false,
  simulator: unlessSimulated,
  programs: unlessPrograms,
  pacing: ({ plan }) => plan.rate === 0 && "the rate is 0, so no request has a time at which it is due",
  faultInterval: (subject) =>
    unlessFaults(subject) || (onlySchedule(subject) && "faultSchedule says when all faults start"),
  maxOvertime: (subject) =>
    unlessFaults(subject) ||
    (onlySchedule(subject) &&
      !isOptional(onlySchedule(subject)) &&
      "the load does not wait for faultSchedule"),
  faultDuration: (subject) =>
    unlessFaults(subject) ||
    (onlySchedule(subject)?.every(({ duration }) => duration !== undefined) &&
      "faultSchedule says how long each fault lasts"),
  maxFaultDuration(subject) {
    const { faultDuration = Infinity, maxFaultDuration = Infinity } = subject.plan;
    const schedule = onlySchedule(subject);
    const isExceeded = schedule?.some(({ duration = faultDuration }) => duration > maxFaultDuration);
    // The limit also turns the minority test off.
    if (!isExceeded && mayTestMinority(subject)) return undefined;
    return unlessFaults(subject) || (schedule && "faultSchedule says how long each fault lasts");
  },
  essentialNodes: (subject) =>
    !subject.plan.faultSchedule?.some(({ target }) => target?.includes("follower")) &&
    unlessMinority(subject),
  scriptSteps: ({ input }) =>
    isByRoles(input.script) && "the field script has steps too, which replace these",
  "availability.minority": (subject) =>
    subject.plan.availability.minority !== false && unlessMinority(subject),
  failOn: ({ plan, registry, isSearched }) =>
    !isSearched &&
    plan.failOn?.length !== 0 &&
    checkersOfPlan(plan, registry).others.every(({ name }) => name !== "errors") &&
    `the errors of workload ${plan.workload} are not checked`,
  "network.duplicate": ({ plan, isSearched }) =>
    !(isSearched || plan.swarm) &&
    plan.network.duplicate > 0 &&
    plan.system === "raftkv" &&
    plan.raftkv.peerTransport === "stream" &&
    "only datagrams are duplicated, and raftkv.peerTransport is stream",
  target: (subject) =>
    unlessFaults(subject) ||
    (onlySchedule(subject)?.every(({ target, value }) => (target ?? value) !== undefined) &&
      "faultSchedule names the target of each fault"),
  upgrade: ({ faults }) => faults?.includes("upgrade") === false && "upgrade is not among the faults",
  bandwidthLimit: unlessLimited("bandwidth"),
  cpuLimit: unlessLimited("cpu-slow"),
  clientFailover: ({ plan, registry }) =>
    plan.clientFailover === true &&
    !(workloadOf(plan, registry).hasSessions && plan.script === undefined) &&
    !isOpenLoop(plan) &&
    "the load is not steady, which takes arrivalProcess: steady, a rate above 0 and no script",
  "retry.backoff": ({ plan }) => plan.retry.after === undefined && "retry.after is not set",
  docker: ({ plan }) => plan.place !== "docker" && `the backend is ${plan.place}`,
  ssh: ({ plan }) => plan.place !== "ssh" && `the backend is ${plan.place}`,
  "network.split": unlessPrograms,
  "simulatedClock.readMs": unlessPrograms,
};

/** These faults take no target, but the node that they disturb is a leader. */
const ON_LEADERS: readonly string[] = ["transfer", "depose", "leader-hunt", "commit-hunt"];

/** Names the faults that would take their target from the plan, and that ignore it. */
function complaintOfTarget(subject: Subject): string | undefined {
  const { plan, system, registry } = subject;
  const { target = "", scriptSteps, faultSchedule = [] } = plan;
  const unaimed = (scriptSteps ?? faultSchedule).filter((step) => (step.target ?? step.value) === undefined);
  const names = [...(randomFaults(subject) ?? []), ...unaimed.map(({ fault }) => fault)];
  const services = servicesOf(system, plan);
  const isService = plan.services !== undefined && services.some(({ name }) => name === target);
  const faults = faultsFor(system, registry).filter(({ name }) => names.includes(name));
  const ignoring = faults
    .filter(({ needs }) => !(isService && providedBy(services, needs).length > 0))
    .filter((fault) => !usesTarget(fault, services, plan))
    .map(({ name }) => name);
  const see = "(see docs/reference/faults.md)";
  if (faults.length > 0 && ignoring.length === faults.length)
    return ` has no effect: ${target} does not apply to ${ignoring.join(", ")} ${see}`;
  // The shape of a partition is only meant for partitions.
  const unrestricted = ignoring.filter((name) =>
    isCut(target)
      ? name === "one-way" || name === "outrun"
      : target !== "all" && !(target.endsWith("leaders") && ON_LEADERS.includes(name)),
  );
  return unrestricted.length > 0
    ? ` has no effect on ${unrestricted.join(", ")}, which ${target} does not restrict ${see}`
    : undefined;
}
