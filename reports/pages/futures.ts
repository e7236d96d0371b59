/** How likely a failure still was from each moment of its run on, as a page; and what happened where that changed. */

import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { NEMESIS } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { bounds, type Futures, rate, rise } from "../../core/result/futures.ts";
import { chart, type Spec } from "../charts/vega.ts";
import { describeRise } from "../explain/cause.ts";
import { htmlDocument } from "../html/document.ts";
import { card, folds, heading } from "../html/frame.ts";
import { type Html, html, shown } from "../html/html.ts";
import { list } from "../html/list.ts";
import { styleSheet } from "../html/style.ts";

/** Something that happened in a run. */
export interface Happening {
  /** Seconds since the start. */
  readonly at: number;
  readonly who: string;
  readonly what: string;
}

/** How many rows of an interval are shown. They are its last, which are nearest to what they led to. */
const MOST_HAPPENINGS = 60;
const MOST_MARKS = 12;
const QUESTION = "When did the failure become inevitable?";
const LIKELIHOOD = "Futures that fail in the same way";

export async function renderFutures(
  futures: Futures & { readonly name: string },
  run: FinishedRun,
  repeat: string,
): Promise<string> {
  const { name, moments } = futures;
  const { from, to } = rise(moments);
  const happenings = happened(run, from.at, to.at);
  const events = list({
    name: "events",
    columns: [{ title: "Time", isNumeric: true }, "Who", "What"],
    rows: happenings.slice(-MOST_HAPPENINGS).map(({ at, who, what }) => ({ cells: [time(at), who, what] })),
  });
  const counts = list({
    name: "moments",
    columns: ["From", "Futures", "Failed", "Likelihood", "95% interval"].map((title) => ({
      title,
      isNumeric: true,
    })),
    rows: moments.map((moment) => ({
      cells: [
        time(moment.at),
        moment.futures,
        moment.failed,
        percent(rate(moment)),
        bounds(moment).map(percent).join(" to "),
      ],
    })),
    hasFilter: false,
  });
  const method = html`<p>The run was repeated up to each moment, and then continued with other random seeds. Each such continuation is a future. The band is the 95% Wilson interval.</p>`;
  const body = [
    heading({
      tone: "invalid",
      question: QUESTION,
      headline: describeRise(moments),
      origin: [name, `proved at ${time(futures.proved)}`],
      command: repeat,
    }),
    card(await likelihoodChart(futures), { title: LIKELIHOOD }),
    card(events, {
      title: `What happened from ${time(from.at)} to ${time(to.at)}`,
      aside:
        happenings.length > MOST_HAPPENINGS
          ? `The last ${MOST_HAPPENINGS} of ${happenings.length} events`
          : undefined,
    }),
    folds([{ id: "moments", title: "How this was measured", content: [method, counts] }]),
  ];
  return htmlDocument({
    title: QUESTION,
    style: styleSheet([]),
    bar: { crumbs: [{ text: run.plan.system }, { text: `futures of seed ${run.plan.seed}` }] },
    body: html`${body}`,
  });
}

/** What nodes, faults and clients did after `from` and until `to`, in seconds. */
export function happened({ history, trace }: FinishedRun, from: number, to: number): Happening[] {
  const within = ({ time }: { readonly time: number }) => time / 1e9 > from && time / 1e9 <= to;
  const inside = trace.filter(within).map(({ time, node, kind, detail }) => ({
    at: time / 1e9,
    who: node,
    what: `${kind} ${shown(detail)}`,
  }));
  const outside = history.events.filter(within).map(({ time, process, type, f, key, value }) => ({
    at: time / 1e9,
    who: process === NEMESIS ? "nemesis" : `client ${process}`,
    what: [type, f, key, value === null ? undefined : shown(value)]
      .filter((word) => word !== undefined)
      .join(" "),
  }));
  return [...inside, ...outside].sort((a, b) => a.at - b.at);
}

/** `spans` are marked where they begin. */
export function likelihoodChart(
  { moments, proved }: Omit<Futures, "failure">,
  spans: readonly FaultSpan[] = [],
): Promise<Html> {
  const starts = spans
    .map(({ fault, from }) => ({ fault, second: from / 1e9 }))
    .filter(({ second }) => second <= proved)
    .slice(-MOST_MARKS);
  const values = moments.map((moment) => {
    const [low, high] = bounds(moment);
    return { second: moment.at, percent: 100 * rate(moment), low: 100 * low, high: 100 * high };
  });
  const x: Spec = {
    field: "second",
    type: "quantitative",
    scale: { domain: [0, Math.max(0.001, proved)], nice: false },
    title: "seconds",
  };
  const y = (field: string): Spec => ({
    field,
    type: "quantitative",
    scale: { domain: [0, 100] },
    title: "percent of futures that fail",
  });
  const spec = {
    data: { values },
    layer: [
      {
        data: { values: starts },
        encoding: { x },
        layer: [
          { mark: { type: "rule", color: "var(--muted)", strokeDash: [4, 3] } },
          {
            mark: { type: "text", color: "var(--muted)", angle: 270, baseline: "bottom", dy: -4 },
            encoding: { text: { field: "fault" } },
          },
        ],
      },
      {
        mark: { type: "area", color: "var(--fail)", opacity: 0.18 },
        encoding: { x, y: y("low"), y2: { field: "high" } },
      },
      {
        mark: {
          type: "line",
          color: "var(--fail)",
          strokeWidth: 2,
          point: { size: 24, color: "var(--fail)" },
        },
        encoding: { x, y: y("percent") },
      },
    ],
  };
  return chart(LIKELIHOOD, spec, { width: 1100, height: 280 });
}

function time(seconds: number): string {
  return `${seconds.toFixed(3)} s`;
}

function percent(share: number): string {
  return `${Math.round(100 * share)} %`;
}
