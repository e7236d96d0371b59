/** Some settings change what is checked, and not the system. A run that passes because of such a change shows no fix. */

import { writesJournals } from "../../cluster/services/journal.ts";
import { settingAt } from "../../core/plan/layers.ts";
import type { PlanInput } from "../../core/plan.ts";
import { ASSERTIONS } from "../../core/result/assertions/verdict.ts";
import { RAFT_INVARIANTS, RULES } from "../../protocols/raft/breaches.ts";
import { listed } from "../../reports/html/format.ts";
import { BOOKKEEPING } from "../../reports/scope/guarantees.ts";
import { isDeterministic, type Registry, systemOf } from "../registry.ts";
import { whyUnplayable } from "../store/stored-plan.ts";
import type { Pattern } from "./pattern.ts";
import type { FindingRecord } from "./records.ts";
import { isCondition, planWith, settingsOf } from "./settings.ts";

/** The setting that each kind of violation depends on, and the value that turns its check off. */
const CHECKS = [
  { signature: "availability: long outage", path: "availability.outage", off: undefined },
  { signature: "availability: slow recovery", path: "availability.recovery", off: undefined },
  { signature: "minority:", path: "availability.minority", off: false },
];

/** Besides those that keep the books of a run, these checkers may have a verdict only if something has gone wrong. */
const SILENT: readonly string[] = [ASSERTIONS, "minority"];

/** The checkers of which one has to run if a run is to test these signatures. None if any run may show one of them. */
export function checkersBehind(signatures: readonly string[]): readonly string[] {
  const checkers = signatures.map((signature) => signature.split(": ").slice(0, -1)[0] ?? "");
  return checkers.some((name) => name === "" || BOOKKEEPING.has(name) || SILENT.includes(name))
    ? []
    : checkers;
}

/** Why no run with the settings of `given` could show the finding, if that is so. */
export function whyUnchecked(record: FindingRecord, given: PlanInput, project: Registry): string | undefined {
  const { backend, system, patterns } = record;
  const { place = backend } = given;
  const unplayable = whyUnplayable(record.plans[0]) ?? whyUnplayable(record.reproducers?.[0]?.plan);
  if (unplayable !== undefined) return `its plan cannot be run: ${unplayable}`;
  const isUnseen = ({ signature }: Pattern): boolean =>
    needsSimulator(signature, () => writesJournals(systemOf({ system }, project), { place }));
  if (place !== backend && !isDeterministic({ place }) && patterns.length > 0 && patterns.every(isUnseen))
    return `the backend ${place} cannot check for "${patterns[0]?.signature}"; run it again without --place`;
  const check = checkOf(record, given, project);
  if (check === undefined || check.now !== check.off) return undefined;
  // The steps of a script have a time limit even without the minority test.
  if (check.off === false && record.plans[0]?.scriptSteps !== undefined) return undefined;
  return `the check that found the bug is off, since ${check.path} is ${check.off ?? "not set"}; restore that setting to test a fix`;
}

/** These rules of progress count only the time without faults, which a real node cannot know. */
const NEED_CALM = ["no leader", "stalled apply", "missing checkpoint"];

/** Whether only the simulator's view inside the nodes shows a violation, and the nodes' journals do not. */
function needsSimulator(signature: string, hasJournals: () => boolean): boolean {
  const [checker, anomaly = ""] = signature.split(": ");
  if (checker === "ground-truth" || (checker === RAFT_INVARIANTS && anomaly in RULES)) return true;
  if (checker === "progress-invariants") return NEED_CALM.includes(anomaly) || !hasJournals();
  return checker === RAFT_INVARIANTS && !hasJournals();
}

/** Says so if the script runs without an option that the bug was seen with, since its code may then be unchanged. */
export function changedOptionsOf({ patterns }: FindingRecord, given: PlanInput): string | undefined {
  const now = settingsOf(given);
  const lost = settingsOf(planWith(patterns[0]?.settings ?? [], (field) => !isCondition(field))).filter(
    (each) => !now.includes(each),
  );
  return lost.length === 0
    ? undefined
    : `the script now runs without ${listed(lost)}, with which it had failed`;
}

/**
 * Says so if a setting that the shrinker has replaced by its default is no longer set. That change may have fixed the run
 * that found the bug, while the script fails for another reason.
 */
export function droppedSettingsOf({ needless = [] }: FindingRecord, given: PlanInput): string | undefined {
  const now = settingsOf(given);
  const dropped = needless.filter((each) => !now.includes(each));
  return dropped.length === 0
    ? undefined
    : `these steps failed without ${listed(dropped)} from the start, so they cannot test that change; to test it, repeat the command that found the bug`;
}

/** Says so if the limit that the finding exceeded is higher with the settings of `given`. */
export function raisedLimitOf(
  record: FindingRecord,
  given: PlanInput,
  project: Registry,
): string | undefined {
  const { path, before, now } = checkOf(record, given, project) ?? {};
  return Number(now) > Number(before)
    ? `${path} was raised from ${before} s to ${now} s, so the system may be unchanged`
    : undefined;
}

function checkOf(
  { patterns: [pattern], plans, system }: FindingRecord,
  given: PlanInput,
  { systems }: Registry,
) {
  const check = CHECKS.find(({ signature }) => pattern?.signature.startsWith(signature));
  if (check === undefined) return undefined;
  const layers = [
    given,
    plans[0],
    planWith(pattern?.settings ?? [], isCondition),
    systems.find(({ name }) => name === system)?.defaults,
  ];
  const [now] = layers.flatMap((layer = {}) => settingAt(layer, check.path) ?? []);
  const before = pattern?.settings.find((each) => each.startsWith(`${check.path}=`))?.split("=")[1];
  return { ...check, before, now };
}
