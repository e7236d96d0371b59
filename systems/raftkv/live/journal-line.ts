/** A record of a journal as a line of its file. */
import { crc32 } from "node:zlib";
import type { Entry, JournalRecord } from "../../../protocols/raft/journal/records.ts";

/** An entry's bytes may hold a password, and are large, so the line has only their checksum. */
const digested = (entry: Entry): Entry => ({ ...entry, data: crc32(entry.data as Uint8Array) });

export function lineOf(record: JournalRecord, process: string | number, n: number, time: number): string {
  const entries = "entries" in record ? record.entries.map(digested) : undefined;
  const entry = "entry" in record ? digested(record.entry) : undefined;
  return `${JSON.stringify({ process, n, time, ...record, entries, entry })}\n`;
}
