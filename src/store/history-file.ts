/** Reads histories from files, whatever their format. */

import { detectFormat, HEAD, journal } from "../../core/history/formats/format.ts";
import { JournalReader } from "../../core/history/formats/journal.ts";
import { readJsonLines } from "../../core/history/formats/json.ts";
import type { Nil } from "../../core/history/formats/origin.ts";
import { type ReadOptions, Recorder, type Recording } from "../../core/history/formats/recorder.ts";
import { FormatError, TextSource } from "../../core/history/formats/text-source.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { withEvents } from "../../core/secrets/masking.ts";
import { CSV, CsvReader, findHeader } from "./csv-history.ts";
import { naming } from "./file-errors.ts";
import { limited, peek, piecesOf, sizeOf, streamedPieces, textOf } from "./file-pieces.ts";
import { maelstromOrigin } from "./maelstrom-store.ts";
import { currentHistory } from "./migrations/runs.ts";
import { isRobustnessReport, ROBUSTNESS_REPORT, readRobustnessReport } from "./robustness-report.ts";
import { missingSecret, OPENING, referringField, restored } from "./secrets/references.ts";

export interface StoredHistory {
  readonly history: History;
  /** The file ends in the middle of a line: its writer died. Everything before that is in the history. */
  readonly torn: boolean;
  /** A key or a value has a reference to a secret that this process lacks. The history can be shown, but not checked. */
  readonly lacksSecret?: true;
}

export interface HistoryFile extends StoredHistory, Recording {
  /** The name of its format. */
  readonly format: string;
}

/** A history of any origin; "-" is standard input. Throws UsageError that names the line of the first mistake. */
export function readHistory(path: string, options: ReadOptions = {}): HistoryFile {
  if (isRobustnessReport(path)) {
    const recording = readRobustnessReport(path);
    return {
      ...recording,
      origin: { ...recording.origin, nil: "empty" },
      format: ROBUSTNESS_REPORT,
      torn: false,
    };
  }
  return naming(path, undefined, () => {
    const recorder = new Recorder(options);
    const pieces = new JournalPieces();
    const { name, nil, jepsen, torn } = record(path, recorder, pieces);
    const recording = recorder.finish(torn);
    // An export states its origin, whatever its notation is.
    const isJepsen = jepsen && recording.origin.nil === undefined;
    const origin = { nil, ...(isJepsen && { jepsen }), ...maelstromOrigin(path), ...recording.origin };
    return {
      ...recording,
      ...pieces.withSecrets(currentHistory(recording.history)),
      origin,
      format: name,
      torn,
    };
  });
}

function record(
  path: string,
  recorder: Recorder,
  journalled: JournalPieces,
): { readonly name: string; readonly nil: Nil; readonly jepsen?: true; readonly torn: boolean } {
  const { head, all } = peek(piecesOf(path), HEAD);
  const text = head.toString();
  const format = detectFormat(new TextSource([text]));
  if (format === journal) {
    // A journal is parsed from its bytes, since journals are the longest histories.
    const reader = new JournalReader(journalled.of(all));
    naming(path, reader, () => reader.record(recorder));
    return { ...format, torn: reader.torn };
  }
  if (format !== undefined) {
    const source = new TextSource(textOf(all));
    naming(path, source, () => format.read(source, recorder));
    return { ...format, torn: source.torn };
  }
  const header = findHeader(text);
  if (header === undefined)
    throw new FormatError(
      /^\s*(?:\[\s*\]\s*)?$/.test(text)
        ? "holds no operations"
        : "not a history: expected operations in JSON, EDN or CSV with a header, or Jepsen's history.txt or log",
    );
  const pieces = limited(
    all,
    "is larger than 1 GiB, the limit for CSV; convert it to JSON lines",
    sizeOf(path),
  );
  const reader = new CsvReader();
  naming(path, reader, () => reader.record(pieces, header, recorder));
  return { name: CSV, nil: "ambiguous", torn: false };
}

/** The journal of a run, which is exactly as the driver wrote it. Throws UsageError. */
export function readJournal(path: string): StoredHistory {
  const pieces = new JournalPieces();
  const reader = new JournalReader(pieces.of(piecesOf(path)));
  return naming(path, reader, () => {
    const history = currentHistory(reader.history());
    if (history.columns.length === 0 && history.nemesis.length === 0)
      throw new FormatError("holds no operations");
    return { ...pieces.withSecrets(reader.torn ? history.unfinished() : history), torn: reader.torn };
  });
}

/** A checker could treat a reference differently from the secret. Throws UsageError. */
export function checkable<Stored extends StoredHistory>(stored: Stored, source: string): Stored {
  if (stored.lacksSecret) throw missingSecret(`${source}: the history`, "");
  return stored;
}

/** Notes whether the bytes of a journal have a reference. Nearly all have none, and their events stay in columns. */
class JournalPieces {
  #hasReference = false;

  *of(pieces: Iterable<Uint8Array>): Generator<Uint8Array> {
    let edge = "";
    for (const piece of pieces) {
      const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
      edge += bytes.toString("latin1", 0, OPENING.length);
      this.#hasReference ||= edge.includes(OPENING) || bytes.includes(OPENING);
      edge = bytes.subarray(-OPENING.length).toString("latin1");
      yield piece;
    }
  }

  withSecrets(stored: History): Omit<StoredHistory, "torn"> {
    if (!this.#hasReference) return { history: stored };
    const history = withEvents(stored, restored);
    const lacksSecret = history.events.some(({ key, value }) => referringField([key, value]) !== undefined);
    return { history, ...(lacksSecret && { lacksSecret }) };
  }
}

/** One JSON value per line; a last line that is torn is left out. Throws UsageError. */
export function readValues(path: string): readonly Json[] {
  const source = new TextSource(textOf(piecesOf(path)));
  return naming(path, source, () => [...readJsonLines(source)]);
}

/** The lines of a text, empty ones left out; one longer than a piece comes in parts. */
export function* readLines(path: string): Generator<string, void> {
  for (const text of textOf(streamedPieces(path)))
    for (const line of text.split("\n")) if (line !== "") yield line;
}
