/**
 * A page in a store is only a view of the data beside it, so the page of another release is drawn again. That release
 * may have shown something whose data is gone, so its page stays available as `original.html`.
 */
import { lstatSync } from "node:fs";
import { dirname, join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { GENERATOR } from "../../reports/html/document.ts";
import { readPart, writeWhole } from "./run-files.ts";

export const ORIGINAL = "original.html";
/** The text of each link to that file. */
export const ORIGINAL_TITLE = "Original page";

/** Whether this release wrote the page. */
export function isCurrent(page: string): boolean {
  return readPart(page, 0, 1_000)?.includes(GENERATOR.text) === true;
}

/** The file that has this page as another release wrote it, if there is one. */
export function originalOf(page: string): string | undefined {
  return [join(dirname(page), ORIGINAL), page].find((file) => isRegular(file) && !isCurrent(file));
}

/** Call this before the page is overwritten. */
export function keepOriginal(page: string): void {
  if (originalOf(page) === page) writeWhole(join(dirname(page), ORIGINAL), textOfPage(page) ?? "");
}

/** Undefined unless it is a regular file. */
export function textOfPage(page: string): string | undefined {
  return readPart(page, 0, Infinity)?.toString();
}

export function isRegular(file: string): boolean {
  return unlessThrown(() => lstatSync(file).isFile()) === true;
}

/** The folder at these untrusted names below `root`. Undefined if it is missing, or if a name or a link leads elsewhere. */
export function folderBelow(root: string, ...[name, ...rest]: readonly string[]): string | undefined {
  if (name === undefined) return root;
  const folder = join(root, name);
  const isPlain = !/^\.{0,2}$|[/\\]/.test(name) && unlessThrown(() => lstatSync(folder).isDirectory());
  return isPlain ? folderBelow(folder, ...rest) : undefined;
}
