/** What a path holds: a run of ours, or a history of any origin. */

import { journal } from "../../core/history/formats/format.ts";
import { isStandardInput } from "../store/file-pieces.ts";
import { type HistoryFile, readHistory } from "../store/history-file.ts";
import { locateHistory } from "../store/history-location.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { type CheckRequest, warnOfUnused } from "./request.ts";

export interface HistoryInput {
  /** What messages call it. */
  readonly name: string;
  readonly run: RunDirectory | undefined;
  /** Sentences on which history was chosen. */
  readonly notes: readonly string[];
  /** To be called once. Throws UsageError. */
  read(): HistoryFile;
}

/** Rejects with UsageError. */
export async function openHistory(path: string, flags: CheckRequest): Promise<HistoryInput> {
  const { path: file, directory, others = 0 } = locateHistory(path);
  const run =
    directory === undefined
      ? undefined
      : (await import("../store/run-directory.ts")).RunDirectory.find(directory);
  const notes =
    others === 0 ? [] : [`Only the latest of the ${others + 1} tests in ${path} is read: ${directory}.`];
  if (run !== undefined)
    warnOfUnused(flags, ["order", "keys", "ignore"], "a run's journal is read as it was recorded");
  const read = (): HistoryFile => {
    const stored = run === undefined ? readHistory(file, flags) : journalOf(run);
    return flags.nil === undefined ? stored : { ...stored, origin: { ...stored.origin, nil: flags.nil } };
  };
  return { name: isStandardInput(file) ? "standard input" : file, run, notes, read };
}

function journalOf(run: RunDirectory): HistoryFile {
  return { ...run.readJournal(), format: journal.name, origin: { nil: journal.nil }, notes: [] };
}
