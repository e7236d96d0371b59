/** `faultline export RUN`: a history in the format of other tools. */

import { closeSync, openSync, writeFileSync } from "node:fs";
import { stdout } from "node:process";
import { Command, Option } from "commander";
import { UsageError } from "../../core/usage-error.ts";
import { ownHistory, printers } from "../check/export.ts";
import { openHistory } from "../check/input.ts";
import { type CheckFlags, warnOfUnused } from "../check/request.ts";
import { guardingHeap } from "./heap-guard.ts";
import { requestOf, withReadFlags } from "./history-flags.ts";
import { warn } from "./terminal.ts";

/** Characters written at once. */
const BLOCK = 1 << 16;

interface Flags extends CheckFlags {
  readonly format: string;
  readonly output?: string;
}

export function exportCommand(): Command {
  const command = new Command("export")
    .description("convert a history to EDN for Jepsen, Knossos and Elle, or to JSON lines")
    .argument("[run]", "run directory, or any history that check reads", "store/latest")
    .addOption(
      new Option("--format <name>", "edn: operations as Jepsen, Knossos and Elle read them; jsonl: a journal")
        .choices(Object.keys(printers))
        .default("edn"),
    )
    .option("-o, --output <file>", "output file (default: stdout)");
  return withReadFlags(command).action(guardingHeap(exportHistory));
}

function exportHistory(path: string, asked: Flags): void {
  const flags = requestOf(asked);
  const input = openHistory(path, flags);
  for (const note of input.notes) warn(note);
  if (input.run !== undefined) warnOfUnused(flags, ["nil"], "in a run, nil means empty");
  const { history, origin, torn } = input.run === undefined ? input.read() : ownHistory(input.run);
  if (torn) warn(`${input.name} ends in the middle of a line, which is left out`);
  const print = (printers[flags.format] as (typeof printers)[string])(origin);
  const { write, close } = target(flags.output);
  let block = "";
  for (const event of history.events) {
    block += print(event);
    if (block.length < BLOCK) continue;
    write(block);
    block = "";
  }
  write(block);
  close();
}

function target(path: string | undefined): { write(text: string): void; close(): void } {
  if (path === undefined) return { write: (text) => void stdout.write(text), close: () => {} };
  const writing = <T>(write: () => T): T => {
    try {
      return write();
    } catch (error) {
      throw new UsageError(
        `--output: ${path} cannot be written: ${(error as NodeJS.ErrnoException).code ?? String(error)}; name another file`,
      );
    }
  };
  const descriptor = writing(() => openSync(path, "w"));
  return {
    write: (text) => writing(() => writeFileSync(descriptor, text)),
    close: () => closeSync(descriptor),
  };
}
