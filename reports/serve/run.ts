/** The page with the files and actions of one run, and the page of its replay. */
import { injectionsOf, type RunResult } from "../../core/result.ts";
import { capital, counted, lasting } from "../html/format.ts";
import { card, command, folds, heading, type Link, mark, notice } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { list } from "../html/list.ts";
import { abridged } from "../html/remedy.ts";
import { toneOf } from "../summary/page.ts";
import { linked, type ServedPage } from "./layout.ts";
import { nameOfRun, type RunRow } from "./runs.ts";

export interface RunDetails {
  readonly run: RunRow;
  /** The text of its plan.json. */
  readonly plan: string;
  /** A string says why the result cannot be read. */
  readonly result: Pick<RunResult, "verdicts" | "faults" | "counts"> | string | undefined;
  readonly files: readonly { readonly path: string; readonly bytes: number }[];
  /** The line that repeats the run; undefined if its plan is invalid. */
  readonly repeat: string | undefined;
  readonly links: readonly Link[];
  readonly replays: readonly Pick<ReplayState, "id" | "state">[];
}

const PARTS = new Map([
  ["plan.json", "the plan"],
  ["history.jsonl", "the journal: the invocations and completions of clients and the nemesis"],
  ["probes.jsonl", "the probes that measured outages"],
  ["requests.jsonl", "the requests, and when each was due"],
  ["trace.jsonl", "the nodes' internal events"],
  ["messages.jsonl", "messages between hosts"],
  ["files.jsonl", "file operations of guests"],
  ["usage.jsonl", "the memory and the CPU time of the nodes"],
  ["result.json", "verdicts and evidence"],
  ["related.json", "its original or its shrunk run"],
  ["context.json", "its night, study, hunt or scenario"],
  ["report.html", "the report"],
  ["members", "the files of a node"],
]);

export function runPage(details: RunDetails): ServedPage {
  const { run, plan, result, repeat, links, replays } = details;
  const { state, campaign, href, seed, bug } = run;
  const replay =
    run.place === "simulated"
      ? html`<form method="post" action="${href}replay"><button>Replay and compare</button></form>`
      : undefined;
  const actions = html`<div class="actions"><a href="${href}report.html"><b>Open the report</b></a>${links.map(linked)}${replay}</div>
${repeat && command(repeat, "Repeat")}
${replays.map(({ id, state }) => html`<p><a href="/replays/${id}">Replay ${id}</a>: ${state}</p>`)}`;
  const body = html`${heading({
    tone: toneOf(state),
    label: state,
    headline:
      state === "unfinished"
        ? "This run has no verdict: it is running, or was killed"
        : capital(abridged(run.headline, 1_000)),
    origin: [
      html`<b class="toned">${capital(state)}</b>`,
      `${run.workload} on ${run.system} (${run.place})`,
      `seed ${seed}`,
      bug && `planted bug: ${bug}`,
      ...run.findings,
      `${run.began} UTC`,
    ],
  })}
${card(actions)}
${typeof result === "object" ? checkers(result) : notice(result)}
${card(fileList(details), { title: "Files" })}
${folds([{ id: "plan", title: "Plan", content: html`<pre class="text">${shortened(plan, 20_000)}</pre>` }])}`;
  const name = nameOfRun(run);
  return { title: `${state}: ${name}`, list: "runs", crumbs: [campaign ?? [], { text: name }].flat(), body };
}

function checkers({ verdicts, faults, counts }: Extract<RunDetails["result"], object>): Html {
  const injected = faults.map((each) => `${each.fault} ×${each.hits > 0 ? injectionsOf(each) : 0}`);
  const table = list({
    name: "checkers",
    columns: ["Checker", "Result", { title: "Checked", isNumeric: true }],
    rows: verdicts.slice(0, 100).map(({ checker, validity, reason, checked }) => ({
      cells: [html`${mark(toneOf(validity))} ${checker}`, abridged(reason, 1_000), checked],
    })),
  });
  const extent = `${counted(counts.operations, "operation")} in ${lasting(counts.virtualSeconds * 1e9)}`;
  return card(
    html`${table}<p class="muted">${extent}. Faults that took effect: ${injected.join(", ") || "none"}.</p>`,
    {
      title: "Checkers",
    },
  );
}

function fileList({ run: { href }, files }: RunDetails): Html {
  return list({
    name: "files",
    columns: ["File", { title: "Contents", isMinor: true }, { title: "Bytes", isNumeric: true }, ""],
    rows: files.map(({ path, bytes }) => {
      const address = path.split("/").map(encodeURIComponent).join("/");
      return {
        cells: [
          html`<a class="item" href="${href}text/${address}">${path}</a>`,
          PARTS.get(path.split("/")[0] ?? ""),
          bytes,
          html`<a href="${href}files/${address}">Download</a>`,
        ],
      };
    }),
  });
}

export interface ReplayState {
  readonly id: number;
  readonly state: keyof typeof REPLAYS;
  /** Milliseconds so far, or in all. */
  readonly elapsed: number;
  /** The end of what it has printed. */
  readonly output: string;
}

const REPLAYS = {
  running: "The run is repeated from its plan, and will be compared event for event",
  identical: "The second run was the first, event for event",
  different: "The second run differs from the first",
  failed: "The run could not be repeated",
  stopped: "The replay was stopped",
};

/** `back` is the address of the run. */
export function replayPage({ id, state, elapsed, output }: ReplayState, back: string): ServedPage {
  const body = html`${heading({
    tone: state === "identical" ? "valid" : state === "different" ? "invalid" : "unknown",
    label: state,
    headline: REPLAYS[state],
    origin: [
      html`<b class="toned">${state.toUpperCase()}</b>`,
      lasting(elapsed * 1e6),
      linked({ text: "Back to the run", href: back }),
    ],
  })}
${state === "running" ? html`<form method="post" action="/replays/${id}/stop"><button>Stop</button></form>` : undefined}
${output && card(html`<pre class="text">${output}</pre>`, { title: "Output" })}`;
  return { title: `Replay: ${state}`, list: "runs", body, refresh: state === "running" ? 1 : undefined };
}
