/** The keys that the nodes held at the selected moment. */
import { counted } from "../../html/format.ts";
import type { NodeKeys } from "../../viewer/keys.ts";
import { made } from "../controls.ts";
import type { Element, Page } from "../dom.ts";
import { fieldsOf, type Model, operationOf, type Selection } from "./model.ts";

interface Held {
  readonly revision: number;
  /** By key. */
  readonly keys: readonly (readonly [key: string, value: string])[];
}

/** Undefined if they were not recorded. */
export function keysAt({ updates }: NodeKeys, moment: number): Held | undefined {
  const keys = new Map<string, string>();
  let revision: number | null = null;
  for (const [time, next, ...changes] of updates) {
    if (time > moment) break;
    revision = next;
    for (const [key, value] of changes)
      if (value === null) keys.delete(key);
      else keys.set(key, value);
  }
  return revision === null ? undefined : { revision, keys: [...keys].sort(([a], [b]) => (a < b ? -1 : 1)) };
}

/** A list for each node, under its value of the selected operation's key. That of the selected node is open. */
export function keyLists(page: Page, model: Model, selection: Selection): Element[] {
  const { time } = selection;
  const { key } = fieldsOf(model, operationOf(model, selection.id));
  const line = (pair: readonly string[]): string => pair.join(" = ");
  const outages = model.data.rows.filter(
    (row) => row.kind === "outage" && row.time <= time && (row.isOpen || time < row.time + (row.took ?? 0)),
  );
  return model.data.nodeKeys.map((own) => {
    const { node } = own;
    const held = keysAt(own, time);
    if (held === undefined)
      return made(page, "p.muted", `${node}: not recorded; repro RUN --exec 'cat keys.jsonl' lists them`);
    const selected = held.keys.find(([name]) => name === key);
    const outage = outages.find(({ from }) => from === node);
    const summary = `${node}: ${selected ? line(selected) : counted(held.keys.length, "key")}, at revision ${held.revision}${outage ? ` (${outage.text.replace(/^(is|goes) /, "")})` : ""}`;
    const list = made(
      page,
      "details.keys",
      made(page, "summary", summary),
      made(page, "pre", held.keys.map(line).join("\n") || "no keys"),
    );
    if (node === selection.node) list.setAttribute("open", "");
    return list;
  });
}
