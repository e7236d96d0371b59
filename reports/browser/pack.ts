/**
 * The script of a file of packed pages (reports/pages/pack.ts). Each page is shown in a frame of its own, and the
 * address names the visible page, as `#page=3`, so that the browser's Back button and bookmarks work.
 */
import { elementOf, inflated, made } from "./controls.ts";
import type { Element, Page } from "./dom.ts";

interface Tab extends Page {
  readonly document: Page["document"] & { title: string };
  readonly location: Page["location"] & { replace(address: string): void };
}

interface Frame extends Element {
  readonly contentWindow: Tab;
  onload: () => void;
}

declare const window: Tab;

/** The address of every page in its frame. */
const FRAMED = "about:srcdoc";
const element = (id: string): Element => elementOf(window, id);
/** A page that was opened keeps its frame, and with it its scroll position and its selection. */
const frames = new Map<string, Promise<Frame>>();

function addressOf(page: string, fragment = ""): string {
  const address = new URLSearchParams({ page, ...(fragment !== "" && { at: fragment }) });
  return `${window.location.href.split("#")[0]}#${address}`;
}

function isPacked(page: string): boolean {
  return page === "0" || window.document.getElementById(`page-${page}`) !== null;
}

/** Turns the references to packed pages into links. The other references stay text. */
function connect({ document, navigator: { clipboard } }: Tab, own: string): void {
  for (const link of document.querySelectorAll("a[data-page]")) {
    const { page = "", at } = link.dataset;
    if (isPacked(page)) {
      link.setAttribute("href", addressOf(page, at));
      link.setAttribute("target", "_top");
      link.hidden = false;
    } else link.setAttribute("title", "This page was left out of the file");
  }
  // A report copies its own address as the link to a selection, and that of a frame leads nowhere.
  const write = clipboard?.writeText.bind(clipboard);
  if (clipboard !== undefined && write !== undefined)
    clipboard.writeText = (text) =>
      write(text.startsWith(FRAMED) ? addressOf(own, text.slice(FRAMED.length + 1)) : text);
}

async function load(page: string): Promise<Frame> {
  const frame = (page === "0" ? element("first-page") : made(window, "iframe")) as Frame;
  if (page !== "0") {
    frame.setAttribute("srcdoc", (await inflated<string>(window, `page-${page}`)) ?? "");
    frame.hidden = true;
    await new Promise<void>((loaded) => {
      frame.onload = loaded;
      element("pages").append(frame);
    });
  }
  frame.setAttribute("title", frame.contentWindow.document.title);
  connect(frame.contentWindow, page);
  return frame;
}

async function show(): Promise<void> {
  const { hash } = window.location;
  const address = new URLSearchParams(hash.slice(1));
  const [asked, fragment] = [address.get("page") ?? "0", address.get("at")];
  const page = isPacked(asked) ? asked : "0";
  if (!frames.has(page)) frames.set(page, load(page));
  const frame = (await frames.get(page)) as Frame;
  // The reader may have gone on while the page was loading.
  if (window.location.hash !== hash) return;
  for (const each of element("pages").querySelectorAll("iframe")) each.hidden = each !== frame;
  const { document, location } = frame.contentWindow;
  if (fragment !== null) location.replace(`${FRAMED}#${fragment}`);
  frame.focus();
  window.document.title = document.title;
  element("back").hidden = page === "0";
}

window.addEventListener("hashchange", show);
// The first page is part of the markup, and has loaded when the file has.
(window as Tab & Pick<Frame, "onload">).onload = show;
