/** What the report of a violation opens with: its name and values, an account or a picture with steps, and how to repeat it. */

import { unlessThrown } from "../../core/attempt.ts";
import { accountTable } from "../account/table.ts";
import { disagree } from "../explain/consensus/logs.ts";
import { isOutage } from "../explain/consensus/repetitions.ts";
import { topFramesOf } from "../explain/crash.ts";
import { describeLostDisks } from "../explain/faults/lost-disks.ts";
import { describeStalls } from "../explain/faults/stalls.ts";
import { assignmentOf, describeLoss, lostWritesOf } from "../explain/lost-writes.ts";
import { describeSender, sendersOf } from "../explain/sender.ts";
import type { Story } from "../explain/story.ts";
import { at, counted } from "../html/format.ts";
import { card, heading } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { wordsIn } from "../html/section.ts";
import { quotesOf } from "../logs/quotes.ts";
import { withOneContradiction, withoutAStep, withoutUnnamed } from "../picture/brief.ts";
import { MOST_OTHERS } from "../picture/faults.ts";
import { findingPicture } from "../picture/finding.ts";
import { culpritOf } from "../picture/finding-diagram.ts";
import { logsPicture } from "../picture/logs.ts";
import { prefixLine } from "../picture/prefix.ts";
import { selecting } from "../viewer/address.ts";
import { extentOf, type Origin, repeatBox } from "./origin.ts";
import { replicaTable } from "./replica-table.ts";
import { settingsLine } from "./settings.ts";

/** The screen has room for 150 words, and the top of the viewer may have the rest. */
const MOST_WORDS = 142;
const LONGEST_HEADLINE = 200;
const LONGEST_STEP = 220;
const MOST_LOST = 5;
const MOST_SETTINGS = 3;
const MOST_LOGS = 5;
const MOST_ENTRIES = 6;

interface Content {
  readonly story: Story;
  readonly isTerse: {
    readonly commands?: true;
    readonly origin?: true;
    readonly picture?: true;
  };
  readonly hasPrefix: boolean;
  /** How many faults are drawn beside the suspects. */
  readonly mostOthers: number;
  /** The word limit of a step. The headline may have twice as many. */
  readonly words: number;
}

type Saving = (content: Content) => Partial<Content>;

const terse =
  (part: keyof Content["isTerse"]): Saving =>
  ({ isTerse }) => ({ isTerse: { ...isTerse, [part]: true } });

/** What is dropped, in order, until the words fit. The viewer still has all of it. */
const SAVINGS: readonly Saving[] = [
  ({ story }) => ({ story: withoutUnnamed(story, "faults") }),
  terse("commands"),
  ({ story }) => ({ story: withoutUnnamed(story, "operations") }),
  terse("origin"),
  () => ({ hasPrefix: false }),
  terse("picture"),
  () => ({ mostOthers: 2 }),
  () => ({ mostOthers: 1 }),
  ({ story }) => ({ story: withoutAStep(story) }),
  ({ story }) => ({ story: withoutAStep(story) }),
  ...[16, 12, 8, 4].map((words) => () => ({ words })),
];

export function firstScreen(whole: Story, origin: Origin, colourOf: (fault: string) => string): Html {
  const { run, title, headline } = whole;
  const bold = headline.startsWith(title) ? title : "";
  const senders = unlessThrown(() => sendersOf(whole), []);
  const hints = [...describeStalls(run.trace), ...senders.map(describeSender)];
  const screen = (content: Content, above?: Html, below?: Html, settings?: Html): Html => {
    const clause = shortened(firstWords(headline.slice(bold.length), 2 * content.words), LONGEST_HEADLINE);
    const top = heading({
      tone: "invalid",
      headline: html`<b>${shortened(bold, 80)}</b>${clause}`,
      origin: testedIn(whole, origin, content.isTerse.origin).map((fact) => shortened(fact, 80)),
    });
    return html`<div class="first" id="verdict">${top}${card([
      above,
      evidenceOf(content.story, colourOf, content),
      below,
      hints.map((each) => html`<p class="muted">${shortened(each, LONGEST_STEP)}</p>`),
      settings,
      repeatBox(origin, content.isTerse.commands),
    ])}</div>`;
  };
  let content: Content = {
    // Of a history that others recorded, the faults and the settings are not known.
    story: withOneContradiction(origin.source === undefined ? whole : { ...whole, note: "" }),
    isTerse: {},
    hasPrefix: true,
    mostOthers: MOST_OTHERS,
    words: Infinity,
  };
  for (const saving of whole.form === "table" ? [] : SAVINGS) {
    if (wordsIn(screen(content)) <= MOST_WORDS) break;
    content = { ...content, ...saving(content) };
  }
  // These parts have limits of their own, so that they never displace the evidence.
  return screen(
    content,
    html`${[replicaTable(run), lossLine(whole)]}`,
    backgroundOf(whole),
    settingsLine(origin, MOST_SETTINGS),
  );
}

function testedIn({ run: { plan, history } }: Story, { source }: Origin, isTerse = false): string[] {
  if (source !== undefined)
    return [source.name, ...(isTerse ? [] : [counted(history.rows.length, "operation")])];
  return [
    `${plan.system} (${plan.place})${isTerse ? "" : `, ${extentOf(plan)}`}`,
    ...(isTerse ? [] : [`${plan.workload} workload, seed ${plan.seed}`]),
    ...(plan.bug === "" ? [] : [`planted bug: ${plan.bug}`]),
  ];
}

/** The lost writes, unless the headline has the only one. */
function lossLine({ run }: Story): Html | undefined {
  const lost = lostWritesOf(run);
  if (lost === undefined || lost.count < 2) return undefined;
  const first = lost.writes.slice(0, MOST_LOST).map((write) => html`<code>${assignmentOf(write)}</code> `);
  const rest = lost.count - first.length;
  return html`<p class="loss"><b>${describeLoss(lost)}:</b> ${first}<a href="#lost-writes">${rest > 0 ? `and ${rest} more` : "details"}</a></p>`;
}

/** The top of a crash's stack, the disks that were lost, what the nodes did earlier, and what they logged. */
export function backgroundOf(story: Story): Html {
  const frames =
    story.form === "table" ? [] : topFramesOf(story).map((frame) => `at ${shortened(frame, LONGEST_STEP)}`);
  const disks = describeLostDisks(story);
  const quotes = quotesOf(story).map(
    (quote) =>
      html`<li ${selecting({ ...quote, rank: 0 })}><span>${at(quote.time)}</span> <span>${quote.node} logged</span> <samp>${quote.text}</samp></li>`,
  );
  return html`${[
    frames.length === 0 ? undefined : html`<pre>${frames.join("\n")}</pre>`,
    disks && html`<p><b>${disks}</b></p>`,
    story.pasts.map(({ text }) => html`<p class="past">${shortened(text, 2 * LONGEST_STEP)}</p>`),
    quotes.length === 0 ? undefined : html`<ul class="quotes">${quotes}</ul>`,
  ]}`;
}

/** The table, or the picture with its steps. Only a first screen has a `fit`: other pages show several stories. */
export function evidenceOf(story: Story, colourOf: (fault: string) => string, fit?: Content): Html {
  if (story.form === "table") return accountTable(story);
  const { steps, anomaly, note } = story;
  const picture = findingPicture(withOneContradiction(story), colourOf, {
    isTerse: fit?.isTerse.picture === true,
    mostOthers: fit?.mostOthers ?? MOST_OTHERS,
  });
  // One that ends at an earlier violation is only in its own panel.
  const prefix =
    fit?.hasPrefix && anomaly.prefix?.next[0]?.event === culpritOf(story) ? anomaly.prefix : undefined;
  return html`<div class="evidence"><figure${fit && html` id="picture"`}>${picture}${prefix && prefixLine(prefix)}</figure>
${steps.length === 0 ? undefined : html`<div class="beside"><ol class="steps">${steps.map((step, i) => html`<li data-step="${i + 1}" ${selecting(step)}>${shortened(firstWords(step.text, fit?.words ?? Infinity), LONGEST_STEP)}</li>`)}</ol>${note === "" ? undefined : html`<p class="muted">${shortened(note, LONGEST_STEP)}</p>`}${tellingLogs(story)}</div>`}</div>`;
}

/** Logs that agree explain nothing, and under load their ends always differ. */
function tellingLogs(story: Story): Html | undefined {
  const { logs, scene } = story;
  const isTelling =
    logs && logs.nodes.length <= MOST_LOGS && (logs.marked || isOutage(story)) && disagree(logs);
  return isTelling ? logsPicture(logs, scene, MOST_ENTRIES) : undefined;
}

function firstWords(text: string, most: number): string {
  const words = text.split(" ");
  return words.length <= most ? text : `${words.slice(0, most).join(" ")}…`;
}
