/** Finds what each power loss destroyed on a node's disk. */
import type { FileOperation } from "../../core/cluster/call-site.ts";
import { type FaultSpan, type Fields, fields, strings } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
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
  /** How many pages the other files lost in all, wholly or in part. */
  readonly pages?: number;
  /** How many of those pages they lost only in part. */
  readonly tornPages?: number;
  /** Set if the error of a crash names its file. */
  readonly isBlamed?: boolean;
}

/** Further files are only counted. */
const MOST_FILES = 8;
/** The characters for the names of one loss. Reports shorten long steps, and the verb comes after the names. */
const ROOM = 110;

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
              pages: Number(detail.lostPages ?? 0) + Number(detail.tornPages ?? 0),
              tornPages: Number(detail.tornPages ?? 0),
            },
          ];
    },
  );
}

function taken({ lostPages = 0, tornPages = 0, lostNames = 0, files, gone }: Fields): string | undefined {
  const pages = Number(lostPages) + Number(tornPages);
  const amount = pagesInWords(Number(lostPages), Number(tornPages));
  const [vanished, damaged] = [strings(gone), pages > 0 ? strings(files) : []];
  const room = vanished.length > 0 && damaged.length > 0 ? ROOM / 2 : ROOM;
  const parts = [
    ...(vanished.length > 0 ? [`${named(vanished, room)} vanished`] : []),
    ...(damaged.length > 0 ? [`${named(damaged, room)} lost ${amount}`] : []),
  ];
  if (parts.length > 0) return parts.join(" and ");
  if (Number(lostNames) === 0) return undefined;
  return `${counted(Number(lostNames), "unsynced rename or creation was", "unsynced renames or creations were")} undone`;
}

function pagesInWords(lost: number, torn: number): string {
  const pages = (count: number): string => (count === 1 ? "a page" : `${count} pages`);
  if (lost === 0) return `part of ${pages(torn)}`;
  return torn === 0 ? pages(lost) : `${pages(lost)} and part of ${torn} more`;
}

function named(files: readonly string[], room: number): string {
  const first = files.slice(0, files.length > MOST_FILES ? MOST_FILES - 1 : undefined).map(shortPath);
  const shown = first.filter((_, i) => i === 0 || first.slice(0, i + 1).join(", ").length <= room);
  return listed(
    shown.length < files.length ? [...shown, counted(files.length - shown.length, "other file")] : shown,
  );
}

/**
 * All that the losses of one fault destroyed, the worst first, since a run does not show which file mattered. The nodes
 * are named unless all the fault's `victims` lost the same.
 */
export function damageOf(
  losses: readonly DataLoss[],
  victims: number,
  operations?: readonly FileOperation[],
): string {
  const pagesPerFile = ({ pages = 0, files }: DataLoss): number => pages / (files.length || 1);
  const ofFiles = losses.filter(({ files }) => files.length > 0);
  const ranked = (ofFiles.length > 0 ? ofFiles : losses).toSorted(
    (a, b) => Number(b.isGone) - Number(a.isGone) || pagesPerFile(b) - pagesPerFile(a),
  );
  const [worst] = ranked;
  if (worst === undefined) return "";
  const byNode = [...groupBy(ranked, ({ node }) => node)].map(([node, own]) => ({
    node,
    text: takenInAll(own),
  }));
  const parts = [...groupBy(byNode, ({ text }) => text)].map(([text, alike]) =>
    alike.length === victims ? text : `${text} on ${listed(alike.map(({ node }) => node))}`,
  );
  const call = unsyncedCall(worst, operations);
  if (call === undefined) return parts.join("; ");
  const isAlone = new Set(ranked.flatMap(({ files }) => files)).size === 1;
  return `${parts.join("; ")}${isAlone ? "," : `; ${shortPath(worst.files[0] as string)} was`} ${call}`;
}

/** What one node lost in one or more power losses. */
function takenInAll(losses: readonly [DataLoss, ...DataLoss[]]): string {
  if (losses.length === 1) return losses[0].text;
  const gone = [...new Set(losses.flatMap((each) => each.gone ?? []))];
  const files = [...new Set(losses.flatMap((each) => each.files.slice(each.gone?.length)))];
  const tornPages = losses.reduce((sum, each) => sum + (each.tornPages ?? 0), 0);
  const lostPages = losses.reduce((sum, { pages = 0 }) => sum + pages, 0) - tornPages;
  return taken({ gone, files, lostPages, tornPages }) ?? losses[0].text;
}

/** A long path keeps its file's name. */
export function shortPath(path: string): string {
  const slash = path.lastIndexOf("/");
  return literal(path) === path || slash < 0 ? literal(path) : `…/${literal(path.slice(slash + 1))}`;
}

/** Which call on the loss's first file was not made durable, if its line is known: "written without fsync at db.js:7". */
function unsyncedCall(loss: DataLoss, operations: readonly FileOperation[] = []): string | undefined {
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
