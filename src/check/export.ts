/** A history in the format of other tools, without its secrets. The checkers of its workload or model give the export the same verdict. */
import { unlessThrown } from "../../core/attempt.ts";
import { JepsenPrinter } from "../../core/history/formats/edn-print.ts";
import { ORIGIN_FIELD, type Origin } from "../../core/history/formats/origin.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { declaredSecrets } from "../../core/secrets/declared.ts";
import { learnFrom, masked, maskedHistory } from "../../core/secrets/masking.ts";
import type { Secrets } from "../../core/secrets/secrets.ts";
import { allowancesOf, checkersOfPlan } from "../run/assemble.ts";
import { requireWritable } from "../store/file-errors.ts";
import { givenSecrets } from "../store/masks.ts";
import { fillOutput } from "../store/outputs/output-file.ts";
import { requireReplaceable } from "../store/outputs/replaceable.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { openHistory } from "./input.ts";
import { requireOtherFile } from "./page-file.ts";
import { type CheckFlags, type CheckRequest, type OpenProject, warnOfUnused } from "./request.ts";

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
  { project, gate, warn, format }: ExportFlags & CheckRequest & OpenProject,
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
  const failed = (result?.verdicts ?? []).flatMap(({ checker, validity }) =>
    validity === "valid" ? [] : [[checker, validity] as const],
  );
  // A project's workload is code, which may be missing or may not be allowed to get the stored options.
  const carried = unlessThrown(() => {
    if (failed.length === 0) return [];
    gate.require([{ system: whole.system, workload, workloadOptions }], run.path);
    return checkersOfPlan(whole, project).workload.map(({ name }) => name);
  }, []);
  const lost = failed.filter(([checker]) => !carried.includes(checker));
  if (format === "jsonl")
    warn(
      "a journal carries neither the run's workload nor its other checks, so checking it may give another verdict than the run has; --format edn carries the workload",
    );
  else if (lost.length > 0)
    warn(
      `the file carries only the checks of the workload, so checking it may give another verdict than the run has. It cannot carry: ${lost.map(([checker, validity]) => `${checker} (${validity})`).join(", ")}`,
    );
  const allowances = Object.entries(allowancesOf(whole, project)).filter(([, value]) => value);
  return {
    history,
    torn,
    origin: {
      nil: "empty",
      plan,
      allowances: Object.fromEntries(allowances),
      ...(failed.length > 0 && { verdicts: Object.fromEntries(failed) }),
      ...(history.columns.unfinished && { unfinished: true }),
    },
  };
}

/** Characters written at once. */
const BLOCK = 1 << 16;

export interface ExportFlags extends CheckFlags {
  readonly format: string;
  readonly output?: string;
}

/** To the file `output`, or else to `show`. Rejects with UsageError. */
export async function exportHistory(
  path: string,
  flags: ExportFlags & CheckRequest,
  show: (text: string) => void,
): Promise<void> {
  const { warn } = flags;
  const input = await openHistory(path, flags);
  if (flags.output !== undefined) {
    requireOtherFile(flags.output, "--output", input.name);
    requireWritable("--output", flags.output);
    requireReplaceable("--output", flags.output, "export");
  }
  for (const note of input.notes) warn(note);
  if (input.run !== undefined) warnOfUnused(flags, ["nil"], "in a run, nil means empty");
  const secrets = declaredSecrets();
  const { history, origin, torn } =
    input.run === undefined
      ? input.read()
      : ownHistory(input.run, secrets, { ...flags, ...(await flags.openProject()) });
  if (torn) warn(`${input.name} ends in the middle of a line, which is left out`);
  const print = (printers[flags.format] as (typeof printers)[string])(masked(origin, secrets));
  const fill = (write: (text: string) => void): void => {
    let block = "";
    for (const event of maskedHistory(history, secrets).events) {
      block += print(masked(event, secrets));
      if (block.length < BLOCK) continue;
      write(block);
      block = "";
    }
    write(block);
  };
  if (flags.output === undefined) fill(show);
  else fillOutput(flags.output, fill);
}
