/**
 * The little of a browser that the report's script uses. The DOM library of TypeScript stays out of this project: it
 * would make `History`, `Event`, `Node`, `process` and a thousand other names global in every file. The browser
 * suite checks these declarations in a real browser.
 */

export interface Page {
  readonly document: Document;
  readonly location: { readonly hash: string; readonly pathname: string; readonly href: string };
  readonly history: Record<"pushState" | "replaceState", (state: null, title: "", address: string) => void>;
  readonly devicePixelRatio: number;
  readonly navigator: { readonly clipboard?: { writeText(text: string): Promise<void> } };
  readonly ResizeObserver: new (
    listener: (entries: { target: Element }[]) => void,
  ) => { observe(element: Element): void };
  requestAnimationFrame(callback: () => void): number;
  getComputedStyle(element: Element): { getPropertyValue(name: string): string };
  matchMedia(query: string): { addEventListener(type: "change", listener: () => void): void };
  addEventListener(type: "resize" | "hashchange" | "DOMContentLoaded", listener: () => void): void;
}

interface Document {
  readonly documentElement: Element;
  getElementById(id: string): Element | null;
  querySelectorAll(selector: string): Iterable<Element>;
  createElement(name: string): Element;
  addEventListener(type: "click" | "input", listener: (event: Input) => void): void;
  addEventListener(type: "keydown", listener: (event: KeyInput) => void): void;
  createRange(): { selectNodeContents(element: Element): void };
  getSelection(): { removeAllRanges(): void; addRange(range: unknown): void } | null;
}

export interface Element {
  textContent: string | null;
  className: string;
  hidden: boolean;
  /** Only inputs and selects have this. */
  value: string;
  checked: boolean;
  id: string;
  scrollTop: number;
  readonly clientWidth: number;
  readonly clientHeight: number;
  readonly style: {
    cursor: string;
    height: string;
    transform: string;
    left: string;
    top: string;
  };
  readonly classList: { toggle(name: string, isOn: boolean): void };
  readonly dataset: { [name: string]: string | undefined };
  append(...children: (Element | string)[]): void;
  prepend(child: Element | string): void;
  replaceChildren(...children: (Element | string)[]): void;
  readonly parentElement: Element | null;
  readonly scrollWidth: number;
  readonly scrollHeight: number;
  matches(selector: string): boolean;
  checkVisibility(): boolean;
  removeAttribute(name: string): void;
  querySelector(selector: string): Element | null;
  closest(selector: string): Element | null;
  querySelectorAll(selector: string): Iterable<Element>;
  getAttribute(name: string): string | null;
  click(): void;
  setAttribute(name: string, value: string): void;
  focus(options?: { readonly preventScroll: boolean }): void;
  scrollIntoView(options: { readonly block: "center" | "nearest" | "start" }): void;
  getBoundingClientRect(): { readonly left: number; readonly top: number };
  setPointerCapture(id: number): void;
  addEventListener(
    type: "pointerdown" | "pointermove" | "pointerup" | "pointercancel" | "pointerleave" | "dblclick",
    listener: (event: PointerInput) => void,
  ): void;
  addEventListener(
    type: "wheel",
    listener: (event: WheelInput) => void,
    options: { readonly passive: boolean },
  ): void;
  addEventListener(type: "input" | "change" | "scroll", listener: (event: Input) => void): void;
}

export interface Canvas extends Element {
  width: number;
  height: number;
  getContext(kind: "2d"): Pen | null;
}

export interface Pen {
  fillStyle: string;
  strokeStyle: string;
  lineWidth: number;
  globalAlpha: number;
  font: string;
  textBaseline: "middle";
  textAlign: "left";
  setTransform(a: number, b: number, c: number, d: number, e: number, f: number): void;
  clearRect(x: number, y: number, width: number, height: number): void;
  fillRect(x: number, y: number, width: number, height: number): void;
  strokeRect(x: number, y: number, width: number, height: number): void;
  fillText(text: string, x: number, y: number): void;
  measureText(text: string): { readonly width: number };
  beginPath(): void;
  rect(x: number, y: number, width: number, height: number): void;
  lineTo(x: number, y: number): void;
  arc(x: number, y: number, radius: number, from: number, until: number): void;
  setLineDash(lengths: readonly number[]): void;
  stroke(): void;
  fill(): void;
  clip(): void;
  save(): void;
  restore(): void;
}

interface Input {
  readonly target: Element;
  preventDefault(): void;
}
interface KeyInput extends Input {
  readonly key: string;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
  readonly altKey: boolean;
  readonly repeat: boolean;
}
export interface PointerInput extends Input {
  readonly clientX: number;
  readonly clientY: number;
  readonly pointerId: number;
  readonly pointerType: string;
  readonly buttons: number;
  readonly shiftKey: boolean;
}
interface WheelInput extends PointerInput {
  readonly deltaX: number;
  readonly deltaY: number;
  readonly ctrlKey: boolean;
  readonly metaKey: boolean;
}
