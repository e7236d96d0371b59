/** Follows the links of pages as a reader does: from files, in a packed file, or from a server. */
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Frame, Page } from "playwright-core";

export interface Visited {
  readonly title: string;
  /** By the text of each link to another page, its address. */
  readonly links: ReadonlyMap<string, string>;
}

/** A link whose fragment has a "=" selects an event. A link that packing has left without an address has its number. */
const LINKS = `[...document.querySelectorAll("a[href]:not([download]),a[data-page]")].map((a) => {
  const [text, href] = [a.textContent, a.getAttribute("href")];
  if (href === null) return { text, isDead: true };
  if (!href.startsWith("#")) return { text, address: new URL(href, document.baseURI).href };
  return { text, isDead: !href.includes("=") && !document.getElementById(decodeURIComponent(href.slice(1))) };
})`;
/** What the server shows of a run's files has no script, so it is only fetched. */
const FILES = /\/(text|files)\/|\.zip$/;

/**
 * Returns the pages by their addresses, and a sentence for each dead link. A list has an address for each order and
 * filter, so only one address with the same path and fields is opened, and the others are fetched.
 */
export async function followLinks(
  page: Page,
): Promise<{ readonly pages: ReadonlyMap<string, Visited>; readonly dead: readonly string[] }> {
  const isPacked = (await page.locator("#first-page").count()) > 0;
  const start = page.url() + (isPacked ? "#page=0" : "");
  const [pending, opened] = [new Map([[start, "the start"]]), new Set<string>()];
  const [pages, dead] = [new Map<string, Visited>(), [] as string[]];
  for (const [address, source] of pending) {
    const url = new URL(address);
    const isThere = url.protocol === "file:" ? existsSync(fileURLToPath(url)) : (await fetched(address)).ok;
    if (!isThere) dead.push(`${source} leads to ${address}`);
    const form = url.pathname + url.hash + [...url.searchParams.keys()];
    if (!isThere || opened.has(form) || FILES.test(url.pathname)) continue;
    opened.add(form);
    const frame = await shown(page, address, isPacked);
    const [title, links] = [await frame.title(), new Map<string, string>()];
    pages.set(address, { title, links });
    type Link = { text: string; address?: string; isDead?: boolean };
    for (const { text, address: whole, isDead } of await frame.evaluate<Link[]>(LINKS)) {
      if (isDead) dead.push(`"${text}" in "${title}" leads nowhere`);
      const target = whole?.replace(isPacked ? /&at=.*/ : /#.*/, "");
      if (target === undefined) continue;
      links.set(text, target);
      if (!pending.has(target)) pending.set(target, `"${text}" in "${title}"`);
    }
  }
  return { pages, dead };
}

async function fetched(address: string): Promise<Response> {
  const response = await fetch(address);
  await response.body?.cancel();
  return response;
}

async function shown(page: Page, address: string, isPacked: boolean): Promise<Frame> {
  // Loading a packed file again leaves only the frames of its first page and of the wanted page.
  if (isPacked) await page.goto("about:blank");
  await page.goto(address);
  if (!isPacked) return page.mainFrame();
  const which = address.endsWith("#page=0") ? "#first-page" : "iframe:not(#first-page,[hidden])";
  const element = await page.waitForSelector(which);
  return (await element.contentFrame()) as Frame;
}
