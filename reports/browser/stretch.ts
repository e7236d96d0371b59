/** The stretch of time that the reader has chosen, which filters the timeline, the messages and the logs together. */
import { elementOf } from "./controls.ts";
import type { Element, Page } from "./dom.ts";

/** Microseconds, both included. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

export interface Stretch {
  /** Undefined until one is chosen. */
  chosen: Span | undefined;
  choose(span: Span): void;
  /** Chooses the whole run. */
  clear(): void;
  onChange(listener: () => void): void;
}

const WHOLE: Span = { from: 0, until: Infinity };
/** Pixels that tell a drag from a click. */
const DRAG = 3;

export function isWithin({ from, until }: Span, begins: number, ends = begins): boolean {
  return begins <= until && ends >= from;
}

export function startStretch(page: Page): Stretch {
  const listeners: (() => void)[] = [];
  const stretch: Stretch = {
    chosen: undefined,
    choose(span) {
      stretch.chosen = span;
      for (const listener of listeners) listener();
    },
    clear: () => stretch.choose(WHOLE),
    onChange: (listener) => void listeners.push(listener),
  };
  if (page.document.getElementById("stretch") !== null) listenToBar(page, stretch);
  page.document.addEventListener("click", (event) => {
    const button = event.target.closest("[data-stretch]");
    if (button === null) return;
    const [from = 0, until = 0] = (button.dataset.stretch ?? "")
      .split(" ")
      .map((nanos) => Number(nanos) / 1e3);
    stretch.choose({ from: Math.floor(from), until: Math.ceil(until) });
    const messages = page.document.getElementById("messages");
    if (messages === null || button.closest("#messages") !== null) return;
    messages.open = true;
    messages.scrollIntoView({ block: "start" });
  });
  return stretch;
}

function listenToBar(page: Page, stretch: Stretch): void {
  const [strip, frame, from, until] = ["strip", "frame", "from", "until"].map((id) =>
    elementOf(page, `stretch-${id}`),
  ) as [Element, Element, Element, Element];
  const end = Number(strip.dataset.end) / 1e3;
  const mark = (span: Span): void => {
    frame.hidden = span === WHOLE;
    frame.style.left = `${(100 * span.from) / end}%`;
    frame.style.width = `${(100 * (Math.min(end, span.until) - span.from)) / end}%`;
  };
  stretch.onChange(() => {
    const span = stretch.chosen ?? WHOLE;
    mark(span);
    from.value = span === WHOLE ? "" : String(span.from / 1e6);
    until.value = span.until === Infinity ? "" : String(span.until / 1e6);
  });
  const between = (a: number, b: number): Span => ({ from: Math.min(a, b), until: Math.max(a, b) });
  const typed = (text: string, otherwise: number): number =>
    text === "" ? otherwise : Math.max(0, Math.round(Number(text) * 1e6));
  for (const input of [from, until])
    input.addEventListener("change", () => {
      const [first, last] = [typed(from.value, 0), typed(until.value, Infinity)];
      // The other field is likely to be changed next.
      if (first <= last) stretch.choose({ from: first, until: last });
      else stretch.choose(input === from ? { ...WHOLE, from: first } : { ...WHOLE, until: last });
    });
  elementOf(page, "stretch-all").addEventListener("click", stretch.clear);

  let start: number | undefined;
  const timeAt = (x: number): number => {
    const { left, width } = strip.getBoundingClientRect();
    return Math.round((Math.max(0, Math.min(1, (x - left) / width)) * end) / 1e3) * 1e3;
  };
  strip.addEventListener("pointerdown", (event) => {
    start = event.clientX;
    strip.setPointerCapture(event.pointerId);
  });
  strip.addEventListener("pointermove", ({ clientX }) => {
    if (start !== undefined) mark(between(timeAt(start), timeAt(clientX)));
  });
  strip.addEventListener("pointerup", ({ clientX }) => {
    if (start === undefined) return;
    const margin = Math.abs(clientX - start) < DRAG ? 2 * DRAG : 0;
    stretch.choose(between(timeAt(start - margin), timeAt(clientX + margin)));
    start = undefined;
  });
}
