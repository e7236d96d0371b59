/** Histories as tables: a header that names the fields, and a row for each event or operation. */
import { CsvError, Parser } from "csv-parse";
import { parseEdn } from "../../core/history/formats/edn.ts";
import { fieldNamed, type Role } from "../../core/history/formats/fields.ts";
import { parseJsonValue } from "../../core/history/formats/json.ts";
import type { Recorder } from "../../core/history/formats/recorder.ts";
import { RecordReader } from "../../core/history/formats/records.ts";
import { excerpt, FormatError, MAX_LENGTH } from "../../core/history/formats/text-source.ts";
import type { Json } from "../../core/history/op.ts";
import { requireHeap } from "./file-pieces.ts";

export const CSV = "CSV";

const DELIMITERS = [",", ";", "\t", "|"];
const VALUES: readonly (Role | undefined)[] = ["value", "input", "output", "from", "to"];
/** Titles and comments may stand above the header. */
export const MOST_ABOVE = 20;
/** Where semicolons separate cells, a point often groups thousands. */
const MAY_BE_GROUPED = /^-?[1-9]\d{0,2}\.\d{3}$/;

export interface Header {
  /** From 1. */
  readonly line: number;
  readonly delimiter: string;
}

/** The first line that names a function and a type or a start. */
export function findHeader(head: string): Header | undefined {
  for (const [i, line] of head.split(/\r\n|\r|\n/, MOST_ABOVE + 1).entries())
    for (const delimiter of DELIMITERS) {
      const roles = new Set(line.split(delimiter, 200).map((name) => fieldNamed(name.slice(0, 40))?.role));
      const needed: readonly Role[] = ["f", "type", "start", "end", "duration"];
      if (needed.filter((role) => roles.has(role)).length >= 2) return { line: i + 1, delimiter };
    }
  return undefined;
}

export class CsvReader {
  /** Of the row that was read last. */
  line = 1;
  #hasNumbers = false;
  /** The first value that is text, and where. */
  #firstText: string | undefined;
  /** The first number whose point may group thousands, and whether the point of another number cannot. */
  #ambiguous: { readonly cell: string; readonly line: number } | undefined;
  #hasDecimalPoint = false;

  /** Throws FormatError and MalformedHistory. */
  record(pieces: Iterable<Uint8Array>, header: Header, recorder: Recorder): void {
    try {
      this.#read(pieces, header, recorder);
    } catch (error) {
      // A number that was misread may be the cause.
      if (error instanceof FormatError) this.#requirePlainNumbers(header);
      throw error;
    }
    this.#requirePlainNumbers(header);
  }

  #requirePlainNumbers({ delimiter }: Header): void {
    if (delimiter !== ";" || this.#ambiguous === undefined || this.#hasDecimalPoint) return;
    const { cell, line } = this.#ambiguous;
    this.line = line;
    throw new FormatError(
      `${cell} is ambiguous: in a file with semicolons, its point may mark decimals or thousands. Write ${cell.replace(".", "")} without the separator, or separate the cells with commas if the point marks decimals`,
    );
  }

  #read(pieces: Iterable<Uint8Array>, { line, delimiter }: Header, recorder: Recorder): void {
    const records = new RecordReader(recorder);
    let columns: readonly Column[] | undefined;
    const add = (cells: readonly string[], { lines }: { readonly lines: number }): null => {
      this.line = lines;
      if (lines % 4096 === 0) requireHeap();
      if (columns === undefined) columns = cells.map((name) => ({ name, role: fieldNamed(name)?.role }));
      // Tables that were joined repeat their header.
      else if (columns.some(({ name }, i) => name !== cells[i])) records.add(this.#recordOf(columns, cells));
      return null;
    };
    try {
      const parser = new Parser({
        delimiter,
        from_line: line,
        record_delimiter: ["\r\n", "\n", "\r"],
        trim: true,
        relax_quotes: true,
        relax_column_count: true,
        skip_records_with_empty_values: true,
        max_record_size: MAX_LENGTH,
        on_record: add,
      });
      // The stream's own methods are synchronous. It keeps the end of a piece, so it gets a copy.
      for (const piece of pieces) parser._transform(Buffer.from(piece), "utf8", rethrow);
      parser._flush(rethrow);
    } catch (error) {
      if (!(error instanceof CsvError)) throw error;
      this.line++;
      throw new FormatError(`not CSV: ${error.message.slice(0, 120)}`);
    }
    records.end();
    if (this.#hasNumbers && this.#firstText !== undefined)
      recorder.notes.push(
        `Some values are read as text, which equals no number, such as ${this.#firstText}. Write numbers like -1500.25.`,
      );
  }

  #recordOf(columns: readonly Column[], cells: readonly string[]): Json {
    if (cells.slice(columns.length).some((cell) => cell !== ""))
      throw new FormatError(
        `has ${cells.length} cells under ${columns.length} names; put quotes around a value that holds the delimiter`,
      );
    return Object.fromEntries(
      columns.map(({ name, role }, i) => {
        const cell = cells[i]?.trim() ?? "";
        const value = cellValue(cell, role);
        if (typeof value === "number" && cell.includes(".")) {
          if (MAY_BE_GROUPED.test(cell)) this.#ambiguous ??= { cell, line: this.line };
          else this.#hasDecimalPoint = true;
        }
        if (VALUES.includes(role)) {
          this.#hasNumbers ||= typeof value === "number";
          if (typeof value === "string" && !/^ok$/i.test(value))
            this.#firstText ??= `${excerpt(value)} in line ${this.line}`;
        }
        return [name, value];
      }),
    );
  }
}

function rethrow(error?: Error | null): void {
  if (error) throw error;
}

interface Column {
  readonly name: string;
  readonly role: Role | undefined;
}

/** Numbers, lists and maps are written as in JSON or EDN; what is neither is text. */
function cellValue(cell: string, role: Role | undefined): Json {
  if (/^(?:|nil|null|none)$/i.test(cell)) return null;
  if (role === undefined || role === "key" || role === "node" || role === "error") return cell;
  if (/^(?:true|false)$/i.test(cell)) return cell.toLowerCase() === "true";
  if (!/^[-\d"[{#]/.test(cell)) return cell;
  const json = parseJsonValue(cell);
  if (json !== undefined) return json;
  if (!/^(?:\[|#?\{)/.test(cell)) return cell;
  const [value, ...more] = parseEdn(cell);
  if (value === undefined || more.length > 0)
    throw new FormatError(`${excerpt(cell)} is neither JSON nor EDN`);
  return value;
}
