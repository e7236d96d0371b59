import type { PlanInput } from "../../../core/plan.ts";
import { isDeterministic } from "../../registry.ts";
import { allowFlags, projectFlags, quote } from "../../run/repeat-line.ts";
import { acceptCommand } from "../accept.ts";
import { changedOptionsOf, raisedLimitOf } from "../changed-checks.ts";
import { conditionsOf } from "../conditions.ts";
import type { Bug, TrackedFinding } from "../finding.ts";
import type { Pattern } from "../pattern.ts";
import { evidenceOf } from "../presence.ts";
import type { FindingRecord } from "../records.ts";
import type { ReviewSession } from "../session.ts";
import { defaultSettings, settingsOf } from "../settings.ts";
import { hasPassedElsewhere } from "./passed.ts";
import type { Scope } from "./scope.ts";

/** The view of a bug that campaigns return and print. */
export function trackedOf(
  bug: Bug,
  record: FindingRecord,
  scope: Scope,
  { store, project }: ReviewSession,
): TrackedFinding {
  const { started, system, place, given } = scope;
  const { id, headline, patterns, first, last, campaigns, trials, passed } = record;
  const [pattern] = patterns as [Pattern];
  const { known, acceptance, cases, failing, retest, presence } = bug;
  const isUnseen = cases.length === 0 && failing === undefined;
  const [why, isGone] = isUnseen ? [bug.why, bug.passes] : [];
  const isBack = !isUnseen && !hasPassedElsewhere(record, scope, project);
  const wasGone = isBack ? (passed?.started ?? record.wasGone) : undefined;
  const counts = acceptance === undefined && typeof retest === "object" && retest.counts;
  const fails = (acceptance === undefined && cases.length > 0) || (counts && failing !== undefined);
  const isUndecided = counts && why !== undefined && presence !== undefined && isDeterministic(scope);
  const where = store === "store" ? "" : ` --store ${quote(store)}`;
  const raisedLimit = isGone && raisedLimitOf(record, givenTo(bug, scope), project);
  const changedOptions = isGone && changedOptionsOf(record, givenTo(bug, scope));
  const isNew = first === started && acceptance === undefined && !(known?.saved && !known.stored);
  const defaults = defaultSettings({ ...given, system, place }, project);
  const conditions = conditionsOf(record, cases, defaults);
  const own = cases.length === 0 && failing && [...defaults, ...settingsOf(failing.given)];
  const formerSettings = own ? pattern.settings.filter((each) => !own.includes(each)) : [];
  // A record is data, so only what this campaign was given or has run is allowed.
  const plans = [{ ...givenTo(bug, scope), system, place }, ...(cases[0]?.plans.slice(0, 1) ?? [])];
  // With its own seeds, repro may miss what only the seeds of this campaign have shown.
  const seed = cases.length === 0 && presence?.seed ? [`--seed ${presence.seed}`] : [];
  // These flags would move a bug of any other backend to the user's cluster.
  const cluster = record.backend === "attached" ? (project.flags ?? []) : [];
  const flags = [...seed, ...projectFlags(project), ...allowFlags(plans, project), ...cluster];
  return {
    id,
    state: why !== undefined ? "unconfirmed" : isGone ? "gone" : isNew ? "new" : "ongoing",
    signature: pattern.signature,
    headline,
    needs: [conditions.needed, conditions.untested].filter(Boolean).join(", and "),
    isProven: record.isProven && conditions.untested === "",
    conditions,
    patterns,
    seen: { first, last, campaigns, trials },
    ...(acceptance && { accepted: acceptance.reason }),
    ...(acceptance?.headline && acceptance.headline !== headline && { acceptedAs: acceptance.headline }),
    ...(formerSettings.length > 0 && { formerSettings }),
    ...(raisedLimit && { raisedLimit }),
    ...(changedOptions && { changedOptions }),
    ...(wasGone !== undefined && {
      regressed: { gone: wasGone, ...(known?.lapsed && { accepted: known.lapsed.reason }) },
    }),
    ...(why !== undefined && { why }),
    ...(isUnseen && presence && { evidence: evidenceOf(presence) }),
    ...(isUndecided && { isUndecided }),
    ...(record.bisection && { bisection: record.bisection }),
    ...((fails || (why !== undefined && record.plans.length > 0)) && {
      repro: ["npx faultline repro", `${id}${where}`, ...flags].join(" "),
    }),
    fails,
    ...(fails && { accept: acceptCommand(id, store) }),
  };
}

/** What the user set for the runs that showed a bug, or for its stored plan. */
export function givenTo({ cases, failing, retest }: Bug, scope: Scope): PlanInput {
  return (cases[0] ?? failing ?? (typeof retest === "object" ? retest : scope)).given;
}
