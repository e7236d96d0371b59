/** What a report without a violation opens with: what was tested, and what was not. */

import { coreIsolationOf } from "../../core/history/fault-spans.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { hitsOf, injectionsOf, type RunResult } from "../../core/result.ts";
import type { Omissions } from "../../core/scope.ts";
import { longestOutageIn } from "../../core/timeline/summary.ts";
import { counted, lasting, listed } from "../html/format.ts";
import { type Content, type Html, html, shortened } from "../html/html.ts";
import { figures } from "../html/section.ts";
import { describeOutage } from "../longest-outage.ts";
import { scopeBox } from "../scope/section.ts";
import { omissionsBeside } from "../scope/words.ts";
import { type Origin, repeatBox, type Tone, verdictLine } from "./origin.ts";
import { settingsLine } from "./settings.ts";

const UNFINISHED: Omissions = {
  notCompared: [
    {
      what: "the whole history",
      why: "the run did not finish",
      remedy: "Run `npx faultline check` on this run's directory.",
    },
  ],
};

export function summaryScreen(run: FinishedRun, origin: Origin, colourOf: (fault: string) => string): Html {
  const { result, history } = run;
  const outcomes = (["ok", "fail", "info"] as const).map(
    (type) => [type, history.client.reduce((count, op) => count + Number(op.type === type), 0)] as const,
  );
  const passed = result?.verdicts.filter(({ validity }) => validity === "valid") ?? [];
  const faults = result?.faults.filter((fault) => hitsOf(fault) > 0) ?? [];
  const facts: (readonly [string, Content])[] = [
    [
      "Operations",
      outcomes.flatMap(([type, count]) => (count > 0 ? `${count} ${type}` : [])).join(", ") || "none",
    ],
    ["Passed", passed.map(({ checker }) => shortened(checker, 40)).join(", ") || "no checker"],
  ];
  if (origin.source === undefined) {
    const injected = faults.map(
      ({ fault, ...counts }) =>
        html`<span class="fault"><span class="swatch" style="background:${colourOf(fault)}"></span>${fault} ×${injectionsOf(counts)}</span> `,
    );
    const none =
      result === undefined
        ? "unknown"
        : hasRecoveryPartition(run)
          ? "only a partition to test recovery"
          : "none";
    facts.push(["Faults that took effect", injected.length > 0 ? injected : none], ["Load", loadOf(run)]);
    if (history.succeeded > 0) facts.push(["Longest outage", describeOutage(longestOutageIn(history))]);
    if (origin.commit !== undefined) facts.push(["Commit", shortened(origin.commit, 120)]);
  }
  const body = html`${scopeBox(result === undefined ? UNFINISHED : result.validity === "invalid" ? {} : omissionsBeside(result))}
${figures(facts)}
${origin.source?.notes.map((note) => html`<p class="muted">${shortened(note, 400)}</p>`)}`;
  return verdictScreen(run, origin, body);
}

/** "10 clients, 5.0 s of virtual time". The boot, the recovery and the final reads do not count. */
function loadOf({ plan, result, history }: FinishedRun): string {
  const { load = history.client[0]?.invokeTime ?? 0, recovery, end = history.end } = result?.phases ?? {};
  const elapsed = Math.max(0, (recovery ?? end) - load);
  // A script has no duration, and a load may be cut short.
  const time = lasting(plan.script === undefined ? Math.min(plan.duration * 1e9, elapsed) : elapsed);
  const clock = plan.place === "simulated" ? " of virtual time" : "";
  const rounds = plan.script === undefined && (plan.roundsPerBoot ?? 1) > 1 ? " in each round" : "";
  return `${counted(plan.concurrency, "client")}, ${time}${clock}${rounds}`;
}

/** Without a `body` it is the verdict alone, for a page whose first screen could not be made. */
export function verdictScreen(run: FinishedRun, origin: Origin, body?: Html): Html {
  const [tone, word] = verdictOf(run.result);
  return html`<header class="${tone} first" id="verdict">
${verdictLine(tone, word, run, origin)}
<h1>${headline(run, origin)}</h1>
${settingsLine(origin)}${body}
${repeatBox(origin)}
</header>`;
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

function headline({ result, history, torn }: FinishedRun, { source }: Origin): Content {
  const said = (title: string, rest: string): Html => html`<b>${title}</b>${shortened(rest, 300)}`;
  if (result === undefined)
    return said("No verdict", torn ? ": Faultline was killed during this run" : ": this run did not finish");
  if (result.validity === "invalid") return said("Invalid", `: ${result.summary}`);
  const { succeeded, rows } = history;
  const operations = `${counted(succeeded, "operation")}${succeeded < rows.length ? ` that succeeded (of ${rows.length})` : ""}`;
  if (result.validity === "unknown") {
    const open = result.verdicts
      .filter(({ validity }) => validity === "unknown")
      .map(({ checker }) => checker);
    if (result.cutShort) return said("No verdict", `: the run was cut short after ${operations}`);
    if (result.outOfMemory && open.length === 1)
      return said("No anomaly", ` in ${operations}, but ${result.outOfMemory.reason}`);
    return said(
      "No verdict",
      open.length === 0 ? `: ${result.summary}` : `: ${listed(open)} could not be checked`,
    );
  }
  if (result.vacuous) return said("No anomaly", ` in ${operations}, but not every fault took effect`);
  if (source !== undefined) return said("No anomaly", ` in ${operations}`);
  const faults = result.faults.reduce((sum, fault) => sum + (hitsOf(fault) > 0 ? injectionsOf(fault) : 0), 0);
  return said(
    "No anomaly",
    ` in ${operations} ${faults === 0 ? "without faults" : `under ${counted(faults, "fault")}`}`,
  );
}
