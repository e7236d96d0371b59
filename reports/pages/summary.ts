/** What a report without a violation opens with: the guarantees that were kept, a few figures, and what was not tested. */

import { coreIsolationOf } from "../../core/history/fault-spans.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { RunResult } from "../../core/result.ts";
import type { Omissions } from "../../core/scope.ts";
import type { Scene } from "../explain/scene.ts";
import { counted, lasting, listed } from "../html/format.ts";
import { heading } from "../html/frame.ts";
import { type Content, type Html, html, shortened, shown } from "../html/html.ts";
import { guaranteesOf } from "../scope/guarantees.ts";
import { scopeBox, scopeLink } from "../scope/section.ts";
import { omissionsBeside } from "../scope/words.ts";
import { runTiles } from "./figures.ts";
import { extentOf, type Origin, type Tone } from "./origin.ts";

/** So many guarantees and changed settings are named. The panels have all of them. */
const [MOST_GUARANTEES, MOST_SETTINGS] = [3, 2];

const UNFINISHED: Omissions = {
  notCompared: [
    {
      what: "the whole history",
      why: "the run did not finish",
      remedy: "Run `npx faultline check` on this run's directory.",
    },
  ],
};

/** Without a `scene` it has no figures, for a page whose details could not be made. */
export function summaryScreen(run: FinishedRun, origin: Origin, scene?: Scene): Html {
  const { result } = run;
  const { source, repeat } = origin;
  const [tone, label] = verdictOf(result);
  const omissions = result === undefined ? UNFINISHED : omissionsBeside(result);
  const others = tone === "valid" && result ? guaranteesOf(result.scope).length - MOST_GUARANTEES : 0;
  const facts = [
    ...(source ? [shortened(source.name, 80)] : factsOf(run, origin)),
    others > 0 ? html`<a href="#checkers">${counted(others, "more guarantee")} held</a>` : undefined,
    result && scopeLink(omissions),
  ];
  const command = source || tone === "invalid" ? repeat : undefined;
  return html`<div id="verdict">${heading({ tone, label, headline: shortened(headline(run, origin), 300), origin: facts, command })}
${scopeBox(omissions)}${scene && runTiles(run, scene, source === undefined)}
${source?.notes.map((note) => html`<p class="muted">${shortened(note, 400)}</p>`)}</div>`;
}

function factsOf(run: FinishedRun, { commit, settings = [] }: Origin): Content[] {
  const { plan } = run;
  const major = settings.filter(({ isMinor }) => !isMinor);
  const named = major
    .slice(0, MOST_SETTINGS)
    .map(({ path, value }) => `${shown(path, 60)}=${shown(value, 30)}`);
  const rest = major.length > named.length ? [counted(major.length - named.length, "more setting")] : [];
  return [
    shortened(`${plan.system} (${plan.place}), ${extentOf(plan)}`, 120),
    loadOf(run),
    plan.bug && `planted bug: ${shortened(plan.bug, 80)}`,
    commit && `commit ${shortened(commit, 80)}`,
    html`<a href="#plan">${listed([...named, ...rest]) || "settings"}</a>`,
  ];
}

/** "10 clients, 5.0 s of load". The boot, the recovery and the final reads do not count. */
function loadOf({ plan, result, history }: FinishedRun): string {
  const { load = history.client[0]?.invokeTime ?? 0, recovery, end = history.end } = result?.phases ?? {};
  const elapsed = Math.max(0, (recovery ?? end) - load);
  // A script has no duration, and a load may be cut short.
  const time = lasting(plan.script === undefined ? Math.min(plan.duration * 1e9, elapsed) : elapsed);
  const part = plan.script === undefined ? "load" : "scripted steps";
  const rounds = plan.script === undefined && (plan.roundsPerBoot ?? 1) > 1 ? " in each round" : "";
  return `${counted(plan.concurrency, "client")}, ${time} of ${part}${rounds}`;
}

/** Whether a majority was cut off from the other nodes, to see that it recovers alone. */
export function hasRecoveryPartition({ history, plan }: FinishedRun): boolean {
  return (coreIsolationOf(history)?.core.length ?? plan.nodes) < plan.nodes;
}

function verdictOf(result: RunResult | undefined): readonly [Tone, word: string] {
  if (result === undefined) return ["unknown", "unfinished"];
  return result.validity === "valid" && result.vacuous
    ? ["unknown", "vacuous"]
    : [result.validity, result.validity];
}

function headline({ result, history, torn }: FinishedRun, { source }: Origin): string {
  if (result === undefined)
    return `No verdict: ${torn ? "Faultline was killed during this run" : "this run did not finish"}`;
  if (result.validity === "invalid") return `Invalid: ${result.summary}`;
  if (result.validity === "unknown") {
    const open = result.verdicts.flatMap(({ validity, checker }) => (validity === "unknown" ? checker : []));
    if (result.cutShort)
      return `No verdict: the run was cut short after ${counted(history.rows.length, "operation")}`;
    if (result.outOfMemory && open.length === 1)
      return `No violation found, but ${result.outOfMemory.reason}`;
    return `No verdict: ${open.length === 0 ? result.summary : `${listed(open)} could not be checked`}`;
  }
  const kept = guaranteesOf(result.scope).slice(0, MOST_GUARANTEES);
  const names = [kept.slice(0, -1).join(", "), kept.at(-1)].filter(Boolean).join(" or ");
  const pass = `No violation ${names ? `of ${names}` : "found"}`;
  if (result.vacuous) return `${pass}, but not every fault took effect`;
  return source || result.faults.some((each) => each.hits > 0) ? pass : `${pass}, in a run without faults`;
}
