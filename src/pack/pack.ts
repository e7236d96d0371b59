/** Packs a stored page and the pages that it links to into one file of a limited size. */
import { realpathSync } from "node:fs";
import { dirname } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import type { Html } from "../../reports/html/html.ts";
import { forFrame, type LeftOut, packedPage, renderPack } from "../../reports/pages/pack.ts";
import type { Project } from "../project/config.ts";
import { problemOfCampaign } from "../reopen/campaigns.ts";
import { currentPage } from "../reopen/pages.ts";
import { isCurrent } from "../store/stored-page.ts";
import { type Sendable, sendable } from "./commands.ts";
import { isInside, type LinkedPage, linkedPages, type ReadPage, realPath, targetOf } from "./linked-pages.ts";
import type { Subject } from "./subject.ts";

/** In megabytes. As an attachment, such a file grows by a third, and then just passes a mail server that allows 20. */
export const SIZE_LIMIT = 14;
const MEGABYTE = 1e6;
/** Bytes for the words of the file that depend on how many pages it holds. */
const WORDS = 200;

export interface Pack {
  readonly text: string;
  /** The real paths of the pages that it holds, beginning with the subject's. */
  readonly files: readonly string[];
  readonly leftOut: readonly LeftOut[];
}

/** `limit` is in megabytes. Rejects with UsageError if the subject's own page is unreadable, or does not fit. */
export async function pack(
  { name: subject, page, store, output }: Subject,
  project: Project,
  limit = SIZE_LIMIT,
): Promise<Pack> {
  const [file, root] = [realPath(page), realpathSync(store)];
  if (!isInside(root, file))
    throw new UsageError(`${page}: is a link out of the store; replace the link by the page itself`);
  const read = readerFor(project);
  const text = await read(file);
  if (text === undefined)
    throw new UsageError(
      problemOfCampaign(dirname(page)) ?? `${page}: is not an HTML page; it may be damaged`,
    );
  const { pages, missing, outside } = await linkedPages(file, text, root, read);
  const numbers = new Map([file, ...pages.map((each) => each.file)].map((each, i) => [each, i]));
  const framed = (from: string, markup: string): Promise<Sendable> =>
    sendable(
      from,
      forFrame(markup, (address) => numbers.get(targetOf(from, address) ?? "")),
      output,
      read,
    );
  const leftOutWith = (unfitting: readonly LinkedPage[]): LeftOut[] =>
    [
      { why: `to keep the file under ${limit} MB`, pages: unfitting.map(({ name }) => name) },
      { why: "because the store has no such page", pages: missing },
      { why: "because the link leads out of the store", pages: outside },
    ].filter((each) => each.pages.length > 0);

  const { page: first, records: needed } = await framed(file, text);
  const records = new Map(needed);
  // The list of what is left out is at its longest when no page fits.
  const least =
    Buffer.byteLength(
      renderPack({ subject, first, others: [], records: [...records.values()], leftOut: leftOutWith(pages) }),
    ) + WORDS;
  let room = limit * MEGABYTE - least;
  if (room < 0)
    throw new UsageError(
      `${page}: this page alone needs ${megabytes(least)}, and the limit is ${limit} MB; raise it with --max-size`,
    );
  const packed = new Map<LinkedPage, Html>();
  // Once a page does not fit, compressing those that are longer would be a waste of time.
  let tooLong = Number.POSITIVE_INFINITY;
  for (const [i, each] of pages.entries()) {
    const markup = each.length < tooLong ? await read(each.file) : undefined;
    if (markup === undefined) continue;
    const own = await framed(each.file, markup);
    const block = packedPage(i + 1, own.page);
    const added = [...own.records].filter(([id]) => !records.has(id));
    const bytes = added.reduce((sum, [, record]) => sum + record.text.length, block.text.length);
    if (bytes > room) tooLong = each.length;
    else {
      room -= bytes;
      for (const [id, record] of added) records.set(id, record);
      packed.set(each, block);
    }
  }
  const leftOut = leftOutWith(pages.filter((each) => !packed.has(each)));
  return {
    text: renderPack({
      subject,
      first,
      others: [...packed.values()],
      records: [...records.values()],
      leftOut,
    }),
    files: [file, ...[...packed.keys()].map((each) => each.file)],
    leftOut,
  };
}

/** Each page is drawn at most once. The stored pages are read again instead, which takes less memory. */
function readerFor(project: Project): ReadPage {
  const drawn = new Map<string, string | undefined>();
  return async (file) => {
    const page = drawn.has(file) ? drawn.get(file) : await currentPage(file, project);
    if (!isCurrent(file)) drawn.set(file, page);
    return /^\s*<(?:!doctype html|html)/i.test(page ?? "") ? page : undefined;
  };
}

/** Rounded up, so that the figure is enough as a limit. */
export function megabytes(bytes: number): string {
  return `${Math.ceil((10 * bytes) / MEGABYTE) / 10} MB`;
}
