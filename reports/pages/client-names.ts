/** A page calls each process a client. If a recording has names for its clients, the page gets those names instead. */
import type { Origin } from "../../core/history/formats/origin.ts";
import { visible } from "../html/html.ts";
import { maskedMarkup } from "../html/masked.ts";
import type { ViewerData } from "../viewer/data.ts";

type Names = Origin["clients"];

function named(text: string, names: NonNullable<Names>): string {
  // A column with this heading has the numbers of processes.
  if (text === "Client") return "Process";
  return text.replace(/\b[Cc]lient (\d+)\b/g, (_, process: string) => names[process] ?? `process ${process}`);
}

export function markupWithNames(markup: string, names: Names): string {
  if (names === undefined) return markup;
  const unchanged = <Value>(value: Value): Value => value;
  return maskedMarkup(markup, { text: (text) => named(text, names), name: unchanged, data: unchanged });
}

export function dataWithNames(data: ViewerData, names: Names): ViewerData {
  if (names === undefined) return data;
  const clients = Object.fromEntries(
    Object.entries(names).map(([process, name]) => [process, visible(name)]),
  );
  const stretches = data.stretches.map((each) => ({ ...each, title: named(each.title, clients) }));
  return { ...data, clients, stretches };
}
