/** The result of a run: a few lines for a person, or one value for a program. */

import { dirname } from "node:path";
import { stdout } from "node:process";
import { styleText } from "node:util";
import { overstayIn } from "../../../checkers/coordination/expiry.ts";
import { failedWithoutFault } from "../../../checkers/progress/errors.ts";
import { commonestErrors } from "../../../checkers/progress/stats.ts";
import { lostWrite } from "../../../cluster/full-disk.ts";
import { familyOf, type Verdict } from "../../../core/checker.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { failuresOf } from "../../../core/result/failure.ts";
import { describeLivelock } from "../../../core/result/livelock/livelock.ts";
import { injectionsOf, type RunResult } from "../../../core/result.ts";
import { playOf } from "../../../core/script/play.ts";
import { accountLines, lesserSteps, stepLines } from "../../../reports/account/text.ts";
import { afterLoss, lossBefore } from "../../../reports/explain/crash.ts";
import { describeLostDisks } from "../../../reports/explain/faults/lost-disks.ts";
import { culpritTurnStep } from "../../../reports/explain/last-stage.ts";
import { describeLoss, lostWritesOf } from "../../../reports/explain/lost-writes.ts";
import { describeSender, sendersOf } from "../../../reports/explain/sender.ts";
import type { Story } from "../../../reports/explain/story.ts";
import { capital, counted, lasting } from "../../../reports/html/format.ts";
import { describeQuote, quotesOf } from "../../../reports/logs/quotes.ts";
import { describeOutage, nounOfOutage } from "../../../reports/longest-outage.ts";
import { named } from "../../../reports/names.ts";
import { namedGuarantees, summaryOf } from "../../../reports/scope/guarantees.ts";
import { omissionsBeside, remarksBeside, withoutStated } from "../../../reports/scope/words.ts";
import { accountBlocks, type Block, ranked } from "../../campaign/output/half-screen.ts";
import { indented as inset } from "../../campaign/output/layout.ts";
import { shortAccount, shortScript } from "../../campaign/output/steps.ts";
import type { Text } from "../../campaign/output/summary.ts";
import { figureLines, marked } from "../../campaign/output/terminal.ts";
import { notesFor, notesOn, type ScriptNotes, withNotes } from "../../findings/steps/script-notes.ts";
import { signatureOf } from "../../findings/violation.ts";
import { isDeterministic } from "../../registry.ts";
import { storedStory } from "../../run/run-report.ts";
import { SHOWN_CALLS, type ShrunkRun, scriptLines } from "../../run/shrunk-run.ts";
import type { RunSummary, StoredRun } from "../../run/stored-run.ts";
import { withPlaceholders } from "../../store/masks.ts";
import type { RunParts } from "../../store/run-directory.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { project } from "../project.ts";
import { isVerbose } from "./output.ts";
import { scopeLines } from "./scope.ts";
import { painted, printable, VERDICT_COLOURS, verdictLabel } from "./terminal.ts";
import { indented, printFitted } from "./verdict.ts";

/** How many anomalies are shown for each checker. The report has all. */
const SHOWN = 3;
/** How many events of one witness are listed. */
const EVENTS = 40;
const VACUOUS = "This run does not count as a pass, because it tested less than you asked for.";

interface Explained {
  readonly headline: string;
  readonly story: readonly string[];
  readonly lesser: readonly number[];
  readonly isTable: boolean;
  readonly account: Block<string>[] | undefined;
  /** The steps beside the report's picture. A table has none. */
  readonly steps: Block<string>[];
  /** What the first node that crashed had lost, as the end of a sentence. */
  readonly loss: string;
  readonly turn: string | undefined;
  /** The text of the step, if the story has no other. */
  readonly onlyStep: string | undefined;
  readonly senders: readonly string[];
  /** The writes and the disks that were lost. */
  readonly damage: readonly string[];
  /** Which node is stuck, what the nodes did earlier, and what they logged. */
  readonly background: readonly string[];
  readonly notes: ScriptNotes;
}

/** Reading a run again is costly, and both kinds of output want its words. A story would keep the run in memory. */
const explained = new WeakMap<RunSummary, Explained | undefined>();

function explain(run: RunSummary & RunParts): Explained | undefined {
  if (run.result.validity === "invalid" && !explained.has(run)) {
    const story = storedStory(dirname(run.report), project(), run);
    const crash = run.result.nodeEnds.find(({ kind }) => kind === "crash");
    const loss = afterLoss(story && crash && lossBefore(crash, story.scene));
    const quotes = story ? quotesOf(story) : [];
    const lost = story && lostWritesOf(story.run);
    explained.set(
      run,
      story && {
        headline: story.headline,
        story: accountLines(story) ?? stepLines(story),
        lesser: lesserSteps(story),
        isTable: story.form === "table",
        account: accountOf(story),
        steps: story.form === "table" ? [] : blocksOf(stepLines(story), story),
        onlyStep: story.steps.length === 1 ? story.steps[0]?.text : undefined,
        loss,
        notes: notesOn(story, quotes),
        damage: [
          lost && lost.count > 1 ? `${describeLoss(lost)}.` : [],
          describeLostDisks(story) ?? [],
        ].flat(),
        turn: culpritTurnStep(story)?.text,
        senders: sendersOf(story).map(describeSender),
        background: [
          story.stuck ?? [],
          story.pasts.map(({ text }) => text),
          quotes.map(describeQuote),
        ].flat(),
      },
    );
  }
  return explained.get(run);
}

/** The finding in one line, as the report opens with it; the summary if nothing was found. */
export function headlineOf(run: RunSummary): string {
  return explain(run)?.headline ?? named(summaryOf(run.result), run.result);
}

/** The account of a service's finding, ready to print. */
export function explanationOf(run: RunSummary): Block<string>[] | undefined {
  return run.plan.services && explain(run)?.account;
}

/** The lines of a run's script with the wrong result and the code that sent it, or else its report's steps, ready to print. */
export function scriptOf(run: StoredRun & Pick<ShrunkRun, "byRoles">): string[] {
  const { notes, steps = [] } = explain(run) ?? {};
  const plan = run.byRoles ?? run.plan;
  const play = playOf(plan);
  const isCut = play.kind === "calls" ? play.calls.length > SHOWN_CALLS : play.kind === "load";
  // The first calls of a long script would lack the one that failed.
  if (isCut && steps.length > 0)
    return steps.flatMap(({ lines }) => lines.map((line) => line.replace(/^ {2}/, "")));
  return withNotes(scriptLines(run), isCut ? undefined : notesFor(plan, notes)).map(printable);
}

/** The steps that show the violation of a run: the account of a service, or the script, or else the steps of its report. */
export function stepsOf(run: StoredRun & Pick<ShrunkRun, "byRoles">): Text[] {
  const { notes, story = [], lesser, isTable } = explain(run) ?? {};
  const plan = run.byRoles ?? run.plan;
  const play = playOf(plan);
  // The first calls of a long script would lack the one that failed.
  const isCut = play.kind === "calls" ? play.calls.length > SHOWN_CALLS : play.kind === "load";
  if (story.length > 0 && (isCut || (isTable && plan.services)))
    return inset(shortAccount(story, isVerbose() ? [] : lesser));
  const script = withNotes(scriptLines(run), isCut ? undefined : notesFor(plan, notes));
  return inset(isVerbose() ? script : shortScript(script), "    ");
}

/** A line if the wrong result came while the run's last stage had taken nodes away, ready to print. */
export function lastStageLines(run: RunSummary): string[] {
  const turn = explain(run)?.turn;
  return turn === undefined ? [] : [printable(`in the last stage: ${turn}`)];
}

/** Undefined unless the story is a table. */
export function accountOf(story: Story): Block<string>[] | undefined {
  const lines = accountLines(story);
  return lines && blocksOf(lines, story);
}

function blocksOf(lines: readonly string[], story: Story): Block<string>[] {
  return accountBlocks(indented(lines.map(marked).map(painted)), lesserSteps(story));
}

/** What `--json` prints of a run: the fields of its result.json, its plan, and where to go on. */
export function runJson(run: RunSummary): object {
  const { result, report, repeat } = run;
  const stored = RunDirectory.find(dirname(report));
  const plan = withPlaceholders(run.plan, stored?.masks()?.variables ?? {});
  const scope = result.scope;
  return { ...result, scope, headline: headlineOf(run), plan, directory: dirname(report), report, repeat };
}

/**
 * A service's finding is explained only once, so not here if it `isExplainedLater`. `error` is quoted whole, as that of
 * a crash is, if the headline had no room for it. If it `isShrunkNext`, the shrunk run gives the details and the command.
 */
export function printResult(
  run: RunSummary,
  { error = "", isExplainedLater = false, isShrunkNext = false } = {},
): void {
  const { plan, result, report, repeat } = run;
  const headline = headlineOf(run);
  const vacuous = result.vacuous && result.validity === "valid";
  const colour = vacuous ? "yellow" : VERDICT_COLOURS[result.validity];
  const label = vacuous ? "valid, but vacuous" : result.validity;
  const crash = result.nodeEnds.find(({ kind }) => kind === "crash");
  const whole =
    error ||
    (crash ? `${named(crash.node, result)} crashed: ${reasonOf(crash)}${explain(run)?.loss ?? ""}` : "");
  const common = result.verdicts.flatMap(commonestErrors);
  const faults = result.faults.filter((each) => injectionsOf(each) > 0);
  const explanation = explanationOf(run);
  const isPreface = isShrunkNext && explanation === undefined && !isVerbose();
  const isBrief = isPreface || (explanation !== undefined && !isVerbose());
  const frames = (crash?.stack ?? []).map((frame) => `    at ${printable(frame)}`);
  const symptoms = [
    ...(isVerbose() ? verdictLines(run, headline) : failedLine(result.verdicts)),
    ...result.verdicts.flatMap((verdict) => failedWithoutFault(verdict) ?? []).map((line) => printable(line)),
    ...common.map(({ error: text, count }, i) => {
      const which = i === 0 ? "" : " besides lost connections and timeouts";
      return `most common error${which}, ${counted(count, "time")}: ${printable(named(text))}`;
    }),
  ];
  const always = (lines: readonly string[]): Block<string> => ({ lines: indented(lines) });
  const remarks = remarksBeside(result)
    .slice(0, isBrief ? 1 : undefined)
    .map((note) => styleText("dim", printable(note)));
  const livelocks = (result.livelocks ?? []).map((each) =>
    printable(`livelock: ${describeLivelock({ ...each, node: named(each.node, result) })}`),
  );
  const quoted = headline.includes(error || (crash?.reason ?? "")) ? [] : [printable(whole)];
  const steps = quoted.length > 0 && explain(run)?.onlyStep?.includes(whole) ? [] : explain(run)?.steps;
  const isRepeated = (result.validity !== "valid" || result.vacuous) && (!isShrunkNext || isVerbose());
  printFitted([
    { lines: [`${styleText([colour, "bold"], label.toUpperCase())}  ${printable(headline)}`] },
    always(vacuous ? [VACUOUS] : []),
    ...(isExplainedLater ? [] : (explanation ?? steps ?? [])),
    always(quoted),
    always((explain(run)?.damage ?? []).map((line) => printable(line))),
    always(livelocks.slice(0, 1)),
    ...ranked(2, indented(livelocks.slice(1))),
    ...ranked(0, indented(isBrief && !isPreface ? [] : frames.slice(0, SHOWN))),
    ...ranked(3, indented(isBrief ? [] : frames.slice(SHOWN))),
    ...ranked(0, indented(isPreface ? [] : (explain(run)?.background ?? []).map((line) => printable(line)))),
    ...ranked(2, indented(isPreface ? failedLine(result.verdicts) : isBrief ? [] : symptoms)),
    always(isPreface ? [] : lastStageLines(run)),
    always(isPreface ? [] : (explain(run)?.senders ?? []).map(printable)),
    always(isPreface ? [] : (explain(run)?.notes.stalls ?? []).map(printable)),
    { lines: isBrief ? [] : indented(figuresOf(run)), rank: result.validity === "invalid" ? 2 : undefined },
    always(
      isBrief
        ? []
        : [`faults: ${faults.map((each) => `${each.fault} x${injectionsOf(each)}`).join(", ") || "none"}`],
    ),
    always([...omissionLines(result), ...remarks.slice(0, 1)]),
    ...ranked(1, indented(remarks.slice(1))),
    always((result.nondeterminism?.split("\n") ?? []).map((line) => styleText("yellow", printable(line)))),
    always([
      `report: ${printable(report)}${lostWrite() === undefined ? "" : " (may be missing, since the disk is full)"}`,
    ]),
    always(isRepeated ? [`${repeatLabel(plan)}: ${styleText("bold", printable(repeat))}`] : []),
  ]);
}

function figuresOf({ plan, result }: RunSummary): string[] {
  const { counts, longestOutage, outOfMemory, cutShort, phases, validity } = result;
  const overstay = overstayIn(result.verdicts);
  const early = cutShort || phases.recovery === undefined ? ", ended early" : "";
  const time = `${counts.virtualSeconds.toFixed(1)} s${outOfMemory ? ", ended early for lack of memory" : early}`;
  return figureLines({
    Seed: `${plan.seed}`,
    Operations: counts.operations,
    Succeeded: counts.succeeded,
    [isDeterministic(plan) ? "Virtual time" : "Time"]: time,
    ...(validity === "valid" &&
      longestOutage && { [capital(nounOfOutage(longestOutage))]: describeOutage(longestOutage) }),
    "Longest lease overstay": overstay?.longestNs
      ? `${overstay.isLowerBound ? "at least " : ""}${lasting(overstay.longestNs)}`
      : undefined,
  }).map(painted);
}

/** The rest of a run's output says what was checked. If it `isOneOfSeveral`, it shares its screen with other runs. */
export function omissionLines(result: RunResult, rest = "the report", isOneOfSeveral = false): string[] {
  const isTight = result.validity === "invalid" || isOneOfSeveral;
  const omissions = isVerbose() ? result.scope : withoutStated(omissionsBeside(result), result.summary);
  return scopeLines(omissions, rest, isTight);
}

export function repeatLabel(plan: Pick<PlanInput, "place">): string {
  return isDeterministic(plan) ? "repeat" : "rerun (not deterministic)";
}

/**
 * The guarantees that were violated. The checkers' own names for the failure would read like further bugs. A family such
 * as liveness is not named if the checker of that name has passed, since tables of checkers show it as kept.
 */
export function failedLine(verdicts: readonly Verdict[]): readonly string[] {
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
  return violated.length === 0 ? [] : [`violated: ${printable([...new Set(violated)].join(", "))}`];
}

function verdictLines({ result }: RunSummary, headline: string): readonly string[] {
  return [
    ...(summaryOf(result) === headline ? [] : [printable(result.summary)]),
    ...[...new Set(failuresOf(result).map(signatureOf))].map((each) => `signature: ${printable(each)}`),
    ...result.verdicts.map(
      ({ checker, validity, reason }) =>
        `${styleText(VERDICT_COLOURS[validity], validity.padEnd(8))} ${checker}: ${printable(reason)}`,
    ),
  ];
}

/** The finding of a history that was checked, as a run prints it. */
export function printHeadline(headline: string): void {
  stdout.write(`\n${verdictLabel("invalid")}  ${printable(headline)}\n`);
}

/** The guarantees of a history that has passed, or else the checkers that it has not passed, with their first anomalies. */
export function printVerdicts({
  validity,
  vacuous,
  verdicts,
  scope,
}: Pick<RunResult, "validity" | "vacuous" | "verdicts" | "scope">): void {
  if (validity === "valid") {
    const names = namedGuarantees(scope);
    const label = vacuous ? styleText(["yellow", "bold"], "VALID, BUT VACUOUS") : verdictLabel(validity);
    stdout.write(`${label}  No violation found${names && ` (${printable(names)})`}.\n`);
    if (vacuous) stdout.write(`  ${VACUOUS}\n`);
    // The first checker is that of the model, and says how much it has checked.
    if (!isVerbose() && verdicts[0]) stdout.write(`  ${printable(verdicts[0].reason)}\n`);
  }
  for (const verdict of verdicts) if (verdict.validity !== "valid" || isVerbose()) printVerdict(verdict);
}

function printVerdict({ checker, validity, reason, anomalies }: Verdict): void {
  const [shown, events] = isVerbose() ? [Infinity, Infinity] : [SHOWN, EVENTS];
  stdout.write(`${verdictLabel(validity, 8)} ${printable(`${checker}: ${reason}`)}\n`);
  for (const { name, explanation, witness } of anomalies.slice(0, shown)) {
    const more = witness.length > events ? `, … and ${witness.length - events} more` : "";
    stdout.write(`  ${styleText("bold", printable(name))}: ${printable(explanation)}\n`);
    stdout.write(`    events ${witness.slice(0, events).join(", ")}${more}\n`);
  }
  if (anomalies.length > shown) stdout.write(`  … and ${anomalies.length - shown} more\n`);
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
