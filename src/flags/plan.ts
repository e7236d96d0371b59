import type { SystemOfServices } from "../../cluster/services/definition.ts";
import { merged } from "../../core/plan/layers.ts";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { Project } from "../project/config.ts";
import { isCode } from "../project/load.ts";
import { builtins, isDeterministic, systemOf } from "../registry.ts";
import { excusingAllBut, withScheduledFaults } from "../run/fault-schedule.ts";
import type { Gate } from "../run/gate/gate.ts";
import { requireDependencies } from "../run/guards/dependency-guards.ts";
import { idleSettings, layerIn, layerOfSet } from "../run/idle-settings.ts";
import { frameOf, withDefaults } from "../run/resolve.ts";
import { number, seconds } from "../settings/numbers.ts";
import { faultList, groupOf, planOf, threads } from "../settings/spellings.ts";
import { parseSettings } from "../settings/text.ts";
import { locateReport, type RunRecord, readPage, recordIn } from "../store/report-file.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { OPENING } from "../store/secrets/references.ts";
import { readSettings, requireKind } from "../store/settings-file.ts";
import { playablePlan, requirePlayable } from "../store/stored-plan.ts";
import { type AttachFlags, placeOf } from "./attached.ts";
import { type HostFlags, hostSettings } from "./hosts.ts";
import { budgetIn } from "./limits.ts";

export interface PlanFlags extends HostFlags, AttachFlags {
  readonly plan?: string;
  readonly workload?: string;
  readonly faults?: string;
  readonly faultInterval?: string;
  readonly target?: string;
  readonly system?: string;
  readonly nodes?: string;
  readonly concurrency?: string;
  readonly rate?: string;
  readonly duration?: string;
  readonly timeout?: string;
  readonly seed?: string;
  readonly bug?: string;
  readonly budget?: string;
  readonly steps?: string;
  readonly shrinkBudget?: string;
  readonly failFast?: boolean;
  readonly swarm?: boolean;
  readonly nodeVersion?: readonly string[];
  readonly upgradeTo?: string;
  readonly rollback?: boolean;
  readonly set?: readonly string[];
}

export interface FlagContext {
  readonly project: Project;
  readonly gate: Gate;
  /** Set if the command chooses the settings that its plan leaves open, as a hunt does. */
  readonly isSearched?: boolean;
  warn(message: string): void;
}

/** A plan counts steps, so that its verdict is the same on every machine. */
const STEPS_PER_SECOND = 1_000_000;

/** What the flags and the file say, nothing added. `stored` is the plan of the run that `--plan` names. Throws UsageError. */
export function planInput(
  flags: PlanFlags,
  { project, gate, warn, isSearched }: FlagContext,
  stored?: RunRecord["plan"],
): PlanInput {
  const complete = (plan: PlanInput): PlanInput => withDefaults(plan, project);
  const { file, isData }: ReturnType<typeof settingsIn> =
    stored !== undefined
      ? { file: { ...stored }, isData: true }
      : flags.plan === undefined
        ? { file: {}, isData: false }
        : settingsIn(flags.plan);
  const given: Record<string, unknown> = { ...hostSettings(flags) };
  const put = (field: string, value: unknown): void => {
    if (value !== undefined) given[field] = value;
  };
  put("workload", flags.workload);
  put("faults", flags.faults === undefined ? undefined : faultList("--faults", flags.faults));
  put("faultInterval", seconds("--fault-interval", flags.faultInterval));
  put("target", flags.target);
  put("system", flags.system);
  put("place", placeOf(flags));
  put("nodes", number("--nodes", flags.nodes));
  // It stays a text, since "2n" depends on the number of nodes, which any layer may set.
  if (flags.concurrency !== undefined) threads("--concurrency", flags.concurrency, 1);
  put("concurrency", flags.concurrency);
  put("rate", number("--rate", flags.rate));
  put("duration", seconds("--duration", flags.duration));
  put("timeout", seconds("--timeout", flags.timeout));
  put("seed", number("--seed", flags.seed));
  put("bug", flags.bug);
  const { steps, time } = budgetIn(flags);
  put("budget", steps ?? (time && Math.ceil(time * STEPS_PER_SECOND)));
  put("failFast", flags.failFast);
  put("swarm", flags.swarm);
  put("upgrade.to", flags.upgradeTo);
  put("upgrade.rollback", flags.rollback);
  for (const text of flags.nodeVersion ?? []) put(...nodeVersion(text));
  const system = project.systems.find(
    ({ name }) => name === (flags.system ?? file.system ?? systemOf({}, project).name),
  );
  if (
    given.place === "attached" &&
    (flags.system ?? file.system) === undefined &&
    system === builtins.systems[0]
  )
    throw new UsageError(
      "say what runs at the endpoints: add --system etcd, postgres, … or the file of your own",
    );
  const assignments = (flags.set ?? []).map((setting) => assignment(setting, system));
  const layers = [file, given, ...assignments.map(([path, value]) => ({ [path]: value }))];
  const input = planOf(layers, flags.plan ?? "plan", complete);
  if (flags.upgradeTo !== undefined && (input.faults === undefined || Array.isArray(input.faults))) {
    const { faults = [] } = withNamedFaults(input, system);
    input.faults = [...new Set([...faults, "upgrade"])];
  }
  if (flags.rollback === true && (Object(input.upgrade).to ?? system?.defaults?.upgrade?.to) === undefined)
    throw new UsageError("--rollback: there is no upgrade to roll back; add --upgrade-to VERSION");
  parsePlan({ system: system?.name, ...input }, flags.plan ?? "plan");
  const own = [...Object.entries(given), ...assignments];
  const plan: PlanInput = isData ? gate.allowing(own).admit(input, flags.plan ?? "plan") : input;
  requireDependencies(plan, project);
  const { plan: whole, input: completed } = frameOf(plan, project);
  if (Number.parseFloat(flags.shrinkBudget ?? "") > 0) {
    if (project.backends.some(({ name, isShared }) => isShared && name === whole.place))
      warn(`--shrink-budget has no effect: this command does not shrink runs on backend ${whole.place}`);
    else if (whole.script !== undefined && (isDeterministic(whole) || !isSearched))
      warn("--shrink-budget has no effect: this command does not shrink a script");
  }
  const stated = [
    layerIn(flags.plan ?? "plan", isData ? {} : file),
    { settings: given, name: flagOf },
    ...assignments.map(([path, value]) => layerOfSet({ [path]: value })),
  ];
  for (const warning of idleSettings([{ plan, layers: stated, isSearched }], project)) warn(warning);
  if (flags.faults === undefined) return plan;
  // A search excuses the schedule of the system's defaults by itself.
  return excusingAllBut(plan.faults ?? [], plan, isSearched ? plan : completed);
}

/** The plan with the faults that it or the user's definition names. The usual faults of a built-in system are nobody's choice. */
function withNamedFaults(input: PlanInput, system: SystemDefinition | undefined): PlanInput {
  const isOwn = system !== undefined && !builtins.systems.includes(system);
  const defaults = isOwn ? (system.defaults ?? {}) : {};
  return merged(defaults, withScheduledFaults(input, defaults));
}

function flagOf(path: string): string {
  const words = path.replace(/^(ssh\.(?=hosts)|upgrade\.(?=rollback))/, "").split(/\.|(?=[A-Z])/);
  return `--${words.join("-").toLowerCase()}`;
}

/** Reads a file of settings. The plan of a report or of a run directory is untrusted data, unlike the user's own file. */
function settingsIn(given: string): { readonly file: Record<string, unknown>; readonly isData: boolean } {
  if (isCode(given))
    throw new UsageError(`--plan: ${given} is code, not a plan; for a project's config, use --config`);
  const path = locateReport(given);
  const page = readPage(path);
  if (page !== undefined) {
    const { plan, unplayable } = recordIn(page, path);
    requirePlayable(unplayable, path);
    return { file: { ...plan }, isData: true };
  }
  const file = readSettings(path, 'a plan is a map of settings, such as "workload: register"');
  const isData = RunDirectory.isStoredPlan(path);
  return { file: requireKind("plan", isData ? playablePlan(file, path) : file, path), isData };
}

/** The path and value of a `--node-version`. Throws UsageError. */
function nodeVersion(text: string): readonly [string, string] {
  const [, node, version] = /^([\w-]+)=(.+)$/s.exec(text) ?? [];
  if (version === undefined)
    throw new UsageError(`--node-version: ${text} names no node and version; write n2=BINARY, or an image`);
  return [`nodeVersions.${node}`, version];
}

/** The path and value of a `--set`. A path that begins with a dot is never abbreviated. */
export function assignment(
  setting: string,
  system: SystemOfServices | undefined,
): readonly [string, unknown] {
  const at = setting.indexOf("=");
  if (at <= 0)
    throw new UsageError(`--set: ${setting} has no value; write path=value, such as raftkv.preVote=false`);
  const [given, text] = [setting.slice(0, at), setting.slice(at + 1)];
  const group = groupOf(given, system);
  const path = group === undefined ? given.replace(/^\.(?=\w)/, "") : `${group}.${given}`;
  // In a stored flag, a reference may stand for the value. YAML would take it for an alias.
  if (text.startsWith(OPENING)) return [path, text];
  return [path, parseSettings(text, `--set ${path}`, `${text} is not a value`)];
}
