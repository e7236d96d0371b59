/** What each loss of power took from a node's disk. */
import type { CallSite, FileOperation } from "../../core/call-site.ts";
import { type FaultSpan, type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { counted, listed } from "../html/format.ts";
import { literal } from "./values.ts";
import type { Recording } from "./violation.ts";

export interface DataLoss {
  readonly node: NodeId;
  readonly time: Nanos;
  /** "db.json lost a page" */
  readonly text: string;
  /** The files that lost pages or their names. */
  readonly files: readonly string[];
}

/** Only those that took something, by time. The simulator traces them; real backends have them in a fault's evidence. */
export function dataLosses({ trace }: Recording, spans: readonly FaultSpan[]): DataLoss[] {
  const recorded = spans.flatMap(({ did, from }) =>
    Object.entries(fields(fields(did).effects ?? null)).map(([node, effect]) => ({
      node,
      time: from,
      detail: fields(effect),
    })),
  );
  return [...trace.filter(({ kind }) => kind === "power-lost"), ...recorded].flatMap(
    ({ node, time, detail }) => {
      const text = taken(detail);
      return text === undefined
        ? []
        : [{ node, time, text, files: [...strings(detail.gone), ...strings(detail.files)] }];
    },
  );
}

function taken({ lostPages = 0, tornPages = 0, lostNames = 0, files, gone }: Fields): string | undefined {
  const pages = Number(lostPages) + Number(tornPages);
  const amount = `${Number(lostPages) === 0 ? "part of " : ""}${pages === 1 ? "a page" : `${pages} pages`}`;
  const parts = [
    ...(strings(gone).length > 0 ? [`${named(strings(gone))} vanished`] : []),
    ...(pages > 0 && strings(files).length > 0 ? [`${named(strings(files))} lost ${amount}`] : []),
  ];
  if (parts.length > 0) return parts.join(" and ");
  if (Number(lostNames) === 0) return undefined;
  return `${counted(Number(lostNames), "unsynced rename or creation was", "unsynced renames or creations were")} undone`;
}

function named(files: readonly string[]): string {
  return listed(
    files.length > 2 ? [literal(files[0] as string), `${files.length - 1} other files`] : files.map(literal),
  );
}

/** The line of the last write to a file of the loss, under any of its names, if no fsync followed it. */
export function unsyncedWrite(
  loss: DataLoss,
  operations: readonly FileOperation[] = [],
): CallSite | undefined {
  let [name] = loss.files;
  for (const { node, time, call, path, from, site } of operations.toReversed()) {
    if (node !== loss.node || time > loss.time || path !== name) continue;
    if (call === "rename") name = from;
    else return call === "write" ? site : undefined;
  }
  return undefined;
}
