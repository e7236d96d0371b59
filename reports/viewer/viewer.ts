/** The viewer's markup: lanes on one time axis, panels under them, and the details of the selection beside both. */
import type { DiagramStyle } from "../explain/explainer.ts";
import { counted } from "../html/format.ts";
import { type Content, embedded, type Html, html, shortened } from "../html/html.ts";
import type { Panel } from "../html/section.ts";
import type { ViewerData } from "./data.ts";

export interface ViewerParts {
  /** Undefined if only the panels could be made. */
  readonly data: ViewerData | undefined;
  readonly style?: DiagramStyle | undefined;
  /** The first is open, unless the run has a violation: then its events are. Without any panel, only the axis is shown. */
  readonly panels: readonly Panel[];
  readonly hasViolation: boolean;
  /** What is shown while nothing is selected. */
  readonly tested?: Content;
  /** The command that replays the run, if a program can be run at a moment of it. */
  readonly replay?: string | undefined;
  /** Set if a repetition of the run would record messages, and this run has not. */
  readonly lacksMessages?: boolean;
}

const KEYS =
  "To zoom, drag, pinch, or press + − 0. To pan, drag with Shift, or press ← →. ↓ ↑ select the next and previous event, v the violation, Esc nothing. / searches.";
const FIELDS =
  'Every word must match. Also: "two words", key:r0, f:read, type:fail, client 3, node:n1, kind:log';
const NO_MESSAGES = html`<p class="muted">This run was stored without its messages. To see them, repeat the run.</p>`;

export function viewer(parts: ViewerParts): Html {
  const { data, hasViolation, tested, replay } = parts;
  if (data === undefined) return html`<section id="viewer">${tabs(parts.panels)}</section>`;
  const search = html`<input id="search" class="scripted" type="search" placeholder="Search a key, a value, a text" aria-label="Search all lanes" title="${FIELDS}" autocomplete="off">`;
  const events = {
    id: "events",
    title: "Events",
    content: [eventList(data), parts.lacksMessages ? NO_MESSAGES : undefined],
  };
  return html`<section id="viewer" class="whole${parts.panels.length === 0 ? " bare" : ""}" aria-label="The run"${replay && html` data-replay="${replay}"`}>
<noscript><style>#viewer :is(.scripted,[role=tablist],#events){display:none!important}#viewer [role=tabpanel]{display:block}#viewer.whole{display:block}#viewer .panel>h2{position:static;margin-top:1rem}</style><p class="muted">The timeline needs JavaScript.</p></noscript>
${toolbar(data, parts)}
${lanes(data, parts)}
<aside aria-label="Details of the selection"><div id="tested">${tested}</div><div id="selection" aria-live="polite" hidden></div></aside>
${tabs(parts.panels.toSpliced(hasViolation ? 0 : 1, 0, events), search)}
<div id="tooltip" role="tooltip" hidden></div>
${embedded("viewer-data", data)}</section>`;
}

function toolbar(data: ViewerData, { hasViolation }: ViewerParts): Html {
  const button = (action: string, text: string, label = text): Html =>
    html`<button type="button" data-action="${action}" aria-label="${label}">${text}</button>`;
  return html`<div class="toolbar scripted">
<h2>What happened</h2>${settings(data)}
<div class="zoom"><span class="muted"></span>${button("all", "Whole run")}${button("out", "−", "Zoom out")}${button("in", "+", "Zoom in")}</div>
<div class="detail"><div class="moments" role="group" aria-label="Moments">${data.stretches.map(({ title }, i) => html`<button type="button"${hasViolation && i === 0 ? html` class="strong" data-action="violation"` : undefined} data-stretch="${i}" title="${title}">${title}</button>`)}</div></div></div>`;
}

function lanes(data: ViewerData, { style }: ViewerParts): Html {
  const has = (kind: string): boolean => data.rows.some((row) => row.kind === kind);
  const key = (shape: string, colour: string, text: string): Html =>
    html`<span><i class="${shape}" style="color:var(--${colour})"></i>${text}</span>`;
  const outages = data.service?.outages ?? [];
  const legend = [
    key("full", "ok", "ok"),
    key("low", "fail", "fail"),
    key("hollow", "info", "outcome unknown"),
    outages.length > 0 ? key("low", "invalid", "outage") : undefined,
    outages.some(({ unavoidable }) => unavoidable.length > 0)
      ? key("low", "muted", "unavoidable outage")
      : undefined,
    has("leader") ? key("pale", "valid", "leader") : undefined,
    data.rows.some(({ replaced }) => replaced !== undefined)
      ? key("hollow", "valid", "replaced leader")
      : undefined,
    data.faults.map((fault, i) =>
      data.rows.some(({ hits, colour }) => hits && colour === i)
        ? key("pale", `fault${i}`, shortened(fault, 40))
        : undefined,
    ),
  ];
  const ofDetails = [
    data.witness.length > 0 ? key("hollow", "witness", "witness") : undefined,
    has("message")
      ? style?.kinds?.slice(0, 2).map(({ name }, i) => key("wire", i === 0 ? "info" : "node4", name))
      : undefined,
    data.rows.some(({ isLost }) => isLost) ? html`<span><b class="lost">✕</b> lost</span>` : undefined,
    data.rows.some(({ notes, isHeld }) => isHeld || notes?.[0]?.startsWith("arrived"))
      ? html`<span>● held up</span>`
      : undefined,
    has("log") ? key("tick", "ink", "log line") : undefined,
    has("file") ? key("square", "node6", "file") : undefined,
  ];
  return html`<div class="axis scripted"><canvas id="overview" title="The whole run. Drag to choose a stretch of time." aria-hidden="true"></canvas>
<div id="lanes" tabindex="0" role="group" aria-label="Lanes. ${KEYS}"><canvas id="lanes-canvas"></canvas></div>
<div class="legend">${legend}<span class="detail">${ofDetails}</span></div></div>`;
}

function settings({ service, isDetailed }: ViewerData): Html {
  const kinds = service?.kinds ?? [];
  const shownIf = (isShown: boolean): Content => (isShown ? undefined : html` hidden`);
  const option = (id: string, text: string, isOn: boolean, isShown = true): Html =>
    html`<label${shownIf(isShown)}><input type="checkbox" id="${id}" autocomplete="off"${isOn ? html` checked` : undefined}> ${text}</label>`;
  return html`<div id="drawn">${option("detailed", "Operations and messages", isDetailed)}${option("quantiles", "Quantiles", false, kinds.length > 0)}
<select id="kind" aria-label="Plotted operations" autocomplete="off"${shownIf(kinds.length > 1)}>${kinds.map(({ f = "all operations" }, i) => html`<option value="${i}">${shortened(f, 40)}</option>`)}</select>
<span class="detail"><label>Clients <select id="lanes-by"><option value="client">one by one</option><option value="node">by node</option></select></label>${option("folding", "Fold idle time", true)}</span></div>`;
}

function eventList({ rows, hosts, gaps, witness, omittedMessages }: ViewerData): Html {
  const operations = gaps.reduce((sum, { count }) => sum + count, 0);
  const omitted = [
    ...(operations > 0 ? [counted(operations, "operation")] : []),
    ...(omittedMessages > 0 ? [counted(omittedMessages, "message")] : []),
  ];
  const hasRelated = witness.length > 0;
  return html`<div class="controls">
<label>Show <select id="level">${hasRelated ? html`<option value="2">related to the witness</option>` : undefined}<option value="1" selected>all but routine</option><option value="0">all</option></select></label>
<label>Node <select id="node"><option value="">any</option>${hosts.map((host) => html`<option>${host}</option>`)}</select></label>
<span id="matches" class="muted" role="status"></span></div>
<div id="list" tabindex="0" role="listbox" aria-label="Events, by time"></div>
<p class="muted">${rows.some(({ rank }) => rank === 0) ? "Routine: handshakes, probes, heartbeats and polling. " : ""}${hasRelated ? "A red bar marks the witness, and what has one of its values or passed its node while it ran. " : ""}${KEYS}</p>
${omitted.length === 0 ? undefined : html`<p class="muted">This file leaves out ${omitted.join(" and ")} that are far from the moments above. <code>npx faultline report RUN --around 95s</code> shows those of another moment.</p>`}`;
}

/** The tabs that have several panels, each with the ids of those. Any other panel has a tab of its own. */
const SHARED_TABS = [
  { id: "finding", title: "Details", of: ["cause", "story"] },
  { id: "checks", title: "Checks", of: ["checkers", "scope"] },
  { id: "run", title: "Run", of: ["faults", "operations", "exercise", "plan"] },
];

function tabs(all: readonly Panel[], search?: Html): Html {
  const tabOf = (panel: Panel) => SHARED_TABS.find(({ of }) => of.includes(panel.id)) ?? panel;
  const part = ({ id, title, content }: Panel): Html =>
    html`<div class="part" id="${id}"><h2>${title}</h2>${content}</div>`;
  const panels = [...new Set(all.map(tabOf))].map((tab) => ({
    ...tab,
    content:
      "of" in tab
        ? all.filter((each) => tabOf(each) === tab).map(part)
        : html`<h2>${tab.title}</h2>${tab.content}`,
  }));
  return html`<div class="panels"><div class="head"><div role="tablist" aria-label="Panels">${panels.map(({ id, title }, i) => html`<button type="button" role="tab" id="${id}-tab" aria-selected="${String(i === 0)}" aria-controls="${id}">${title}</button>`)}</div>${search}</div>
${panels.map(({ id, content }, i) => html`<div class="panel" id="${id}" role="tabpanel" aria-labelledby="${id}-tab"${i === 0 ? undefined : html` hidden`}>${content}</div>`)}</div>`;
}
