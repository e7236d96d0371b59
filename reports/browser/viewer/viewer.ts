/** The viewer's state, and how its parts follow it: the lanes, the list, the details and the page's address. */

import { counted } from "../../html/format.ts";
import type { ViewerData } from "../../viewer/data.ts";
import { drawingSoon, elementOf, inflated, openPanel } from "../controls.ts";
import type { Element, Page } from "../dom.ts";
import { listenToActions } from "./actions.ts";
import { addressOf, selectionAt } from "./address.ts";
import { painter } from "./canvas.ts";
import { detailsOf } from "./details.ts";
import { folded } from "./folds.ts";
import { layoutOf } from "./layout.ts";
import { listIn } from "./list.ts";
import {
  isSpan,
  type Model,
  modelOf,
  operationAt,
  rowOf,
  type Selection,
  seconds,
  selectionOf,
  tiedTo,
} from "./model.ts";
import { followOrder } from "./orders.ts";
import { describeMatches, passing } from "./search.ts";
import { isInView, type Targets } from "./sheet.ts";
import { type Step, type View, viewOf } from "./view.ts";

export interface Viewer {
  readonly page: Page;
  readonly model: Model;
  readonly view: View;
  /** The targets of the last frame. */
  targets: Targets;
  element(id: string): Element;
  /** Draws soon; many calls give one frame. */
  refresh(): void;
  /** Applies the settings of what is drawn. If it `needsDetails`, it only turns the operations and messages on. */
  arrange(needsDetails?: boolean): void;
  /** Applies the search and the filters. */
  filter(): void;
  /** The events that pass, by time. Without a search, only those in the window. */
  listed(): number[];
  /** Moves the window only if the selection is outside it, or too small to see though `isFitted`. */
  select(selection: Selection | undefined, isFitted?: boolean): void;
  toViolation(): void;
  /** Writes the state into the page's address; as a new entry of its history if `isNew`. */
  remember(isNew?: boolean): void;
}

/** On each side of the opening view, as a share of it. */
const MARGIN = 0.04;

export async function startViewer(page: Page): Promise<void> {
  const data = await inflated<ViewerData>(page, "viewer-data");
  if (data === undefined) return;
  const viewer = viewerOf(page, modelOf(data));
  viewer.view.steps = stepsOf(page, viewer.model);
  for (const each of page.document.querySelectorAll("[data-select]")) each.setAttribute("tabindex", "0");
  listenToActions(viewer);
  viewer.arrange();
  viewer.filter();
  viewer.toViolation();
  if (follow(viewer)) viewer.element("viewer").scrollIntoView({ block: "start" });
  page.addEventListener("hashchange", () =>
    page.location.hash === "" ? viewer.toViolation() : follow(viewer),
  );
}

function viewerOf(page: Page, model: Model): Viewer {
  const element = (id: string): Element => elementOf(page, id);
  const draw = (): void => {
    const { order } = view;
    followOrder(page, model, view);
    if (view.order && view.order !== order) viewer.arrange(true);
    viewer.targets = paint();
    const ids = viewer.listed();
    list.show(ids);
    const { until } = model.data;
    element("matches").textContent = isSearching()
      ? describeMatches(model, ids.length)
      : `${counted(ids.length, "event")} from ${seconds(view.from)} to ${seconds(Math.min(until, view.from + view.span))}`;
  };
  const refresh = drawingSoon(page, draw);
  const view = viewOf(model, refresh);
  const paint = painter(page, model, view);
  const list = listIn(page, model, view, element("list"));
  const isSearching = (): boolean => element("search").value.trim() !== "";
  const viewer: Viewer = {
    page,
    model,
    view,
    targets: { spots: [], readouts: [] },
    element,
    refresh,
    arrange(needsDetails = false) {
      const detailed = element("detailed");
      if (needsDetails && detailed.checked) return;
      detailed.checked ||= needsDetails;
      view.layout = layoutOf(
        model,
        detailed.checked ? (element("lanes-by").value as "client" | "node") : undefined,
      );
      // Without the operations, a fold would make an outage look short.
      view.isFolding = detailed.checked && element("folding").checked;
      view.kind = Number(element("kind").value);
      view.hasQuantiles = element("quantiles").checked;
    },
    filter() {
      const [search, level, node] = ["search", "level", "node"].map((id) => element(id).value) as [
        string,
        string,
        string,
      ];
      view.passed = passing(model, { search, level: Number(level), node });
      refresh();
    },
    listed() {
      const [isWhole, sheet, ids] = [isSearching(), { view, model }, [] as number[]];
      for (const id of model.byTime)
        if (isWhole ? view.passed[id] : (view.passed[id] || id === view.selection?.id) && isInView(sheet, id))
          ids.push(id);
      return ids;
    },
    select(selection, isFitted = false) {
      const row = selection && rowOf(model, selection.id);
      if (selection && !(row && isSpan(row))) viewer.arrange(true);
      view.selection = selection;
      view.tied = new Set(tiedTo(model, selection?.id ?? -1));
      if (selection !== undefined) reveal(model, view, selection, isFitted);
      element("tested").hidden = selection !== undefined;
      element("selection").hidden = selection === undefined;
      element("selection").replaceChildren(...(selection ? detailsOf(page, model, view, selection) : []));
      element("selection").scrollTop = 0;
      refresh();
    },
    toViolation() {
      const { opening, culprit } = model.data;
      const id = operationAt(model, culprit);
      const candidates = [
        ...view.steps.filter((step) => step.isFault && rowOf(model, step.id)?.kind === "request"),
        ...(id < 0 ? [] : [selectionOf(model, id)]),
        ...view.steps.filter(({ isFault }) => isFault),
        ...view.steps.toReversed(),
      ];
      viewer.select(
        candidates.find(({ time }) => time >= opening.from && time <= opening.until) ?? candidates[0],
      );
      showOpening(model, view);
    },
    remember(isNew = false) {
      const [tab] = element("viewer").querySelectorAll("[role=tab][aria-selected=true]");
      const address = new URLSearchParams({
        ...(view.selection && addressOf(model, view.selection)),
        ...(isSearching() && { search: element("search").value }),
        ...(view.layout.isDetailed && { show: "operations" }),
        tab: tab?.getAttribute("aria-controls") ?? "",
        ...(view.order && { order: element("order").value }),
        from: String(Math.round(view.from) / 1e6),
        to: String(Math.round(view.from + view.span) / 1e6),
      });
      writeAddress(page, address, isNew);
    },
  };
  return viewer;
}

function writeAddress({ history }: Page, address: URLSearchParams, isNew: boolean): void {
  try {
    history[isNew ? "pushState" : "replaceState"](null, "", `#${address}`);
  } catch {
    // A page in a packed file or in a sandbox may not change its address.
  }
}

/** Once idle time is folded, what surrounds the steps would take more room than they do, so it is left out. */
function showOpening(model: Model, view: View): void {
  const { from, until } = model.data.opening;
  // The idle time around the load would look like an outage.
  view.show(from, until, model.data.isDetailed ? MARGIN : 0);
  const ids = [...model.witness, ...view.steps.map(({ id }) => id)];
  const times = [
    ...ids.flatMap((id) => [model.from[id], model.until[id]]),
    ...view.steps.map(({ time }) => time),
  ]
    .filter((time): time is number => time !== undefined && time >= from && time <= until)
    .sort((a, b) => a - b);
  const [first = 0, last = 0] = [times[0], times.at(-1)];
  if (view.folds.some((fold) => fold.from > first && fold.until < last)) view.show(first, last, MARGIN);
}

/** Shows what the page's address names. False if that is nothing of the lanes. */
function follow(viewer: Viewer): boolean {
  const { page, model, view } = viewer;
  if (!page.location.hash.includes("=")) return false;
  const address = new URLSearchParams(page.location.hash.slice(1));
  if (address.has("show")) viewer.arrange(true);
  viewer.element("search").value = address.get("search") ?? "";
  viewer.filter();
  viewer.select(selectionAt(model, address), true);
  const [from, until] = [Number(address.get("from")) * 1e6, Number(address.get("to")) * 1e6];
  openPanel(page, address.get("tab") ?? "events");
  const order = Number(address.get("order"));
  if (model.data.orders[order] !== undefined) viewer.element("order").value = String(order);
  followOrder(page, model, view);
  if (from < until) view.show(from, until);
  return true;
}

function stepsOf({ document }: Page, model: Model): Step[] {
  return [...document.querySelectorAll("[data-step][data-select]")].flatMap((element) => {
    const { select = "", step: number = "" } = element.dataset;
    const selection = selectionAt(model, new URLSearchParams(select));
    // The cells of a call's row are among its details anyway.
    const [cell = element] = element.querySelectorAll("td:last-child");
    const text = cell.className === "outcome" ? "" : (cell.textContent ?? "");
    return selection === undefined
      ? []
      : { ...selection, number, text, isFault: element.className === "fault" };
  });
}

/** An event that takes less of the window than this is too small to see. */
const SMALL = 0.02;

function reveal(model: Model, view: View, { id, time }: Selection, isFitted: boolean): void {
  const exchange = rowOf(model, id)?.exchange;
  const ids =
    exchange === undefined
      ? [id]
      : [...view.tied].filter((each) => rowOf(model, each)?.exchange === exchange);
  const from = id < 0 ? time : (model.from[ids[0] as number] as number);
  const until = id < 0 ? time : (model.until[ids.at(-1) as number] as number);
  const isSeen = (moment: number): boolean => moment >= view.from && moment <= view.from + view.span;
  const took = until - from;
  const lengthOf = (start: number, end: number): number =>
    folded(view.folds, end) - folded(view.folds, start);
  const isSmall = lengthOf(from, until) < SMALL * lengthOf(view.from, view.from + view.span);
  if (isFitted && took > 0 && (isSmall || !isSeen(time))) {
    const margin = isSmall ? 6 * took : took / 4;
    view.show(from - margin, until + margin);
  } else if (isFitted ? !isSeen(time) : until < view.from || from > view.from + view.span)
    view.show(time - view.span / 2, time + view.span / 2);
}
