/** The small controls of the page: copying, tabs, and the link to a related run. */
import type { Element, Page } from "./dom.ts";

export function elementOf({ document }: Page, id: string): Element {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the report has no element ${id}`);
  return found;
}

/** `name` is a tag, perhaps with a class: "span.when". Strings become text nodes, never markup. */
export function made({ document }: Page, name: string, ...children: readonly (Element | string)[]): Element {
  const [tag = "", className] = name.split(".");
  const element = document.createElement(tag);
  if (className !== undefined) element.className = className;
  element.append(...children);
  return element;
}

/** A function that draws soon; many calls of it give one frame. */
export function drawingSoon(page: Page, draw: () => void): () => void {
  let pending = false;
  return () => {
    if (pending) return;
    pending = true;
    page.requestAnimationFrame(() => {
      pending = false;
      draw();
    });
  };
}

/** What `embedded` in html.ts wrote; undefined if nothing. */
export async function inflated<Data>({ document }: Page, id: string): Promise<Data | undefined> {
  const text = document.getElementById(id)?.textContent;
  if (text == null) return undefined;
  const decoded = atob(text);
  const bytes = new Uint8Array(decoded.length);
  for (let i = 0; i < bytes.length; i++) bytes[i] = decoded.charCodeAt(i);
  const packed = new Blob([bytes]);
  return (await new Response(
    packed.stream().pipeThrough(new DecompressionStream("deflate-raw")),
  ).json()) as Data;
}

/** A report that has left its store has no neighbours. Its links to runs stay hidden, and its campaign is only named. */
export function showRelated({ document, location }: Page): void {
  const path = decodeURIComponent(location.pathname);
  const isAt = (folder: string): boolean => path.endsWith(`/${folder}/report.html`);
  for (const link of document.querySelectorAll("a[data-own]")) {
    const { store = "", own = "", run = "", campaign } = link.dataset;
    // A night keeps copies of its reports in its folder "runs", which is also where `serve` shows the store.
    const isInStore = isAt(`${store}/${own}`) || path === `/runs/${own}/report.html`;
    const isCopy = !isInStore && isAt(`runs/${own}`);
    const up = isAt(own) ? "../../" : isAt(`${store}/latest`) ? "../" : undefined;
    if (up === undefined) continue;
    const target = campaign === undefined ? `${run}/report.html` : `${isCopy ? ".." : campaign}/index.html`;
    link.setAttribute("href", up + target.split("/").map(encodeURIComponent).join("/"));
    link.hidden = false;
  }
}

export function listenToCopy(page: Page): void {
  const { document } = page;
  document.addEventListener("click", (event) => {
    const button = event.target.closest("[data-copy]");
    const text = button?.parentElement?.querySelector("code");
    if (!button || !text) return;
    // Shown in any case: a page from a disk may not be allowed to write to the clipboard.
    const range = document.createRange();
    range.selectNodeContents(text);
    const selection = document.getSelection();
    selection?.removeAllRanges();
    selection?.addRange(range);
    copy(page, text.textContent ?? "", button, "Press Ctrl+C");
  });
}

/** The button then says that the text is copied, or what to do `otherwise`. */
export function copy({ navigator }: Page, text: string, button: Element, otherwise: string): void {
  const say = (words: string): void => {
    // A screen reader would go on reading the old label.
    button.removeAttribute("aria-label");
    button.textContent = words;
  };
  (navigator.clipboard?.writeText(text) ?? Promise.reject()).then(
    () => say("Copied"),
    () => say(otherwise),
  );
}

/** Opens the tab that has the element with this id, if there is one. */
export function openPanel({ document }: Page, id: string): Element | undefined {
  const shown = document.getElementById(id)?.closest("[role=tabpanel]");
  const own = document.getElementById(shown?.getAttribute("aria-labelledby") ?? "");
  for (const tab of own?.closest("[role=tablist]")?.querySelectorAll("[role=tab]") ?? []) {
    tab.setAttribute("aria-selected", String(tab === own));
    const panel = document.getElementById(tab.getAttribute("aria-controls") ?? "");
    if (panel !== null) panel.hidden = tab !== own;
  }
  return own ?? undefined;
}

/** A panel opens by its tab, by the arrow keys on the tabs, and when the address names it. */
export function listenToTabs(page: Page): void {
  const open = (tab: Element | null | undefined) => openPanel(page, tab?.getAttribute("aria-controls") ?? "");
  const openNamed = (): void => {
    const id = page.location.hash.slice(1);
    const tab = openPanel(page, id);
    if (tab?.getAttribute("aria-controls") === id) tab.scrollIntoView({ block: "center" });
    else if (tab !== undefined) elementOf(page, id).scrollIntoView({ block: "start" });
  };
  page.document.addEventListener("click", ({ target }) => open(target.closest("[role=tab]")));
  page.document.addEventListener("keydown", ({ key, target }) => {
    const tabs = [...(target.closest("[role=tablist]")?.querySelectorAll("[role=tab]") ?? [])];
    if (key === "ArrowLeft" || key === "ArrowRight") {
      const next = tabs.at((tabs.indexOf(target) + (key === "ArrowLeft" ? -1 : 1)) % tabs.length);
      next?.focus({ preventScroll: true });
      next?.click();
    }
  });
  openNamed();
  page.addEventListener("hashchange", openNamed);
}
