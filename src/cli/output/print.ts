/** The result of a run: a few lines for a person, or one value for a program. */

import { dirname } from "node:path";
import { overstayIn } from "../../../checkers/coordination/expiry.ts";
import { failedWithoutFault } from "../../../checkers/progress/errors.ts";
import { commonestErrors } from "../../../checkers/progress/stats.ts";
import { lostWrite } from "../../../cluster/full-disk.ts";
import { familyOf, type Verdict } from "../../../core/checker.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { failuresOf } from "../../../core/result/failure.ts";
import { describeLivelock } from "../../../core/result/livelock/livelock.ts";
import { injectionsOf, type RunResult } from "../../../core/result.ts";
import { amount, counted, lasting } from "../../../reports/html/format.ts";
import { describeUnavoidable, lengthOfOutage, nounOfOutage } from "../../../reports/longest-outage.ts";
import { named } from "../../../reports/names.ts";
import { summaryOf } from "../../../reports/scope/guarantees.ts";
import { omissionsBeside, remarksBeside, withoutStated } from "../../../reports/scope/words.ts";
import { type Field, fieldsOf, indented, paragraphs } from "../../campaign/output/layout.ts";
import { scopeFields } from "../../campaign/output/scope.ts";
import { span, type Text } from "../../campaign/output/summary.ts";
import { signatureOf } from "../../findings/violation.ts";
import { isDeterministic } from "../../registry.ts";
import type { RunSummary, StoredRun } from "../../run/stored-run.ts";
import { withPlaceholders } from "../../store/masks.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { explain, headlineOf, storyLines } from "./explained.ts";
import { printAnswer, verdictOfRun } from "./lines.ts";
import { isVerbose } from "./output.ts";

export { headlineOf, stepsOf } from "./explained.ts";

/** How many frames of a crash are shown. */
const FRAMES = 3;

/** What a command adds to the result of a run. */
export interface Additions {
  /** It is quoted whole, as that of a crash is, if the headline had no room for it. */
  readonly error?: string | undefined;
  /** The smaller run that shows the same failure. It gives the headline, the steps and the report. */
  readonly shrunk?: { readonly run: StoredRun; readonly steps: readonly Text[] } | undefined;
  readonly details?: readonly Text[];
  /** These stand before the report. */
  readonly fields?: readonly Field[];
  /** These come last. */
  readonly commands?: readonly Field[];
}

/** What `--json` prints of a run: the fields of its result.json, its plan, and where to go on. */
export function runJson(run: RunSummary): object {
  const { result, report, repeat } = run;
  const stored = RunDirectory.find(dirname(report));
  const plan = withPlaceholders(run.plan, stored?.masks()?.variables ?? {});
  const scope = result.scope;
  return { ...result, scope, headline: headlineOf(run), plan, directory: dirname(report), report, repeat };
}

export function printResult(run: RunSummary, additions: Additions = {}): void {
  const { error = "", shrunk, details = [], fields = [], commands = [] } = additions;
  const { result } = run;
  const shown = shrunk?.run ?? run;
  const isFailure = result.validity === "invalid";
  const isBrief = !isVerbose() && (shrunk !== undefined || (isFailure && run.plan.services !== undefined));
  const [verdict, vacuity] = verdictOfRun(result, headlineOf(shown));
  const missing = lostWrite() === undefined ? "" : " (may be missing, since the disk is full)";
  printAnswer({
    details: paragraphs([
      isVerbose() ? verdictLines(run) : [],
      [...(shrunk?.steps ?? storyLines(run)), ...evidenceLines(shown, error, isBrief)],
      details,
    ]),
    verdict,
    fields: [
      vacuity,
      ["Violated", isBrief && run.plan.services ? undefined : violatedIn(shown.result.verdicts)],
      ...fieldsOf("Lost", explain(shown)?.damage ?? []),
      ...scopeOf(result, result.validity === "valid"),
      ...(isBrief ? [] : figuresOf(run)),
      ["Run", shrunk && !isVerbose() ? undefined : originOf(run)],
      ...fields,
      ...fieldsOf("Note", remarksBeside(result)),
      ...fieldsOf("Warning", result.nondeterminism?.split("\n") ?? []),
      ["Report", `${shown.report}${missing}`],
      [repeatLabel(shown.plan), result.validity !== "valid" || result.vacuous ? shown.repeat : undefined],
      ...commands,
    ],
  });
}

/** What follows the steps of a failure: the whole error, and what the nodes had done. A brief script has that as comments. */
function evidenceLines(run: RunSummary, error: string, isBrief: boolean): Text[] {
  const { result } = run;
  const { loss = "", story = [], background = [], context = [] } = explain(run) ?? {};
  const crash = result.nodeEnds.find(({ kind }) => kind === "crash");
  const whole = error || (crash ? `${named(crash.node, result)} crashed: ${reasonOf(crash)}${loss}` : "");
  const isQuoted =
    headlineOf(run).includes(error || (crash?.reason ?? "")) || story.some((line) => line.includes(whole));
  const livelocks = (result.livelocks ?? []).map(
    (each) => `livelock: ${describeLivelock({ ...each, node: named(each.node, result) })}`,
  );
  const frames = (crash?.stack ?? []).map((frame) => `    at ${frame}`);
  return indented([
    ...(isQuoted ? [] : [whole]),
    ...frames.slice(0, isVerbose() ? undefined : FRAMES),
    ...(isBrief ? [] : [...livelocks.slice(0, isVerbose() ? undefined : 1), ...background, ...context]),
  ]);
}

function figuresOf({ result }: RunSummary): Field[] {
  const { counts, longestOutage: outage, verdicts, validity } = result;
  const overstay = overstayIn(verdicts);
  const longest =
    outage &&
    validity === "valid" &&
    `; the ${nounOfOutage(outage)} was ${lengthOfOutage(outage)}${describeUnavoidable(outage.length, outage.unavoidable, outage.isOfLoneNode)}`;
  const common = verdicts.flatMap(commonestErrors).map(({ error, count }, i) => {
    const which = i === 0 ? "" : " besides lost connections and timeouts";
    return `most common${which}, ${counted(count, "time")}: ${named(error)}`;
  });
  return [
    ["Faults", faultsIn(result)],
    [
      "Operations",
      `${amount(counts.operations)}, of which ${amount(counts.succeeded ?? 0)} succeeded${longest || ""}`,
    ],
    ...fieldsOf("Errors", [...verdicts.flatMap((each) => failedWithoutFault(each) ?? []), ...common]),
    [
      "Leases",
      overstay?.longestNs
        ? `the longest overstay was ${overstay.isLowerBound ? "at least " : ""}${lasting(overstay.longestNs)}`
        : undefined,
    ],
  ];
}

export function faultsIn({ faults }: RunResult): string {
  const injected = faults.filter((each) => injectionsOf(each) > 0);
  return injected.map((each) => `${each.fault} x${injectionsOf(each)}`).join(", ") || "none";
}

/** "raftkv on 3 simulated nodes, 21.3 s, seed 1" */
function originOf({ plan, result }: RunSummary): string {
  const { counts, outOfMemory, cutShort, phases } = result;
  const isSimulated = isDeterministic(plan);
  const nodes = counted(plan.nodes, isSimulated ? "simulated node" : "node");
  const where = plan.services
    ? isSimulated
      ? "in the simulator"
      : `on ${plan.place}`
    : `on ${nodes}${isSimulated ? "" : ` (${plan.place})`}`;
  const early = cutShort || phases.recovery === undefined ? ", ended early" : "";
  const time = `${counts.virtualSeconds.toFixed(1)} s${outOfMemory ? ", ended early for lack of memory" : early}`;
  return `${plan.system} ${where}, ${time}, seed ${plan.seed}`;
}

/** What a run has left out, and if asked what it has checked. If it `isOneOfSeveral`, it shares its screen with other runs. */
export function scopeOf(result: RunResult, hasChecked = false, isOneOfSeveral = false): Field[] {
  const isTight = result.validity === "invalid" || isOneOfSeveral;
  const brief = {
    ...withoutStated(omissionsBeside(result), result.summary),
    ...(hasChecked && { checked: result.scope.checked }),
  };
  return scopeFields(isVerbose() ? result.scope : brief, { isVerbose: isVerbose(), isTight });
}

/** A run on real nodes does not repeat exactly. */
export function repeatLabel(plan: Pick<PlanInput, "place">): string {
  return isDeterministic(plan) ? "Repeat" : "Rerun";
}

/**
 * The guarantees that were violated. The checkers' own names for the failure would read like further bugs. A family such
 * as liveness is not named if the checker of that name has passed, since tables of checkers show it as kept.
 */
export function violatedIn(verdicts: readonly Verdict[]): string {
  const nameOf = (guarantee: string, own: string): string => {
    const family = familyOf(guarantee);
    const isKept = verdicts.some(({ checker, validity }) => checker === family && validity === "valid");
    const rest = guarantee.slice(family.length + 1).trim();
    // Many checkers guarantee progress, and the manual describes each under its own name.
    return !isKept ? family : rest === "progress" && own !== rest ? `progress (checker ${own})` : rest || own;
  };
  const violated = verdicts
    .filter(({ validity }) => validity === "invalid")
    .flatMap(({ checker, anomalies: [first] }) => (first ? nameOf(first.guarantee, checker) : checker));
  return [...new Set(violated)].join(", ");
}

function verdictLines(run: RunSummary): Text[] {
  const { result } = run;
  return [
    ...(summaryOf(result) === headlineOf(run) ? [] : [result.summary]),
    ...[...new Set(failuresOf(result).map(signatureOf))].map((each) => `signature: ${each}`),
    ...result.verdicts.map(({ checker, validity, reason }) => [
      span(validity, validity.padEnd(8)),
      ` ${checker}: ${reason}`,
    ]),
  ];
}

/** The last words before an abort say what has failed. Before any other signal, they are just a line of the log. */
export function reasonOf({
  reason,
  signal,
}: {
  readonly reason: string;
  readonly signal?: string | undefined;
}): string {
  const isJustLog = signal !== undefined && signal !== "SIGABRT" && !reason.endsWith("it logged nothing");
  return isJustLog
    ? reason.replace(`${signal}): `, `${signal}). Its last log line, which may be unrelated: `)
    : reason;
}
