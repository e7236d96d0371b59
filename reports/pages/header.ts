/** The top of a run's report: the verdict in a word and in a sentence, what was run, and how to repeat it. */
import type { FinishedRun } from "../../core/finished-run.ts";
import { moatOf } from "../../core/history/fault-spans.ts";
import type { Plan } from "../../core/plan.ts";
import type { Story } from "../explain/story.ts";
import { counted, lasting } from "../html/format.ts";
import { type Content, type Html, html } from "../html/html.ts";

/** Where a history comes from that was not recorded here. */
export interface Source {
  readonly name: string;
  /** How it was read, and what was left out. */
  readonly notes: readonly string[];
}

export function verdictHeader(
  run: FinishedRun,
  story: Story | undefined,
  repeat: string,
  source?: Source,
): Html {
  const { plan, result } = run;
  const kind =
    result === undefined || (result.validity === "valid" && result.vacuous) ? "unknown" : result.validity;
  const word =
    result === undefined
      ? "unfinished"
      : result.vacuous && result.validity === "valid"
        ? "vacuous"
        : result.validity;
  const injected = result?.faults.reduce((sum, { starts }) => sum + starts, 0);
  const cut = (moatOf(run.history)?.core.length ?? plan.nodes) < plan.nodes ? "a cut to test recovery" : "";
  const planned: (readonly [string, Content])[] = [
    [
      plan.place === "simulated" ? "Virtual time" : "Time",
      lasting((result?.counts.virtualSeconds ?? run.history.end / 1e9) * 1e9),
    ],
    ["Faults injected", `${injected ?? "unknown"}${cut && `, and ${cut}`}`],
    ["Nodes", plan.nodes],
    ["Clients", plan.concurrency],
    ["Seed", plan.seed],
  ];
  const facts = [["Operations", run.history.client.length], ...(source === undefined ? planned : [])];
  return html`<header class="${kind}" id="verdict">
<span class="badge">${word.toUpperCase()}</span>
<h1>${verdictSentence(run, story, source)}</h1>
${(source === undefined ? [planInALine(plan, cut)] : [source.name, ...source.notes]).map((line) => html`<p>${line}</p>`)}
<div class="repeat"><code id="repeat">${repeat}</code><button type="button" data-copy="repeat">Copy</button></div>
<dl class="facts">${facts.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
</header>`;
}

/** What a newcomer should take away. */
function verdictSentence(run: FinishedRun, story: Story | undefined, source?: Source): string {
  const { result } = run;
  if (result === undefined)
    return run.torn
      ? "The tester died in the middle of this run: there is a history, but no verdict."
      : "This run has no verdict: it did not finish, or nobody judged it.";
  if (result.validity === "invalid") return story?.headline ?? result.summary;
  if (result.validity === "unknown")
    return `It is not known whether every promise was kept. ${result.summary}`;
  const operations = counted(run.history.client.length, "operation");
  if (result.vacuous)
    return `No broken promise was found, but the run proves less than it should. ${result.summary}`;
  if (source !== undefined) return `Every promise that was checked was kept in ${operations}.`;
  const struck = result.faults.filter(({ bites }) => bites > 0);
  const faults = struck.reduce((sum, { starts }) => sum + starts, 0);
  return faults === 0
    ? `Every promise was kept in ${operations}; nothing was broken on purpose.`
    : `Every promise was kept in ${operations}, although ${counted(faults, "fault")} struck (${struck.map(({ fault }) => fault).join(", ")}).`;
}

/** `besides` is what the tester broke that the plan does not name, if anything. */
function planInALine(plan: Plan, besides: string): string {
  const rate = plan.rate > 0 ? `at ${plan.rate} operations per second` : "as fast as answers come";
  const load =
    plan.script === undefined
      ? `${counted(plan.concurrency, "client")} ${rate} for ${plan.duration} s`
      : `a script of ${counted(plan.script.length, "call")}${plan.script.some(({ thread }) => thread === undefined) ? ", those of the nemesis included" : ""}`;
  const all = besides === "" ? plan.faults : [...plan.faults, besides];
  const faults = all.length === 0 ? "no faults" : `faults: ${all.join(", ")}`;
  const bug = plan.bug === "" ? "" : `; planted bug: ${plan.bug}`;
  return `${plan.workload} on ${counted(plan.nodes, "node")} of ${plan.system} (${plan.place}), ${load}; ${faults}; seed ${plan.seed}${bug}.`;
}
