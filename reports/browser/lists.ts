/** Sorts, filters and opens the rows of the tables that html/list.ts has written. */
import type { Element, Page } from "./dom.ts";
import { orderOf } from "./order.ts";

const ROWS = ":scope>.scroll>table>tbody";
/** The rows of each list in the order of the page, to which a third click on a column returns. */
const unsorted = new WeakMap<Element, Element[]>();

export function listenToLists({ document }: Page): void {
  document.addEventListener("input", ({ target }) => {
    const list = target.closest(".filters")?.closest(".listing");
    if (list) filter(list);
  });
  document.addEventListener("click", ({ target }) => {
    const list = target.closest(".listing");
    if (list === null) return;
    const control = target.closest("a,button,input,summary,label");
    if (control?.matches("button[data-sort]")) sort(list, control.closest("th") as Element);
    else if (control?.matches("[data-state]")) choose(list, control);
    // A click that ends the selection of a text is not meant for the row.
    else if (control ? control.matches(".opener") : String(document.getSelection()) === "") {
      const row = target.closest("tr");
      if (row?.matches(":not(.more)")) toggle(row.parentElement as Element);
    }
  });
}

/** Opens a row to which a link leads, even if a filter has hidden it. */
export function revealRow(row: Element): void {
  const list = row.closest(".listing") as Element;
  if (row.hidden) {
    for (const input of list.querySelectorAll(":scope>.filters input")) input.value = "";
    choose(list, tool(list, "[data-state]"));
  }
  toggle(row, true);
}

function toggle(row: Element, isOpen = !row.matches(".opened")): void {
  const opener = row.querySelector(":scope>tr>td>.opener");
  opener?.setAttribute("aria-expanded", String(isOpen));
  row.classList.toggle("opened", isOpen && opener !== null);
}

function tool(list: Element, selector: string): Element | null {
  return list.querySelector(`:scope>.filters ${selector}`);
}

function choose(list: Element, tab: Element | null): void {
  tool(list, "[aria-pressed=true]")?.setAttribute("aria-pressed", "false");
  tab?.setAttribute("aria-pressed", "true");
  filter(list);
}

/** A row stays if it is under the chosen tab and has every word of the filter. */
function filter(list: Element): void {
  const state = tool(list, "[aria-pressed=true]")?.dataset.state;
  const words = tool(list, "input")?.value.toLowerCase().match(/\S+/g) ?? [];
  const rows = [...list.querySelectorAll(ROWS)];
  for (const row of rows) {
    const { states = "", keywords } = row.dataset;
    const cells = [...row.querySelectorAll(":scope>:first-child>:not(.drawn)")];
    const text = [keywords, ...cells.map((cell) => cell.textContent)].join(" ").toLowerCase();
    const isUnderTab = !state || states.split(" ").includes(state);
    row.hidden = !isUnderTab || words.some((word) => !text.includes(word));
  }
  const { length } = rows.filter((row) => !row.hidden);
  const status = length === 0 ? "Nothing matches" : `${length} of ${rows.length}`;
  tool(list, "[role=status]")?.replaceChildren(words.length === 0 ? "" : status);
}

function sort(list: Element, head: Element): void {
  const rows = unsorted.get(list) ?? [...list.querySelectorAll(ROWS)];
  unsorted.set(list, rows);
  const heads = [...(head.parentElement as Element).querySelectorAll(":scope>*")];
  const before = head.getAttribute("aria-sort");
  for (const each of heads) each.removeAttribute("aria-sort");
  let sorted = rows;
  if (before !== "descending") {
    head.setAttribute("aria-sort", before === null ? "ascending" : "descending");
    const values = rows.map((row) => {
      const cell = row.querySelector(`:scope>:first-child>:nth-child(${heads.indexOf(head) + 1})`);
      return cell?.dataset.value ?? cell?.textContent ?? "";
    });
    sorted = orderOf(values, before !== null).map((i) => rows[i] as Element);
  }
  head.closest("table")?.append(...sorted);
}
