/** A run in the names that its reader knows: the user's for nodes, and a telling one for Faultline's own key. */

import { History } from "../core/history/history.ts";
import { withNodeNames } from "../core/plan/services.ts";
import type { FinishedRun } from "../core/result/finished-run.ts";
import type { RunResult } from "../core/result.ts";
import { SPARE_KEY } from "../core/workload.ts";

export const PROBE_KEY = "faultline-probe";
const SPARE_WORD = new RegExp(`\\b${SPARE_KEY}\\b`, "g");

/** A text of Faultline's about a run. What is quoted is a client's value, and stays. */
export function named(text: string, { nodeNames = {} }: Pick<RunResult, "nodeNames"> = {}): string {
  return withNodeNames(text, nodeNames).replace(SPARE_WORD, PROBE_KEY);
}

/** The plan, the logs and the clients' values stay as they are. So do all nodes if a key or a value looks like one. */
export function withNames(run: FinishedRun, { keepsNodes = false } = {}): FinishedRun {
  const { history, result, trace, messages, files, logs, usage } = run;
  const { columns, nemesis, rows } = history;
  const isAmbiguous =
    result?.nodeNames !== undefined &&
    history.client.some(({ key, input, output }) => hasNode([key, input, output], result.nodeNames));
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
    ...(columns.clusterNodes && { clusterNodes: columns.clusterNodes.map(name) }),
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
    ...(usage && { usage: usage.map((each) => ({ ...each, node: name(each.node) })) }),
    ...(logs && { logs: logs.map((each) => ({ ...each, node: name(each.node) })) }),
  };
}

function hasNode(value: unknown, names: RunResult["nodeNames"]): boolean {
  if (typeof value === "string") return withNodeNames(value, names) !== value;
  return typeof value === "object" && Object.values(value ?? {}).some((part) => hasNode(part, names));
}
