/** Which events a search and the filters let pass. */
import { counted, listed } from "../../html/format.ts";
import { type Model, nodesOf, OUTCOME_WORDS, OUTCOMES, rankOf, rowOf } from "./model.ts";

export interface Filter {
  /** Every word or "phrase" must be in some text of an event. `key:r0` and the like must be all of that field. */
  readonly search: string;
  /** The least rank. A search finds all ranks. */
  readonly level: number;
  /** "" for any. */
  readonly node: string;
}

type Test = (id: number) => boolean;

const FIELD = /^(key|f|type|process|node|kind):(.+)$/s;

/** 1 for each event that passes. */
export function passing(model: Model, { search, level, node }: Filter): Uint8Array {
  // "client 18" or "process 18" is the name of a client, unless it is in quotes.
  const named = search
    .toLowerCase()
    .replace(/"[^"]*"|(?<!\S)(?:process|client)[ :](\d+)(?!\S)/g, (whole, number) =>
      number ? `process:${number}` : whole,
    );
  const terms = (named.match(/(?<=^|\s)(?:\w+:)?"[^"]+"(?=\s|$)|\S+/g) ?? []).map((term) =>
    term.replace(/^(\w+:)?"([^"]+)"$/, "$1$2"),
  );
  const tests = terms.map((term) => testOf(model, term));
  if (terms.length === 0) tests.push((id) => rankOf(model, id) >= level);
  if (node !== "")
    tests.push((id) => rowOf(model, id)?.kind === "fault" || nodesOf(model, id).includes(node));
  const passed = new Uint8Array(model.from.length);
  for (let id = 0; id < passed.length; id++) if (tests.every((test) => test(id))) passed[id] = 1;
  if (terms.length === 0 || terms.some((term) => FIELD.test(term))) return passed;
  // A search for a value finds the responses too.
  const { rows } = model.data;
  const found = new Set(rows.flatMap(({ exchange }, i) => (passed[model.count + i] ? (exchange ?? []) : [])));
  for (const [i, { exchange }] of rows.entries())
    if (exchange !== undefined && found.has(exchange)) passed[model.count + i] = 1;
  return passed;
}

/** The result of a search, with all that the file lacks and that the search therefore could not find. */
export function describeMatches({ data }: Model, matches: number): string {
  const lacking = Object.entries({
    operation: data.gaps.reduce((sum, { count }) => sum + count, 0),
    message: data.omittedMessages,
    "log line": data.rows.reduce((sum, { omitted }) => sum + (omitted?.count ?? 0), 0),
  }).flatMap(([noun, count]) => (count > 0 ? counted(count, noun) : []));
  if (data.truncated > 0) lacking.push(`the end of ${counted(data.truncated, "long text")}`);
  const found = `${counted(matches, "event")} found`;
  return lacking.length === 0
    ? `${found} in the whole run`
    : `${found}. Not searched, since this file lacks them: ${listed(lacking)}`;
}

function testOf(model: Model, term: string): Test {
  const { data, count } = model;
  const { operations } = data;
  const { clients = {} } = data;
  if (Object.values(clients).includes(term))
    return (id) => id < count && clients[operations.process[id] as number] === term;
  const [, field, wanted = term] = FIELD.exec(term) ?? [];
  const fits = (text = ""): boolean =>
    field === undefined ? text.toLowerCase().includes(wanted) : text.toLowerCase() === wanted;
  const column = (table: readonly string[], values: readonly number[]): Test => {
    const hits = table.map((text) => fits(text));
    return (id) => id < count && hits[values[id] as number] === true;
  };
  const [key, f, type] = [
    column(data.keys, operations.key),
    column(data.functions, operations.f),
    column(OUTCOMES, operations.type),
  ];
  const outcome = column(Object.values(OUTCOME_WORDS), operations.type);
  const fields: { readonly [name: string]: Test } = {
    key,
    f,
    type,
    process: (id) => String(rowOf(model, id)?.process ?? operations.process[id]) === wanted,
    node: (id) => nodesOf(model, id).some((node) => fits(node)),
    kind: (id) => fits(rowOf(model, id)?.kind ?? "operation"),
  };
  if (field !== undefined) return fields[field] as Test;
  const texts = data.texts.map((text) => fits(text));
  // The first screen writes a value of a key as "r11=12".
  const [, name, assigned] = /^([^=]+)=(.+)$/s.exec(term) ?? [];
  const isAssigned = (id: number): boolean =>
    assigned !== undefined &&
    data.keys[operations.key[id] as number]?.toLowerCase() === name &&
    [assigned, `"${assigned}"`].includes(data.texts[operations.input[id] as number]?.toLowerCase() ?? "");
  const sites = data.sites.map((site) => fits(site.join(" ")));
  return (id) => {
    if (nodesOf(model, id).some((node) => node.toLowerCase() === term)) return true;
    const row = rowOf(model, id);
    if (row !== undefined)
      return (
        [row.text, row.more, ...(row.notes ?? [])].some(fits) || (row.sites ?? []).some((site) => sites[site])
      );
    const values = [operations.input[id], operations.result[id]];
    return (
      isAssigned(id) ||
      key(id) ||
      f(id) ||
      type(id) ||
      outcome(id) ||
      values.some((value) => texts[value as number])
    );
  };
}
