/** All that is known of the selection: what it said, what it caused, its source, and what else happened then. */
import { lasting, operationName } from "../../html/format.ts";
import { quote } from "../../html/shell-word.ts";
import type { Row } from "../../viewer/rows.ts";
import { elementOf, made } from "../controls.ts";
import type { Element, Page } from "../dom.ts";
import { addressOf } from "./address.ts";
import { keyLists } from "./keys.ts";
import { described } from "./list.ts";
import {
  clientName,
  distanceOf,
  fieldsOf,
  isSpan,
  type Model,
  operationAt,
  operationOf,
  rowOf,
  rowsWhere,
  type Selection,
  seconds,
  selectionOf,
  wordsOf,
} from "./model.ts";
import type { View } from "./view.ts";

const ON_THE_WAY =
  "Messages that are on their way still arrive, so choose an earlier moment to see the state before one.";

type Part = readonly [title: string, content: readonly Element[]];

interface Context {
  readonly page: Page;
  readonly model: Model;
  readonly view: View;
  readonly selection: Selection;
}

const MOST_LINKS = 30;
const NEAREST = 5;
/** How far from the selection a log line or a message still belongs to its moment, in microseconds. */
const NEAR = 1e6;

export function detailsOf(page: Page, model: Model, view: View, selection: Selection): Element[] {
  const context = { page, model, view, selection };
  const { id, time, node } = selection;
  const row = rowOf(model, id);
  const title =
    id < 0
      ? `${seconds(time)}${node === undefined ? "" : ` on ${node}`}`
      : row === undefined
        ? `${operationName(fieldsOf(model, id).f)} of ${clientName(model, fieldsOf(model, id).process)}`
        : [...new Set([row.kind, wordsOf(model, id).where])].join(": ");
  const button = (action: string, text: string, label: string): Element => {
    const element = made(page, "button", text);
    element.dataset.action = action;
    element.setAttribute("aria-label", label);
    return element;
  };
  const steps = view.steps.filter(
    (step) => step.id === id && (id >= 0 || step.time === time) && step.text !== "",
  );
  const own = id < 0 ? [] : row === undefined ? operationParts(context) : rowParts(context, row);
  return [
    made(
      page,
      "header",
      made(page, "h2", title),
      button("link", "Copy link", "Copy link"),
      button("clear", "✕", "Select nothing"),
    ),
    ...steps.map(({ number, text }) => made(page, "p.step", made(page, "span.number", number), text)),
    ...[...own, ...momentParts(context), askPart(context)].flatMap(([heading, content]) =>
      content.length === 0 || heading === "" ? content : [made(page, "h3", heading), ...content],
    ),
  ];
}

function operationParts(context: Context): Part[] {
  const { model, selection } = context;
  const { id } = selection;
  const { f, key, input, type, result, node } = fieldsOf(model, id);
  const { took, completion } = model.data.operations;
  const event = model.events[id] as number;
  const hasEnded = (took[id] as number) >= 0;
  const order =
    model.data.orders
      .map(({ entries }) => entries.filter(({ state }) => state !== undefined))
      .find((entries) => entries.some((each) => each.event === event)) ?? [];
  const place = order.findIndex((each) => each.event === event);
  const neighbours = [order[place - 1], order[place + 1]].map((each) => operationAt(model, each?.event));
  const own = rowsWhere(model, (row) => row.event === event);
  const [from, until] = [model.from[id] as number, model.until[id] as number];
  const meanwhile = rowsWhere(
    model,
    (row) =>
      row.kind === "request" &&
      row.from === node &&
      row.rank > 0 &&
      (row.event ?? row.serves) === undefined &&
      row.time >= from &&
      row.time <= until,
  );
  const end = `${seconds(model.until[id] as number)}, after ${lasting((took[id] as number) * 1e3)}`;
  return [
    [
      "",
      facts(context, {
        Node: node,
        Invoked: `${seconds(model.from[id] as number)} (event ${event})`,
        Completed: hasEnded ? `${end} (event ${event + (completion[id] as number)})` : "never",
      }),
    ],
    ["Request", quoted(context, [f, key, input].filter(Boolean).join(" "))],
    [
      type === "ok" ? "Reply" : type === "fail" ? "Failed" : "Outcome unknown",
      quoted(context, result || type),
    ],
    [
      "In the order that was found",
      place < 0
        ? []
        : [...facts(context, { "State after it": order[place]?.state }), ...links(context, neighbours)],
    ],
    ["Messages that it caused", links(context, own)],
    ["Other calls of its node meanwhile, perhaps for it", links(context, meanwhile)],
  ];
}

function rowParts(context: Context, row: Row): Part[] {
  const { page, model, selection } = context;
  const { kind, time, took, to, exchange, serves, notes = [] } = row;
  const where = (holds: (other: Row) => boolean): number[] =>
    rowsWhere(model, (other, id) => id !== selection.id && holds(other));
  const ofExchange = (wanted: number | undefined, role: Row["kind"]): number[] =>
    wanted === undefined ? [] : where((other) => other.exchange === wanted && other.kind === role);
  const requests = kind === "response" ? ofExchange(exchange, "request") : [];
  const sites = row.sites ?? rowOf(model, requests[0] ?? -1)?.sites ?? [];
  const source = sites.map((site, i) => {
    const [place = "", text = ""] = model.data.sites[site] ?? [];
    return made(page, "pre.source-line", made(page, "b", i === 0 ? place : `called from ${place}`), text);
  });
  const times =
    to === undefined
      ? {
          [took || row.isOpen ? "From" : "At"]: seconds(time, 4),
          Until: row.isOpen
            ? "beyond the end of the run"
            : took
              ? `${seconds(time + took, 4)}, for ${lasting(took * 1e3)}`
              : "",
        }
      : { Sent: seconds(time, 4), Arrived: took === undefined ? "never" : `${lasting(took * 1e3)} later` };
  return [
    [
      "",
      [
        ...quoted(context, row.more?.startsWith(row.text) ? undefined : row.text),
        ...quoted(context, row.more),
        ...(notes.length === 0
          ? []
          : [made(page, "p", ...notes.map((note) => made(page, "span.remark", note)))]),
        ...facts(context, { ...times, Connection: row.connection?.toString() }),
      ],
    ],
    ["Request", links(context, requests)],
    [kind === "response" ? "Other replies" : "Reply", links(context, ofExchange(exchange, "response"))],
    ["Source", source],
    ["Made for", links(context, [operationOf(model, selection.id), ...ofExchange(serves, "request")])],
    [
      "Calls that it caused",
      links(
        context,
        exchange === undefined ? [] : where((other) => other.serves === exchange && other.kind === "request"),
      ),
    ],
  ];
}

function momentParts(context: Context): Part[] {
  const { model, selection } = context;
  const { id, time, node } = selection;
  const isCall = id >= 0 && (id < model.count || rowOf(model, id)?.to !== undefined);
  const [from, until] = isCall ? [model.from[id] as number, model.until[id] as number] : [time, time];
  const distance = (other: number): number => distanceOf(model, other, from, until);
  const nearest = (holds: (row: Row) => boolean): number[] =>
    rowsWhere(model, (row, other) => other !== id && holds(row) && distance(other) <= NEAR)
      .sort(
        (a, b) =>
          distance(a) - distance(b) ||
          Math.abs((model.from[a] as number) - time) - Math.abs((model.from[b] as number) - time),
      )
      .slice(0, NEAREST)
      .sort((a, b) => a - b);
  const isHere = (row: Row): boolean => node === undefined || row.from === node || row.to === node;
  const logs = nearest((row) => row.kind === "log" && isHere(row));
  return [
    [
      "In force at this moment",
      links(
        context,
        rowsWhere(model, (row, other) => other !== id && isSpan(row) && distance(other) === 0),
      ),
    ],
    ["Keys at this moment", keyLists(context.page, model, selection)],
    ["Logs at this moment", links(context, logs.length > 0 ? logs : nearest(({ kind }) => kind === "log"))],
    [
      "Around this moment",
      isCall
        ? []
        : links(
            context,
            nearest((row) => row.rank > 0 && row.kind !== "log" && !isSpan(row) && isHere(row)),
          ),
    ],
  ];
}

/** The command that replays the run to the selected moment, and runs the reader's command there. */
function askPart({ page, model, selection: { time, node } }: Context): Part {
  const { dataset } = elementOf(page, "viewer");
  if (dataset.replay === undefined || time < 0) return ["", []];
  const [nodes, typed, line] = [made(page, "select"), made(page, "input"), made(page, "pre")];
  nodes.append(...model.data.hosts.map((host) => made(page, "option", host)));
  nodes.value = node ?? model.data.hosts[0] ?? "";
  nodes.setAttribute("aria-label", "Node");
  typed.value = dataset.exec ?? "ls -l";
  typed.setAttribute("aria-label", "Command to run on the node");
  line.id = "exec";
  const copy = made(page, "button", "Copy");
  copy.dataset.copy = line.id;
  const update = (): void => {
    dataset.exec = typed.value;
    copy.textContent = "Copy";
    const [on = nodes.value] = model.data.nodeNames.find(([, host]) => host === nodes.value) ?? [];
    line.textContent = `${dataset.replay} --at ${time / 1e6}s --on ${quote(on)} --exec ${quote(typed.value)}`;
  };
  for (const field of [nodes, typed]) field.addEventListener("input", update);
  update();
  return [
    "Run a command at this moment",
    [made(page, "div.ask", nodes, typed, copy), line, made(page, "p.muted", ON_THE_WAY)],
  ];
}

function quoted({ page }: Context, text: string | undefined): Element[] {
  return text ? [made(page, "pre", text)] : [];
}

function facts({ page }: Context, all: { readonly [name: string]: string | undefined }): Element[] {
  const pairs = Object.entries(all).flatMap(([name, value]) =>
    value ? [made(page, "dt", name), made(page, "dd", value)] : [],
  );
  return [made(page, "dl", ...pairs)];
}

function links({ page, model, view }: Context, ids: readonly number[]): Element[] {
  const known = ids.filter((id) => id >= 0);
  const shown = known.slice(0, MOST_LINKS).map((id) => {
    const link = described(page, model, view, id, made(page, "a"));
    const [when, where, said] = link.querySelectorAll(":scope>span");
    said?.prepend(where ?? "");
    link.replaceChildren(when ?? "", said ?? "");
    link.dataset.select = String(new URLSearchParams(addressOf(model, selectionOf(model, id))));
    link.setAttribute("href", `#${link.dataset.select}`);
    link.setAttribute("title", wordsOf(model, id).said);
    return link;
  });
  const left = known.length - shown.length;
  return left > 0 ? [...shown, made(page, "p.muted", `and ${left} more, among the events`)] : shown;
}
