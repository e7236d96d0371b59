/** Finds what each power loss destroyed on a node's disk. */
import type { FileOperation } from "../../core/cluster/call-site.ts";
import { type FaultSpan, type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import type { Traced } from "../../core/timeline/node-outages.ts";
import { counted, listed, where } from "../html/format.ts";
import { literal } from "./values.ts";

export interface DataLoss {
  readonly node: NodeId;
  readonly time: Nanos;
  /** "db.json lost a page" */
  readonly text: string;
  /** The files that lost pages or their names. */
  readonly files: readonly string[];
  /** The first of them lost its name. */
  readonly isGone: boolean;
  /** Those of them that lost their names. */
  readonly gone?: readonly string[];
}

/**
 * The power losses that destroyed something, by time. The simulator traces them; real backends have them in a fault's
 * evidence.
 */
export function dataLosses({ trace }: Traced, spans: readonly FaultSpan[]): DataLoss[] {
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
        : [
            {
              node,
              time,
              text,
              files: [...strings(detail.gone), ...strings(detail.files)],
              isGone: strings(detail.gone).length > 0,
              gone: strings(detail.gone),
            },
          ];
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
    files.length > 2
      ? [shortPath(files[0] as string), `${files.length - 1} other files`]
      : files.map(shortPath),
  );
}

/** A long path keeps its file's name. */
export function shortPath(path: string): string {
  const slash = path.lastIndexOf("/");
  return literal(path) === path || slash < 0 ? literal(path) : `…/${literal(path.slice(slash + 1))}`;
}

/** Which call on the loss's first file was not made durable, if its line is known: "written without fsync at db.js:7". */
export function unsyncedCall(loss: DataLoss, operations: readonly FileOperation[] = []): string | undefined {
  const own = operations.filter(({ node, time }) => node === loss.node && time <= loss.time).reverse();
  let [name = ""] = loss.files;
  const directory = name.includes("/") ? name.slice(0, name.lastIndexOf("/")) : ".";
  for (const { call, path, from = "", site } of own) {
    if (loss.isGone) {
      if (call === "fsync" && path === directory) return undefined;
      if (path === name && (call === "rename" || call === "create"))
        return site && `${call}d at ${where(site)} without fsync of its directory`;
    } else if (path === name) {
      if (call !== "rename")
        return call === "write" && site ? `written without fsync at ${where(site)}` : undefined;
      name = from;
    }
  }
  return undefined;
}
