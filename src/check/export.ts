/** A history in the format of other tools. Checking the export gives the same verdict. */
import { JepsenPrinter } from "../../core/history/formats/edn-print.ts";
import { ORIGIN_FIELD, type Origin } from "../../core/history/formats/origin.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import type { RunDirectory } from "../store/run-directory.ts";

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

export function ownHistory(run: RunDirectory): {
  readonly history: History;
  readonly origin: Origin;
  readonly torn: boolean;
} {
  const { history, torn, plan: whole } = run.read({ trace: [], messages: [] });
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
