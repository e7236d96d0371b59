/** The notations of histories that are read, and how each is told from the others. */
import { type Built, ColumnsBuilder } from "../columns.ts";
import { History } from "../history.ts";
import type { Json, Op } from "../op.ts";
import { readEdn } from "./edn.ts";
import { journalIn } from "./journal.ts";
import { readJsonLines, readJsonValues } from "./json.ts";
import { withKeysApart } from "./keys.ts";
import { readLog } from "./log.ts";
import { numbered, OperationMaps, type RecordedEvent, withInvocations } from "./recorded.ts";
import { readLitmus, readPlume } from "./sessions.ts";
import { FormatError, type TextSource } from "./text-source.ts";

export interface Format {
  /** What it is, for people. */
  readonly name: string;
  /** Jepsen's convention: a read that completed with nil has an unknown result, and did not find nothing. */
  readonly nilIsUnknown: boolean;
  /** By the beginning of the file, without blanks and comments. */
  recognises(head: string): boolean;
  /** Throws FormatError, whose line the source then knows, and MalformedHistory. */
  history(source: TextSource): History;
}

export const journal: Format = {
  name: "journal of Faultline",
  nilIsUnknown: false,
  recognises: (head) => /^\{"index":0,"time":\d+,"process":/.test(head),
  history: journalIn,
};

/** The first that recognises a file reads it. */
const formats: readonly Format[] = [
  journal,
  {
    name: "log of Jepsen",
    nilIsUnknown: false,
    recognises: (head) => /(?:^|\n)[^\n]*\bjepsen\.util - (?:\d+|:nemesis)\s+:\w+\s/.test(head),
    history: (source) => new History(built(numbered(readLog(source)))),
  },
  {
    name: "transactions by session, as AWDIT's litmus tests have them",
    nilIsUnknown: false,
    recognises: (head) => /^(?:[-=]+\s+)*[rw][ \t]+\d+[ \t]+\d+\s*(?:\n|$)/.test(head),
    history: (source) => untimed(readLitmus(source)),
  },
  {
    name: "transactions by session, as Plume and PolySI have them",
    nilIsUnknown: false,
    recognises: (head) => /^[rw]\(\d+,\d+,\d+,-?\d+\)/.test(head),
    history: (source) => untimed(readPlume(source)),
  },
  {
    name: "EDN operations",
    nilIsUnknown: true,
    recognises: (head) => /^[[(]?\s*(?:#jepsen\.history\.Op\s*)?\{\s*:/.test(head),
    history: (source) => operations(source, (text) => readEdn(text, true)),
  },
  {
    name: "JSON operations, one a line",
    nilIsUnknown: true,
    recognises: (head) => /^\{[ \t]*"[^\n]*\}[ \t\r]*(?:\n|$)/.test(head),
    history: (source) => operations(source, readJsonLines),
  },
  {
    name: "JSON operations",
    nilIsUnknown: true,
    recognises: (head) => /^\[?\s*\{\s*"/.test(head),
    history: (source) => operations(source, readJsonValues),
  },
];

/** Characters by which the format is told. */
const SEEN = 1 << 16;

/** The format of a text by its beginning; undefined if none knows it. */
export function detectFormat(source: TextSource): Format | undefined {
  while (source.text.length < SEEN && source.more());
  const head = source.text.replace(/^(?:\s|;[^\n]*\n|\ufeff)+/, "");
  return formats.find((format) => format.recognises(head));
}

/** The history in a text of that format. Throws FormatError and MalformedHistory. */
export function historyFrom(format: Format, source: TextSource): History {
  return notEmpty(format.history(source));
}

/** Throws FormatError for a history without events. */
export function notEmpty(history: History): History {
  if (history.columns.length === 0 && history.nemesis.length === 0)
    throw new FormatError("holds no operations");
  return history;
}

function built(events: Iterable<Op>): Built {
  const builder = new ColumnsBuilder();
  for (const event of events) builder.add(event);
  return builder.build();
}

function untimed(events: Iterable<Op>): History {
  const { columns, nemesis } = built(events);
  return new History({ columns: { ...columns, untimed: true }, nemesis });
}

type Values = (source: TextSource) => Iterable<Json>;

function operations(source: TextSource, values: Values): History {
  return new History(withKeysApart(built(numbered(withInvocations(recorded(values(source)))))));
}

function* recorded(values: Iterable<Json>): Generator<RecordedEvent> {
  const maps = new OperationMaps();
  for (const value of values) yield maps.read(value);
}
