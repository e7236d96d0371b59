/** A real browser for tests of pages, and the labels that it has drawn. */
import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { type Browser, chromium, type Page } from "playwright-core";

const CHROMIUM = "/usr/bin/chromium";

export function launchBrowser(): Promise<Browser> {
  if (!existsSync(CHROMIUM))
    throw new Error(`${CHROMIUM} is missing: install it, for example with "apt-get install chromium"`);
  return chromium.launch({
    executablePath: CHROMIUM,
    args: [
      "--headless",
      "--no-sandbox",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  });
}

/** Two frames: what was asked for is drawn. */
export async function settled(page: Page): Promise<void> {
  await page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
}

/** A text, with the box of its ink in the pixels of the page. */
export interface DrawnLabel extends Readonly<Record<"left" | "right" | "top" | "bottom", number>> {
  readonly text: string;
  readonly isOnCanvas: boolean;
}

/** Keeps on each canvas what was written on it since it was last cleared. */
const RECORD_TEXTS = `{
  const pen = CanvasRenderingContext2D.prototype;
  const { fillText, clearRect } = pen;
  pen.clearRect = function (...at) {
    this.canvas.texts = [];
    clearRect.apply(this, at);
  };
  pen.fillText = function (text, x, y) {
    this.canvas.texts.push({ text, x, y, ink: this.measureText(text) });
    fillText.call(this, text, x, y);
  };
}`;

const LABELS = `[
  ...[...document.querySelectorAll("canvas")].flatMap((canvas) => {
    const { left, top } = canvas.getBoundingClientRect();
    return canvas.texts.map(({ text, x, y, ink }) => ({
      text,
      isOnCanvas: true,
      left: left + x - ink.actualBoundingBoxLeft,
      right: left + x + ink.actualBoundingBoxRight,
      top: top + y - ink.actualBoundingBoxAscent,
      bottom: top + y + ink.actualBoundingBoxDescent,
    }));
  }),
  ...[...document.querySelectorAll("svg text")]
    .filter((each) => each.checkVisibility({ opacityProperty: true }))
    .map((each) => {
      const { left, right, top, bottom } = each.getBoundingClientRect();
      return { text: each.textContent, isOnCanvas: false, left, right, top: top + 1, bottom: bottom - 1 };
    }),
]`;

/** Opens a report so that `labelsOn` can read its canvases. */
export async function openReport(browser: Browser, file: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.addInitScript(RECORD_TEXTS);
  await page.goto(pathToFileURL(file).href);
  await page.locator("#matches:not(:empty)").waitFor({ state: "attached" });
  return page;
}

/** Returns the labels of the pictures, the lanes and the plots. */
export async function labelsOn(page: Page): Promise<DrawnLabel[]> {
  await settled(page);
  return page.evaluate<DrawnLabel[]>(LABELS);
}

export function overlapsAmong(labels: readonly DrawnLabel[]): string[] {
  return labels.flatMap((a, i) =>
    labels
      .slice(0, i)
      .filter((b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)
      .map((b) => `${a.text} | ${b.text}`),
  );
}
