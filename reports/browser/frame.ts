/** The script of every page. It runs before the body is read, so that the browser never lays out what is folded. */
import { listenToCopy } from "./controls.ts";
import type { Element, Page } from "./dom.ts";
import { listenToLists, revealRow } from "./lists.ts";

declare const window: Page;
const { document } = window;

/** Opens the folds and the rows around the element that a fragment such as "#scope" names. */
function reveal(fragment: string): void {
  const [[decoded] = [""]] = new URLSearchParams(fragment.slice(1));
  const target = document.getElementById(fragment.slice(1)) ?? document.getElementById(decoded);
  if (!target?.closest("details,.listing,.finding")) return;
  if (target.matches(".finding")) target.querySelector("details")?.setAttribute("open", "");
  for (let each: Element | null = target; each !== null; each = each.parentElement) {
    if (each.matches("details")) each.setAttribute("open", "");
    if (each.matches(".listing>.scroll>table>tbody")) revealRow(each);
  }
  const summary = target.querySelector(":scope>summary");
  (summary ?? target).scrollIntoView({ block: "start" });
  window.requestAnimationFrame(() => summary?.focus({ preventScroll: true }));
}

function visible(selector: string): Element[] {
  return [...document.querySelectorAll(selector)].filter((each) => each.checkVisibility());
}

/** The key / goes to the filter, and j and k go to the next and the previous row. */
function destinationOf(key: string, focused: Element): Element | null | undefined {
  if (key === "/") return visible("input[type=search]")[0];
  if (key !== "j" && key !== "k") return undefined;
  const rows = visible(".listing tbody>tr:not(.more):has(a[href],button)");
  const next = rows.indexOf(focused.closest("tr") as Element) + (key === "j" ? 1 : -1);
  return rows[next]?.querySelector("a[href],button");
}

/** Some browsers scroll a box by keyboard only if the box can take the focus. */
function makeScrollersFocusable(): void {
  const observer = new window.ResizeObserver((entries) => {
    for (const { target } of entries)
      if (target.scrollWidth > target.clientWidth || target.scrollHeight > target.clientHeight)
        target.setAttribute("tabindex", "0");
  });
  for (const box of document.querySelectorAll(".scroll,pre")) observer.observe(box);
}

/** A phone shows these titles in place of the head of a wide table. */
function titleCells(): void {
  for (const table of document.querySelectorAll(".blocks>table"))
    for (const [i, head] of [...table.querySelectorAll(":scope>thead th")].entries())
      for (const cell of table.querySelectorAll(`:scope>tbody>tr>td:nth-child(${i + 1}):not([colspan])`))
        cell.setAttribute("data-title", head.textContent ?? "");
}

document.documentElement.classList.toggle("scripted", true);
listenToCopy(window);
listenToLists(window);
document.addEventListener("keydown", (event) => {
  const { key, target, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey || target.matches("input,select,textarea")) return;
  // The viewer of a run has keys of its own.
  const destination = document.getElementById("viewer") ? undefined : destinationOf(key, target);
  if (!destination) return;
  event.preventDefault();
  destination.focus();
});
// A second click on a link does not change the address.
document.addEventListener("click", ({ target }) =>
  reveal(target.closest("a[href^='#']")?.getAttribute("href") ?? ""),
);
window.addEventListener("hashchange", () => reveal(window.location.hash));
window.addEventListener("DOMContentLoaded", () => {
  reveal(window.location.hash);
  titleCells();
  makeScrollersFocusable();
});
