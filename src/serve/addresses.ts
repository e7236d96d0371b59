/** The addresses under which the pages of a store are served. */
import { join, relative, sep } from "node:path";
import type { LinkTo } from "../../reports/summary/text.ts";
import { PAGE } from "../campaign/output/files.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { locate } from "../reopen/pages.ts";
import { ORIGINAL } from "../store/stored-page.ts";

/** Builds a URL path. Each part is encoded, so an untrusted name cannot add segments. */
export function address(...parts: readonly string[]): string {
  return `/${parts.map(encodeURIComponent).join("/")}`;
}

/** Below /runs/, pages lie as they do in the store, so that the relative links of a stored page work. */
export function addressOf(store: string, file: string): string {
  const parts = relative(store, file).split(sep);
  if (parts[0] !== SUITES.folder || parts.at(-1) === ORIGINAL) return address("runs", ...parts);
  return address(...parts.map((part, i) => (part === PAGE && i === parts.length - 1 ? "" : part)));
}

export function campaignAddress(store: string, directory: string): string {
  return addressOf(store, join(directory, PAGE));
}

/** The links on the page of the campaign in `directory`. */
export function linksOf(store: string, directory: string): LinkTo {
  return (path) => {
    const file = locate(directory, path);
    return file && addressOf(store, file);
  };
}
