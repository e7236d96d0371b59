/** The bar on which the reader chooses a stretch of time, above the sections that it filters. */
import type { Nanos } from "../../core/history/op.ts";
import type { Scene } from "../explain/scene.ts";
import type { Story } from "../explain/story.ts";
import { at } from "../html/format.ts";
import { type Content, type Html, html } from "../html/html.ts";

const MOST_FAULTS = 500;

export function withStretchBar(
  sections: Content,
  end: Nanos,
  { spans }: Scene,
  story: Story | undefined,
  colourOf: (fault: string) => string,
): Html {
  const percent = (time: Nanos): string => `${((100 * Math.min(time, end)) / Math.max(1, end)).toFixed(2)}%`;
  const band = (kind: string, title: string, from: Nanos, until: Nanos, colour: string): Html =>
    html`<i class="${kind}" title="${title}, from ${at(from)}" style="left:min(${percent(from)},100% - 3px);width:${percent(Math.min(until, end) - from)};background:${colour}"></i>`;
  const faults = spans
    .filter(({ refused }) => refused === undefined)
    .slice(0, MOST_FAULTS)
    .map(({ fault, from, until }) => band("fault", fault, from, until, colourOf(fault)));
  const field = (id: string, label: string, time: Nanos): Html =>
    html`<label>${label} <input id="stretch-${id}" type="number" min="0" step="any" placeholder="${(time / 1e9).toFixed(3)}"> s</label>`;
  return html`<div class="timed"><div id="stretch" class="controls" role="group" aria-label="The stretch of time in the timeline, the messages and the logs">
${field("from", "Time from", 0)}${field("until", "to", end)}
<div id="stretch-strip" data-end="${Math.max(1, end)}" title="Drag to choose a stretch of time">${faults}${story && band("proof", "the finding", story.from, story.until, "var(--witness)")}<i id="stretch-frame" hidden></i></div>
<button type="button" id="stretch-all">Whole run</button></div>${sections}</div>`;
}
