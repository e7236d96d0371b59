/** The sequence diagram: time runs down, with a line for each node and a row for each message or event. */
import type { MessagesData, Row } from "../messages/rows.ts";
import { elementOf, inflated } from "./controls.ts";
import type { Element, Page } from "./dom.ts";
import { isWithin, type Span, type Stretch } from "./stretch.ts";
import { lasting } from "./timeline/model.ts";

/** Rows that are added at a time. */
const PAGE = 200;

export async function startMessages(page: Page, stretch: Stretch): Promise<void> {
  const data = await inflated<MessagesData>(page, "messages-data");
  if (data === undefined) return;
  const element = (id: string): Element => elementOf(page, id);
  const [list, level, node, search, more] = ["list", "level", "node", "search", "more"].map((id) =>
    element(`messages-${id}`),
  ) as [Element, Element, Element, Element, Element];
  const tabs = [...page.document.querySelectorAll("#messages [role=tab]")];
  let most = PAGE;

  function draw({ rows, sites, lanes: all, opening }: MessagesData): void {
    const span = stretch.chosen ?? opening;
    const text = search.value.trim().toLowerCase();
    const within = rows.filter((row) => isWithin(span, row.time, row.time + (row.took ?? 0)));
    const found = within.filter(
      (row) =>
        (node.value === "" || row.from === node.value || row.to === node.value) &&
        `${row.text} ${sites[row.site ?? -1] ?? ""}`.toLowerCase().includes(text),
    );
    // A search for a value finds the responses too.
    const exchanges = new Set(found.flatMap(({ exchange }) => exchange ?? []));
    const matches = new Set(found);
    const shown = within.filter(
      (row) =>
        row.kind === "event" ||
        ((matches.has(row) || exchanges.has(row.exchange ?? -1)) && row.rank >= Number(level.value)),
    );
    const drawn = shown.slice(0, most);
    const lanes = all.filter((lane) => drawn.some(({ from, to }) => from === lane || to === lane));
    const head = made(
      page,
      "row head",
      made(page, "when"),
      made(page, "lanes", ...lanes.map((lane) => made(page, "", lane))),
    );
    list.style.setProperty("--lanes", String(Math.max(1, lanes.length)));
    list.replaceChildren(head, ...drawn.map((row) => rowOf(page, row, lanes, sites[row.site ?? -1])));
    more.hidden = drawn.length === shown.length;
    more.textContent = `Show more: ${shown.length - drawn.length} follow`;
    const count = (some: readonly Row[]): number => some.filter(({ kind }) => kind !== "event").length;
    element("messages-count").textContent = `${count(shown)} of ${count(within)} ${spanText(span)}`;
    showTab(page, tabs, span);
  }

  const redraw = (): void => {
    most = PAGE;
    if (element("messages").open) draw(data);
  };
  stretch.onChange(() => {
    // Few messages outside the finding's window concern it.
    if (level.value === "2" && stretch.chosen?.from !== data.opening.from) level.value = "1";
    redraw();
  });
  for (const input of [level, node, search]) input.addEventListener("input", redraw);
  element("messages").addEventListener("toggle", redraw);
  more.addEventListener("click", () => {
    most += 5 * PAGE;
    draw(data);
  });
  list.addEventListener("pointermove", ({ target }) => {
    const exchange = target.closest(".row")?.dataset.exchange;
    for (const row of list.querySelectorAll("[data-exchange]"))
      row.classList.toggle("pointed", row.dataset.exchange === exchange);
  });
  redraw();
}

/** The moment whose stretch is shown is selected, and has its picture. */
function showTab(page: Page, tabs: readonly Element[], span: Span): void {
  const selected = tabs.find(({ dataset }) => {
    const [from = 0, until = 0] = (dataset.stretch ?? "").split(" ").map((nanos) => Number(nanos) / 1e3);
    return Math.floor(from) === span.from && Math.ceil(until) === span.until;
  });
  for (const tab of tabs) {
    tab.setAttribute("aria-selected", String(tab === selected));
    const panel = page.document.getElementById(tab.dataset.panel ?? "");
    if (panel !== null) panel.hidden = tab !== selected;
  }
}

function spanText({ from, until }: Span): string {
  if (from === 0 && until === Infinity) return "in the whole run";
  return `from ${(from / 1e6).toFixed(3)} s to ${until === Infinity ? "the end" : `${(until / 1e6).toFixed(3)} s`}`;
}

function rowOf(page: Page, row: Row, lanes: readonly string[], site: readonly string[] | undefined): Element {
  const [from, to] = [lanes.indexOf(row.from ?? ""), lanes.indexOf(row.to ?? row.from ?? "")];
  const arrow = made(page, from === to ? "dot" : `arrow ${from < to ? "right" : "left"}`);
  arrow.style.setProperty("--at", String(Math.min(from, to)));
  arrow.style.setProperty("--span", String(Math.abs(from - to)));
  const notes = (row.notes ?? []).map((note) => made(page, "note", note));
  const where = site && made(page, "site", made(page, "file", site[0] ?? ""), ` ${site[1]}`);
  const classes = [
    "row",
    row.kind,
    row.isLost && "lost",
    row.isError && "error",
    row.rank === 2 && "related",
  ];
  const element = made(
    page,
    classes.filter(Boolean).join(" "),
    made(page, "when", (row.time / 1e6).toFixed(4)),
    made(page, "lanes", ...(from < 0 ? [] : [arrow])),
    made(page, "said", made(page, "text", row.text), ...notes, ...(where ? [where] : [])),
  );
  const fate = row.took === undefined ? "never arrived" : `arrived ${lasting(row.took)} later`;
  const connection = row.connection === undefined ? "" : ` on connection ${row.connection}`;
  if (row.to !== undefined) element.setAttribute("title", `${row.from} to ${row.to}${connection}: ${fate}`);
  if (row.exchange !== undefined) element.dataset.exchange = String(row.exchange);
  return element;
}

/** Strings become text nodes, never markup. */
function made(page: Page, className: string, ...children: readonly (Element | string)[]): Element {
  const element = page.document.createElement("div");
  element.className = className;
  element.append(...children);
  return element;
}
