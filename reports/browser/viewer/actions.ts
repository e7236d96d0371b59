/** What the reader's clicks and keys do, wherever on the page they are. */
import { copy, openPanel } from "../controls.ts";
import type { Element } from "../dom.ts";
import { selectionAt } from "./address.ts";
import { listenToLanes, listenToOverview } from "./gestures.ts";
import type { Strip } from "./layout.ts";
import { seconds, selectionOf, wordsOf } from "./model.ts";
import type { Viewer } from "./viewer.ts";

export function listenToActions(viewer: Viewer): void {
  const { page, view, element, refresh } = viewer;
  listenToPointer(viewer);
  listenToKeys(viewer);
  page.document.addEventListener("click", (event) => {
    if (isActedOn(viewer, event.target)) event.preventDefault();
  });
  for (const id of ["level", "node"]) element(id).addEventListener("input", viewer.filter);
  element("search").addEventListener("input", () => {
    openPanel(page, "events");
    viewer.filter();
  });
  element("search").addEventListener("change", () => viewer.remember());
  element("drawn").addEventListener("input", ({ target }) => {
    viewer.arrange();
    if (!view.layout.isDetailed) viewer.select(undefined);
    if (target.id === "folding" || target.id === "detailed") view.show(view.from, view.from + view.span);
  });
  // Tabs and settings change what is drawn.
  for (const type of ["input", "click"] as const) page.document.addEventListener(type, refresh);
  for (const type of ["resize", "hashchange"] as const) page.addEventListener(type, refresh);
  for (const query of ["(prefers-color-scheme: dark)", "print"])
    page.matchMedia(query).addEventListener("change", refresh);
}

/** Does what `target` stands for; false if that is nothing of the viewer's. */
function isActedOn(viewer: Viewer, target: Element): boolean {
  const { page, model, view, element } = viewer;
  const control = target.closest("[data-select],[data-action],[data-stretch],#list [data-id]");
  if (control === null) return false;
  const { select, action, stretch, id } = control.dataset;
  const shown = model.data.stretches[Number(stretch)];
  const actions: { readonly [action: string]: () => void } = {
    in: () => view.zoom(0.5, centreOf(viewer)),
    out: () => view.zoom(2, centreOf(viewer)),
    all: () => view.show(0, view.end),
    violation: viewer.toViolation,
    clear: () => viewer.select(undefined),
    link() {
      viewer.remember();
      copy(page, page.location.href, control, "See the address bar");
    },
  };
  if (action !== undefined) actions[action]?.();
  else if (shown !== undefined) view.show(shown.from, shown.until);
  else if (id !== undefined) viewer.select(selectionOf(model, Number(id)));
  else {
    const isInPanel = control.closest(".panel") !== null;
    const isAbove = control.closest("#viewer") === null;
    viewer.select(selectionAt(model, new URLSearchParams(select)), true);
    if (isAbove) element("viewer").scrollIntoView({ block: "start" });
    else if (isInPanel) element("selection").scrollIntoView({ block: "nearest" });
    if (!isInPanel) element("lanes").focus({ preventScroll: true });
  }
  viewer.remember(select !== undefined);
  return true;
}

/** The selected moment stays in its place, if it is in view. */
function centreOf({ view }: Viewer): number | undefined {
  const time = view.selection?.time ?? Number.NaN;
  return time >= view.from && time <= view.from + view.span ? time : undefined;
}

function listenToPointer(viewer: Viewer): void {
  const { page, model, view, element } = viewer;
  const [tooltip, canvas] = [element("tooltip"), element("lanes-canvas")];
  const isAt =
    (y: number) =>
    ({ top, height }: Strip): boolean =>
      y >= top && y < top + height;
  listenToOverview(element("overview"), view);
  listenToLanes(canvas, view, {
    spots: () => viewer.targets.spots,
    dragged(isOver) {
      tooltip.hidden = true;
      viewer.refresh();
      if (isOver) viewer.remember();
    },
    hovered(id, { clientX, clientY }, x, y) {
      const words = id < 0 ? undefined : wordsOf(model, id);
      const plot = x < view.labels ? undefined : viewer.targets.readouts.find(isAt(y));
      tooltip.textContent = words
        ? `${seconds(model.from[id] as number)} ${words.where}: ${words.said}`
        : (plot?.textAt(view.timeAt(x)) ?? "");
      tooltip.hidden = tooltip.textContent === "";
      canvas.style.cursor = id < 0 ? "crosshair" : "pointer";
      const right = page.document.documentElement.clientWidth;
      tooltip.style.left = `${Math.max(4, Math.min(clientX + 14, right - 430))}px`;
      tooltip.style.top = `${clientY + 16}px`;
    },
    clicked(id, x, y) {
      if (id < 0 && !view.layout.isDetailed) return viewer.select(undefined);
      const node = model.data.hosts[view.layout.hosts.findIndex(isAt(y))];
      const time = Math.min(model.data.until, Math.round(view.timeAt(x)));
      viewer.select(id < 0 ? { id, time, node } : selectionOf(model, id));
      viewer.remember();
    },
  });
}

function listenToKeys(viewer: Viewer): void {
  const { page, model, view, element } = viewer;
  const pan = (share: number) => () => view.pan(share);
  /** Selects an event of the list: so many places from the selected one, or from the list's end. */
  const step = (by: number) => (): void => {
    const ids = viewer.listed();
    const at = ids.indexOf(view.selection?.id ?? -1);
    const place = (at < 0 && by < 0 ? ids.length : at) + by;
    // A single step leads on beyond the window.
    const isBeyond = Math.abs(by) === 1 && at >= 0 && ids[place] === undefined;
    const all = isBeyond ? [...model.byTime].filter((id) => view.passed[id] || id === ids[at]) : ids;
    const id =
      all[Math.max(0, Math.min(all.length - 1, isBeyond ? all.indexOf(ids[at] as number) + by : place))];
    if (id !== undefined) viewer.select(selectionOf(model, id));
  };
  const keys = new Map(
    Object.entries({
      ArrowLeft: pan(-0.15),
      ArrowRight: pan(0.15),
      "+": () => view.zoom(0.5, centreOf(viewer)),
      "=": () => view.zoom(0.5, centreOf(viewer)),
      "-": () => view.zoom(2, centreOf(viewer)),
      0: () => view.show(0, view.end),
      ArrowDown: step(1),
      ArrowUp: step(-1),
      n: step(1),
      p: step(-1),
      PageDown: step(10),
      PageUp: step(-10),
      End: step(Infinity),
      Home: step(-Infinity),
      v: viewer.toViolation,
      Escape: () => viewer.select(undefined),
    }),
  );
  const actionOf = (key: string, target: Element): (() => void) | undefined => {
    if (target.id === "search")
      return key === "Enter" || key === "ArrowDown" ? step(1) : key === "ArrowUp" ? step(-1) : undefined;
    if (target.closest("input,select") !== null) return undefined;
    if (key === "/") return () => element("search").focus({ preventScroll: false });
    if (key === "Enter" && target.dataset.select !== undefined) return () => isActedOn(viewer, target);
    return target.id === "lanes" || target.id === "list" ? keys.get(key) : undefined;
  };
  page.document.addEventListener("keydown", (event) => {
    const act =
      event.ctrlKey || event.metaKey || event.altKey ? undefined : actionOf(event.key, event.target);
    if (act === undefined) return;
    event.preventDefault();
    act();
    // Browsers limit how often the address may change.
    if (!event.repeat) viewer.remember();
  });
}
