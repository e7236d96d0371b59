/** Finds the pages that a stored page links to. A stored page is data, so no link is followed out of its store. */
import { realpathSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { slashed } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { linksIn, titleOf, toneOfPage } from "../../reports/pages/pack.ts";
import { PAGE } from "../campaign/output/files.ts";
import { ORIGINAL } from "../store/stored-page.ts";

/** Gives the page that belongs at a real path, or undefined if there is none. */
export type ReadPage = (file: string) => Promise<string | undefined>;

export interface LinkedPage {
  /** The real path of its file. */
  readonly file: string;
  /** Its title and its path in the store. */
  readonly name: string;
  readonly length: number;
}

export interface LinkedPages {
  /** The most important page comes first. */
  readonly pages: readonly LinkedPage[];
  /** The paths in the store at which a link finds no page. */
  readonly missing: readonly string[];
  /** The addresses that lead out of the store. */
  readonly outside: readonly string[];
}

/** Failures come first. The pages of other campaigns, such as earlier nights, and those of other releases come last. */
const RANKS = { invalid: 0, unknown: 1, valid: 2, campaign: 3, original: 4 };

/**
 * `first` and `store` are real paths. The links of a report are followed too, since it may lead to a shrunk run or to
 * its original. The links of other campaigns are not followed, or each night would bring all earlier nights.
 */
export async function linkedPages(
  first: string,
  text: string,
  store: string,
  read: ReadPage,
): Promise<LinkedPages> {
  const [seen, missing, outside] = [new Set([first]), new Set<string>(), new Set<string>()];
  const pages: (LinkedPage & { readonly rank: number })[] = [];
  const pending = linksIn(text).map((address) => ({ from: first, address }));
  for (const { from, address } of pending) {
    const file = targetOf(from, address);
    if (file === undefined || !isInside(store, file)) {
      outside.add(address);
      continue;
    }
    if (seen.has(file)) continue;
    seen.add(file);
    const path = slashed(relative(store, file));
    // The other files of a store are not for sending, since their secrets are not masked.
    const page = file.endsWith(".html") ? await read(file) : undefined;
    if (page === undefined) {
      missing.add(path);
      continue;
    }
    const kind =
      basename(file) === PAGE ? "campaign" : basename(file) === ORIGINAL ? "original" : toneOfPage(page);
    pages.push({ file, name: `${titleOf(page)} (${path})`, length: page.length, rank: RANKS[kind] });
    if (RANKS[kind] < RANKS.campaign)
      pending.push(...linksIn(page).map((each) => ({ from: file, address: each })));
  }
  return { pages: pages.sort((a, b) => a.rank - b.rank), missing: [...missing], outside: [...outside] };
}

/** Both are real paths. */
export function isInside(store: string, file: string): boolean {
  return file.startsWith(join(store, sep));
}

/** The file that a link in `from` names, with symbolic links resolved. Undefined if it names no file. */
export function targetOf(from: string, address: string): string | undefined {
  const path = unlessThrown(() => fileURLToPath(new URL(address, pathToFileURL(from))));
  // On Windows, even resolving a path on another host would connect to that host.
  if (path === undefined || path.startsWith("\\\\") !== from.startsWith("\\\\")) return undefined;
  return realPath(path);
}

/** A page that is drawn from its data has no file, but its folder may still lie behind a link. */
export function realPath(path: string): string {
  return (
    unlessThrown(() => realpathSync(path)) ??
    unlessThrown(() => join(realpathSync(dirname(path)), basename(path)), path)
  );
}
