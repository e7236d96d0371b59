/** Text in pictures. It is set in a monospaced font, so that its width is known without a browser. */
import { type Html, html, visible } from "../html/html.ts";

/** The width of a character at 12 px, in the widest of the usual fonts. */
const CHARACTER = 7.25;
export const LINE = 15;
const BADGE = 21;

/** Lines of text, behind the numbers of the steps that point at them. */
export interface Caption {
  readonly lines: readonly string[];
  readonly steps: readonly number[];
}

export function widthOf(text: string): number {
  let cells = 0;
  // From here on are the wide scripts and the emoji.
  for (const character of visible(text)) cells += (character.codePointAt(0) as number) < 0x2e80 ? 1 : 2;
  return cells * CHARACTER;
}

export function captionWidth({ lines, steps }: Caption): number {
  return steps.length * BADGE + Math.max(0, ...lines.map(widthOf));
}

/** On one line, with an ellipsis if it is wider than `width`. */
export function clipped(text: string, width: number): string {
  const characters = [...visible(text.slice(0, 400)).replace(/\s+/g, " ")];
  if (widthOf(characters.join("")) <= width) return characters.join("");
  while (characters.length > 0 && widthOf(`${characters.join("")}…`) > width) characters.pop();
  return `${characters.join("").trimEnd()}…`;
}

export function clippedCaption({ lines, steps }: Caption, width: number): Caption {
  return { steps, lines: lines.map((line) => clipped(line, width - steps.length * BADGE)) };
}

/** From `x` to the right, centred on `y`. */
export function drawCaption({ lines, steps }: Caption, x: number, y: number): Html {
  const left = round(x + steps.length * BADGE);
  const top = y + 4 - ((lines.length - 1) * LINE) / 2;
  return html`${steps.map((step, i) => badge(step, round(x + 8 + i * BADGE), y))}${lines.map((line, i) => (line === "" ? undefined : html`<text x="${left}" y="${round(top + i * LINE)}">${line}</text>`))}`;
}

function badge(step: number, x: number, y: number): Html {
  return html`<g class="step" data-step="${step}"><circle cx="${x}" cy="${round(y)}" r="9"/><text x="${x}" y="${round(y + 4)}">${step}</text></g>`;
}

export function round(value: number): number {
  return Math.round(value * 10) / 10;
}
