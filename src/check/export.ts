/** A history in the format of other tools, without its secrets. Checking the export gives the same verdict. */
import { closeSync, openSync, writeFileSync } from "node:fs";
import { JepsenPrinter } from "../../core/history/formats/edn-print.ts";
import { ORIGIN_FIELD, type Origin } from "../../core/history/formats/origin.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { declaredSecrets } from "../../core/secrets/declared.ts";
import { learnFrom, masked, maskedHistory } from "../../core/secrets/masking.ts";
import type { Secrets } from "../../core/secrets/secrets.ts";
import { UsageError } from "../../core/usage-error.ts";
import { givenSecrets } from "../store/masks.ts";
import { requireReplaceable } from "../store/replaceable.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { openHistory } from "./input.ts";
import { requireOtherFile } from "./page.ts";
import { type CheckFlags, type CheckRequest, warnOfUnused } from "./request.ts";

/** By format. */
export const printers: { readonly [format: string]: (origin: Origin) => (event: Op) => string } = {
  edn: (origin) => {
    const printer = new JepsenPrinter(origin);
    return (event) => printer.print(event);
  },
  jsonl: (origin) => {
    // A run is exported as its journal is, and other journals have nothing to add.
    const { nil, ...rest } = origin;
    const isPlain = origin.plan !== undefined || (nil === "empty" && Object.keys(rest).length === 0);
    return (event) =>
      `${JSON.stringify(event.index > 0 || isPlain ? event : { ...event, [ORIGIN_FIELD]: origin })}\n`;
  },
};

/** Adds the secrets of the run to `secrets`. */
function ownHistory(
  run: RunDirectory,
  secrets: Secrets,
): {
  readonly history: History;
  readonly origin: Origin;
  readonly torn: boolean;
} {
  const { history, torn, plan: whole, result } = run.read({ trace: [], messages: [] });
  const masks = run.masks();
  for (const secret of masks?.texts ?? givenSecrets(whole).values()) secrets.add(secret);
  if (masks === undefined) learnFrom([whole, result], secrets);
  const { workload, workloadOptions, client, nodes, concurrency, timeout, seed } = whole;
  const plan = {
    workload,
    workloadOptions: workloadOptions as Json,
    ...(client && { client }),
    nodes,
    concurrency,
    timeout,
    seed,
  };
  return {
    history,
    torn,
    origin: { nil: "empty", plan, ...(history.columns.unfinished && { unfinished: true }) },
  };
}

/** Characters written at once. */
const BLOCK = 1 << 16;

export interface ExportFlags extends CheckFlags {
  readonly format: string;
  readonly output?: string;
}

/** To the file `output`, or else to `show`. Throws UsageError. */
export function exportHistory(
  path: string,
  flags: ExportFlags & CheckRequest,
  show: (text: string) => void,
): void {
  const { warn } = flags;
  const input = openHistory(path, flags);
  if (flags.output !== undefined) {
    requireOtherFile(flags.output, "--output", input.name);
    requireReplaceable("--output", flags.output, "export");
  }
  for (const note of input.notes) warn(note);
  if (input.run !== undefined) warnOfUnused(flags, ["nil"], "in a run, nil means empty");
  const secrets = declaredSecrets();
  const { history, origin, torn } = input.run === undefined ? input.read() : ownHistory(input.run, secrets);
  if (torn) warn(`${input.name} ends in the middle of a line, which is left out`);
  const print = (printers[flags.format] as (typeof printers)[string])(masked(origin, secrets));
  const { write, close } = flags.output === undefined ? { write: show, close() {} } : fileAt(flags.output);
  let block = "";
  for (const event of maskedHistory(history, secrets).events) {
    block += print(masked(event, secrets));
    if (block.length < BLOCK) continue;
    write(block);
    block = "";
  }
  write(block);
  close();
}

function fileAt(path: string): { write(text: string): void; close(): void } {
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
