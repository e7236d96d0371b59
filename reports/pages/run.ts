/** The report of a run: one HTML file that needs nothing else, neither a network nor the run's directory. */

import { attempt } from "../../core/attempt.ts";
import type { Checker } from "../../core/checker.ts";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { describeLivelock } from "../../core/result/livelock/livelock.ts";
import type { Explainer } from "../explain/explainer.ts";
import { faultName } from "../explain/fault-effects.ts";
import { type Scene, sceneOf } from "../explain/scene.ts";
import { storyOf } from "../explain/story.ts";
import { htmlDocument } from "../html/document.ts";
import type { Bar } from "../html/frame.ts";
import { type Content, embedded, Html, html, shortened } from "../html/html.ts";
import { pageScript } from "../html/script.ts";
import { type Panel, panel } from "../html/section.ts";
import { type FaultColour, safeColour, styleSheet } from "../html/style.ts";
import { PICTURE_STYLE } from "../picture/style.ts";
import { scopeBox, scopeLists } from "../scope/section.ts";
import { omissionsBeside, remarksBeside } from "../scope/words.ts";
import { type Attempt, type ViewerData, viewerData } from "../viewer/data.ts";
import { ordersOf } from "../viewer/orders.ts";
import { VIEWER_STYLE } from "../viewer/style.ts";
import { viewer } from "../viewer/viewer.ts";
import { causePanel } from "./cause.ts";
import { checkersPanel, verdictTable } from "./checkers.ts";
import { dataWithNames, markupWithNames } from "./client-names.ts";
import { coveragePanel } from "./coverage-panel.ts";
import { faultsPanel } from "./faults.ts";
import { operationsPanel } from "./figures.ts";
import { firstScreen } from "./first-screen.ts";
import { linearizationPanel } from "./linearization.ts";
import { lostWritesSection } from "./lost-writes.ts";
import { barOf, fixCard, type Origin, relatedLinks } from "./origin.ts";
import { planPanel } from "./plan.ts";
import { storyPanel } from "./story.ts";
import { summaryScreen } from "./summary.ts";
import { testedSummary } from "./tested.ts";

export interface ReportOptions extends Origin {
  /** The pages to which the run belongs. */
  readonly bar?: Bar | undefined;
  /** The moment whose operations are wanted, if the run has more than the viewer holds. */
  readonly around?: Nanos;
  /** The `explain` of the run's system. Without it, the report says what holds for any system. */
  readonly explainer?: Explainer | undefined;
  /** Those that gave the verdicts. With them, the report has a linearization of every key. */
  readonly checkers?: readonly Checker[] | undefined;
  /** Sentences on what the caller had to leave out. */
  readonly omissions?: readonly string[];
  /** Only the verdicts and the plan, which take little memory however long the run is. */
  readonly isBrief?: boolean;
  /** Gets each sentence of the page on a part that is missing. */
  readonly onOmission?: (sentence: string) => void;
}

/** The element that holds `Origin.replay.record`. */
export const RUN_RECORD = "run-record";

/** A part that cannot be made is left out, and the page says so. If that is the frame of all parts, the page is brief. */
export async function renderReport(run: FinishedRun, options: ReportOptions): Promise<string> {
  const omissions = new Set(options.omissions);
  const omit = (sentence: string): void => void omissions.add(sentence);
  const details = options.isBrief
    ? undefined
    : await attempt("the details", () => detailsOf(run, options, omit), omit);
  const { source, replay } = options;
  const panels = [
    ...(details?.panels ?? [panel("checkers", "Checkers", verdictTable(run))]),
    attempt("the scope", () => scopePanel(run), omit),
    source === undefined ? attempt("the plan", () => planPanel(run, options), omit) : undefined,
  ].filter((each) => each !== undefined);
  const hasViolation = details?.title !== undefined;
  const parts = [
    details?.firstScreen ?? summaryScreen(run, options),
    fixCard(options),
    relatedLinks(options, run.plan),
    details && attempt("the lost writes", () => lostWritesSection(run), omit),
    // The first screen of a failure has no room for its omissions.
    hasViolation && run.result ? scopeBox(omissionsBeside(run.result)) : undefined,
    notesOn(run).map((note) => html`<p class="muted">${shortened(note, 400)}</p>`),
    [...omissions].map((sentence) => html`<p role="alert">${shortened(sentence, 600)}</p>`),
    viewer({
      data: details?.data,
      style: options.explainer?.diagram,
      panels,
      hasViolation,
      tested: details?.tested,
      replay: options.canExec ? replay?.command : undefined,
      lacksMessages:
        options.campaign !== undefined && run.plan.place === "simulated" && run.messages.length === 0,
    }),
    replay && embedded(RUN_RECORD, replay.record),
  ];
  for (const sentence of omissions) options.onOmission?.(sentence);
  const verdict = details?.title ?? run.result?.validity ?? "unfinished";
  return htmlDocument({
    title: `${verdict}: ${source?.name ?? `${run.plan.system}, ${run.plan.workload}, seed ${run.plan.seed}`}`,
    style: styleSheet(details?.colours ?? []) + PICTURE_STYLE + VIEWER_STYLE,
    bar: { ...barOf(run.plan, source, options.campaign), ...options.bar },
    body: new Html(markupWithNames(html`${parts}`.text, source?.clients)),
    script: new Html(pageScript()),
  });
}

function scopePanel({ result, history }: FinishedRun): Panel | undefined {
  if (result === undefined) return undefined;
  const [scope, spans] = [result.scope, faultSpans(history)];
  const checked = scope.checked.map((each) =>
    each.kind === "fault" ? { ...each, what: faultName(each.what, spans) } : each,
  );
  return panel("scope", "Scope", scopeLists({ ...scope, checked }));
}

function notesOn({ result }: FinishedRun): string[] {
  return [
    ...(result?.livelocks ?? []).map((each) => `Livelock: ${describeLivelock(each)}.`),
    ...(result ? remarksBeside(result) : []),
  ];
}

interface Details {
  /** The name of the violation. */
  readonly title: string | undefined;
  readonly colours: readonly FaultColour[];
  readonly firstScreen: Html | undefined;
  readonly tested: Content;
  readonly data: ViewerData | undefined;
  readonly panels: readonly (Panel | undefined)[];
}

async function detailsOf(
  run: FinishedRun,
  options: ReportOptions,
  omit: (sentence: string) => void,
): Promise<Details> {
  const { explainer, source, around } = options;
  const isOwn = source === undefined;
  const part: Attempt = (what, make) => attempt(what, make, omit);
  const explainedBy = (by?: Explainer) => {
    const scene = sceneOf(run, by?.leaders);
    return { scene, story: storyOf(run, by, scene) };
  };
  const { scene, story } = (explainer &&
    part(`what the explainer of ${run.plan.system} adds`, () => explainedBy(explainer))) ??
    part("the explanation", explainedBy) ?? { scene: sceneOf(run), story: undefined };
  const colours = coloursOf(run, scene, isOwn ? run.plan.faults : []);
  const faults = colours.map(({ fault }) => fault);
  const colourOf = (fault: string): string => `var(--fault${faults.indexOf(fault)})`;
  const orders = part("the linearization", () => ordersOf(run, story, options.checkers ?? [])) ?? [];
  const linearization = part("the linearization", () => linearizationPanel(orders));
  return {
    title: story?.title,
    colours,
    firstScreen: part("the first screen", () =>
      story ? firstScreen(story, options, colourOf) : summaryScreen(run, options, scene),
    ),
    tested: part("what was tested", () => testedSummary(run, options, colourOf)),
    data: part("the lanes", () =>
      dataWithNames(
        viewerData({ run, scene, story, faults, orders, style: explainer?.diagram, around }, part),
        source?.clients,
      ),
    ),
    panels: [
      story?.form === "table" ? undefined : await part("the cause", () => causePanel(run, scene)),
      story && part("the story", () => storyPanel(story, explainer?.anomalies, isOwn)),
      story && linearization,
      checkersPanel(run, story && source?.notes, omit),
      story ? undefined : linearization,
      isOwn ? part("the table of faults", () => faultsPanel(run, scene, colourOf)) : undefined,
      part("the table of operations", () => operationsPanel(run)),
      isOwn ? part("the coverage", () => coveragePanel(run, scene)) : undefined,
    ],
  };
}

/** The faults of the plan, then others that the history names. */
function coloursOf(run: FinishedRun, scene: Scene, planned: readonly string[]): FaultColour[] {
  const summaries = run.result?.faults ?? [];
  const names = new Set([...planned, ...scene.spans.map(({ fault }) => fault)]);
  return [...names].map((fault) => ({
    fault,
    colour: safeColour(summaries.find((summary) => summary.fault === fault)?.colour),
  }));
}
