/** A run in the names that its reader knows: the user's for nodes, and a telling one for Faultline's own key. */
import type { FinishedRun } from "../core/finished-run.ts";
import { History } from "../core/history/history.ts";
import type { RunResult } from "../core/result.ts";
import { SPARE_KEY } from "../core/workload.ts";

export const PROBE_KEY = "faultline-probe";

/** A text of Faultline's about a run. What is quoted is a client's value, and stays. */
export function named(text: string, { nodeNames = {} }: Pick<RunResult, "nodeNames"> = {}): string {
  return text
    .replace(/(?<![\w"/.-])n\d+(?![\w"/-])/g, (node) => nodeNames[node] ?? node)
    .replaceAll(SPARE_KEY, PROBE_KEY);
}

/** The plan stays as it is, and so do the clients' values and what the nodes wrote. */
export function withNames(run: FinishedRun, { keepsNodes = false } = {}): FinishedRun {
  const { history, result, trace, messages, files, logs } = run;
  const { columns, nemesis, rows } = history;
  const isAmbiguous = columns.keys.some((key) => key !== SPARE_KEY && named(key, result) !== key);
  const nodeNames = keepsNodes || isAmbiguous ? undefined : result?.nodeNames;
  if (result?.nodeNames === undefined && !columns.keys.includes(SPARE_KEY)) return run;
  const name = (text: string): string => named(text, { nodeNames });
  const deep = <Value>(value: Value): Value => {
    if (typeof value === "string") return name(value) as Value;
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map(deep) as Value;
    return Object.fromEntries(
      Object.entries(value).map(([field, part]) => [name(field), deep(part)]),
    ) as Value;
  };
  const renamed = {
    ...columns,
    nodes: columns.nodes.map(name),
    keys: columns.keys.map(name),
    errors: columns.errors.map((error) => named(error)),
  };
  return {
    ...run,
    history: new History({ columns: renamed, nemesis: deep(nemesis) }, rows),
    result: result && { ...deep(result), nodeNames },
    trace: deep(trace),
    messages: messages.map((each) => ({
      ...each,
      from: name(each.from),
      to: name(each.to),
      what: named(each.what),
    })),
    ...(files && { files: files.map((each) => ({ ...each, node: name(each.node) })) }),
    ...(logs && { logs: logs.map((each) => ({ ...each, node: name(each.node) })) }),
  };
}
