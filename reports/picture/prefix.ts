/** The end of the longest linearizable prefix: its last operations, the state after each, and what does not fit. */
import type { Prefix } from "../../core/checker.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { counted } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";
import { Clients, hasTimes, type Item, type Link, operationsAt } from "./diagram.ts";
import { lanesPicture } from "./lanes.ts";

/** In one line, for the first screen. */
export function prefixLine({ length, before, last, next: [violator] }: Prefix): Html {
  const shown = last.slice(-2);
  const state = (text: string): Html => html`<b class="state">${ends(text, 18)}</b>`;
  return html`<div class="prefix"><a href="#prefix">Longest linearizable prefix (${counted(length, "operation")})</a>
<div>${state(last.at(-3)?.state ?? before)} ${shown.map((each) => html`<span class="update">${ends(each.text, 24)}</span> ${state(each.state)} `)}<span class="stuck"><span class="update violator">${ends(violator?.text ?? "", 24)}</span> impossible</span></div></div>`;
}

/** On lanes, and in words. */
export function prefixFigure(
  { length, before, last, next, open }: Prefix,
  history: History,
): Html | undefined {
  const operations = operationsAt(
    history.client,
    [...last, ...next].map(({ event }) => event),
  );
  const drawn = [...last, ...next].flatMap(({ event }) => operations.get(event) ?? []);
  if (drawn.length < last.length + next.length || next.length === 0) return undefined;
  const clients = new Clients(drawn, { hasNodes: false });
  const bar = ({ event, text }: Prefix["next"][number], steps: number[], isWrong: boolean): Item => {
    const op = operations.get(event) as Operation;
    return { ...clients.bar(op), parts: [ends(text, 32)], steps, tone: isWrong ? "wrong" : op.type };
  };
  const placed = last.map((each, i) => bar(each, [i + 1], false));
  const stuck = next.map((each) => bar(each, [], true));
  const state = last.at(-1)?.state ?? before;
  const link = (i: number, to: Item, kind: Link["kind"]): Link[] =>
    i < 0
      ? []
      : [{ from: placed[i] as Item, to, kind, text: `state ${ends(last[i]?.state ?? "", 24)}`, steps: [] }];
  const items = [...placed, ...stuck];
  const diagram = {
    lanes: clients.lanes,
    items: [...drawn.flatMap((op) => clients.rest(op)), ...items],
    links: [
      ...placed.flatMap((item, i) => link(i - 1, item, "order")),
      ...stuck.flatMap((item) => link(placed.length - 1, item, "wrong")),
    ],
    moments: items.flatMap(({ from, until }) => [from, until]),
    isTimed: hasTimes(history),
  };
  const described = ({ event, text }: Prefix["next"][number]): Html =>
    html`client ${operations.get(event)?.process} <code>${text}</code>`;
  const [violator, ...others] = next;
  return html`<p>The history of this object is linearizable until the completion of the operation in which ${violator && described(violator)}. ${length === 0 ? "No operation takes effect before it." : `One linearization up to there has ${counted(length, "operation")}; these are its last updates and its end.`}</p>
<figure class="lanes">${lanesPicture(diagram, "The end of the longest linearizable prefix")}</figure>
<p>In state <code>${state}</code> it is impossible that ${violator && described(violator)}${others.map((other) => html`, or that ${described(other)}`)}. ${open === 0 ? "No other order of the operations before it makes it possible." : `No other order makes it possible, whether or not the ${counted(open, "operation")} still running or of unknown outcome took effect.`}</p>`;
}

/** Values that grow differ at their ends. */
function ends(text: string, most: number): string {
  const head = Math.ceil(most / 3);
  return text.length <= most ? text : `${text.slice(0, head)}…${text.slice(head + 1 - most)}`;
}
