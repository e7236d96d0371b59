/** The formats of histories that can be read, and how each is recognized. */
import type { Json, Op } from "../op.ts";
import { readEdn } from "./edn.ts";
import { readJournal } from "./journal.ts";
import { readJsonLines, readJsonValues } from "./json.ts";
import { readLog, readPrinted } from "./log.ts";
import type { Nil } from "./origin.ts";
import { type ReadOptions, Recorder, type Recording } from "./recorder.ts";
import { RecordReader } from "./records.ts";
import { readLitmus, readPlume } from "./sessions.ts";
import type { TextSource } from "./text-source.ts";

export interface Format {
  /** What it is, for people. */
  readonly name: string;
  readonly nil: Nil;
  /** As in `Origin`. */
  readonly jepsen?: true;
  /** By the beginning of the file, without blanks and comments. */
  recognises(head: string): boolean;
  /** Throws FormatError, whose line the source then knows, and MalformedHistory. */
  read(source: TextSource, recorder: Recorder): void;
}

export const journal: Format = {
  name: "journal of Faultline",
  nil: "empty",
  recognises: (head) =>
    /^\{ *"index" *: *0 *, *"time" *: *\d+ *, *"process" *:[^\n]*\}[ \t\r]*(?:\n|$)/.test(head),
  read: readJournal,
};

/** The first that recognises a file reads it. */
const formats: readonly Format[] = [
  journal,
  {
    name: "EDN operations",
    jepsen: true,
    nil: "ambiguous",
    recognises: (head) => /^[[(]?(?:\s|;[^\n]*\n)*(?:#[\w.]+\.Op\s*)?\{\s*:/.test(head),
    read: records((source) => readEdn(source, true)),
  },
  {
    name: "JSON operations, one a line",
    nil: "ambiguous",
    recognises: (head) => /^\{[ \t]*"[^\n]*\}[ \t\r]*(?:\n|$)/.test(head),
    read: records(readJsonLines),
  },
  {
    name: "JSON operations",
    jepsen: true,
    nil: "ambiguous",
    recognises: (head) => /^\[?\s*\{\s*"/.test(head),
    read: records(readJsonValues),
  },
  {
    name: "history.txt of Jepsen",
    jepsen: true,
    nil: "ambiguous",
    recognises: (head) => /^(?:\d+|:nemesis)\s+:(?:invoke|info)\s/.test(head),
    read: readPrinted,
  },
  {
    name: "log of Jepsen, as Porcupine's tests have it",
    jepsen: true,
    nil: "empty",
    recognises: (head) => /\bjepsen\.util - (?:\d+|:nemesis)\s+:\w+\s/.test(head),
    read: (source, recorder) => readLog(source, recorder, true),
  },
  {
    name: "log of Jepsen",
    jepsen: true,
    nil: "ambiguous",
    recognises: (head) => /\b(?:INFO|WARN)\b[^\n]{0,200}\bjepsen\.[a-z]/.test(head),
    read: (source, recorder) => readLog(source, recorder),
  },
  {
    name: "transactions by session, as AWDIT's litmus tests have them",
    nil: "empty",
    recognises: (head) => /^(?:[-=]+\s+)*[rw][ \t]+\d+[ \t]+\d+\s*(?:\n|$)/.test(head),
    read: sessions(readLitmus),
  },
  {
    name: "transactions by session, as Plume and PolySI have them",
    nil: "empty",
    recognises: (head) => /^[rw]\(\d+,\d+,\d+,-?\d+\)/.test(head),
    read: sessions(readPlume),
  },
];

/** How many characters are read to recognize the format. */
export const HEAD = 1 << 16;

/** The format of a text by its beginning; undefined if none knows it. */
export function detectFormat(source: TextSource): Format | undefined {
  while (source.text.length < HEAD && source.more());
  const head = source.text.slice(0, 2 * HEAD).replace(/^(?:\s|;[^\n]*\n)+/, "");
  return formats.find((format) => format.recognises(head));
}

/** The history in a text of that format. Throws FormatError and MalformedHistory. */
export function recordingOf(format: Format, source: TextSource, options?: ReadOptions): Recording {
  const recorder = new Recorder(options);
  format.read(source, recorder);
  return recorder.finish(source.torn);
}

function records(values: (source: TextSource) => Iterable<Json>): Format["read"] {
  return (source, recorder) => {
    const reader = new RecordReader(recorder);
    for (const value of values(source)) reader.add(value);
    reader.end();
  };
}

function sessions(events: (source: TextSource) => Iterable<Op>): Format["read"] {
  return (source, recorder) => {
    recorder.declare({ untimed: true });
    for (const event of events(source)) recorder.add(event);
  };
}
