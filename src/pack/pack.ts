/** Packs a stored page and the pages that it links to into one file of a limited size. */
import { realpathSync } from "node:fs";
import { UsageError } from "../../core/usage-error.ts";
import type { Html } from "../../reports/html/html.ts";
import { forFrame, type LeftOut, packedPage, renderPack } from "../../reports/pages/pack.ts";
import { readPage } from "../store/report-file.ts";
import { isInside, type LinkedPage, linkedPages, targetOf } from "./linked-pages.ts";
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

/** `limit` is in megabytes. Throws UsageError if the subject's own page is unreadable, or does not fit. */
export function pack({ name: subject, page, store }: Subject, limit = SIZE_LIMIT): Pack {
  const [file, root] = [realpathSync(page), realpathSync(store)];
  if (!isInside(root, file))
    throw new UsageError(`${page}: is a link out of the store; replace the link by the page itself`);
  const text = readPage(file);
  if (text === undefined) throw new UsageError(`${page}: is not an HTML page; it may be damaged`);
  const { pages, missing, outside } = linkedPages(file, text, root);
  const numbers = new Map([file, ...pages.map((each) => each.file)].map((each, i) => [each, i]));
  const framed = (from: string, markup: string): string =>
    forFrame(markup, (address) => numbers.get(targetOf(from, address) ?? ""));
  const leftOutWith = (unfitting: readonly LinkedPage[]): LeftOut[] =>
    [
      { why: `to keep the file under ${limit} MB`, pages: unfitting.map(({ name }) => name) },
      { why: "because the store has no such page", pages: missing },
      { why: "because the link leads out of the store", pages: outside },
    ].filter((each) => each.pages.length > 0);

  const first = framed(file, text);
  // The list of what is left out is at its longest when no page fits.
  const least =
    Buffer.byteLength(renderPack({ subject, first, others: [], leftOut: leftOutWith(pages) })) + WORDS;
  let room = limit * MEGABYTE - least;
  if (room < 0)
    throw new UsageError(
      `${page}: this page alone needs ${megabytes(least)}, and the limit is ${limit} MB; raise it with --max-size`,
    );
  const packed = new Map<LinkedPage, Html>();
  // Once a page does not fit, compressing those that are longer would be a waste of time.
  let tooLong = Number.POSITIVE_INFINITY;
  for (const [i, each] of pages.entries()) {
    const markup = each.length < tooLong ? readPage(each.file) : undefined;
    if (markup === undefined) continue;
    const block = packedPage(i + 1, framed(each.file, markup));
    if (block.text.length > room) tooLong = each.length;
    else {
      room -= block.text.length;
      packed.set(each, block);
    }
  }
  const leftOut = leftOutWith(pages.filter((each) => !packed.has(each)));
  return {
    text: renderPack({ subject, first, others: [...packed.values()], leftOut }),
    files: [file, ...[...packed.keys()].map((each) => each.file)],
    leftOut,
  };
}

/** Rounded up, so that the figure is enough as a limit. */
export function megabytes(bytes: number): string {
  return `${Math.ceil((10 * bytes) / MEGABYTE) / 10} MB`;
}
