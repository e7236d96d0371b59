/** The texts of a frame. They are written last, the important ones first, and each only where no other is. */
import { box, dot, FONT, type Label, type Sheet } from "./sheet.ts";

interface Taken {
  readonly left: number;
  readonly right: number;
  readonly y: number;
  readonly height: number;
}

/** The heights of a text, and of one on a ground of its own. */
const [TEXT, BADGE] = [11.5, 15];
const GAP = 4;
/** With less room than this, a text is written whole or not at all. */
const MIN_CUT_WIDTH = 36;
const MAX_TEXT_LENGTH = 200;

/** Writes the labels that have been asked for, between two edges. */
export function drawTexts(sheet: Sheet, from: number, to: number): void {
  const { p } = sheet;
  const taken: Taken[] = [];
  p.textAlign = "left";
  p.textBaseline = "middle";
  for (const label of sheet.labels.splice(0).sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0))) {
    const { y, ground, isRound, alpha = 1 } = label;
    const height = ground === undefined ? TEXT : BADGE;
    p.font = label.font ?? FONT;
    const beside = taken.filter((other) => Math.abs(other.y - y) < (other.height + height) / 2);
    const placed = place(
      sheet,
      label,
      beside.sort((a, b) => a.left - b.left),
      from,
      to,
    );
    if (placed === undefined) continue;
    const { text, left, width } = placed;
    taken.push({ left, right: left + width, y, height });
    if (ground !== undefined && isRound) dot(sheet, ground, left + width / 2, y, BADGE / 2);
    else if (ground !== undefined) box(sheet, ground, 1, left, y - 7, width, 14);
    else if (label.hidesLines) box(sheet, "panel", 0.85, left - 1, y - TEXT / 2, width + 2, TEXT);
    p.globalAlpha = alpha;
    p.fillStyle = sheet.colour(label.colour);
    p.fillText(text, left + (width - p.measureText(text).width) / 2, y + 0.5);
    p.globalAlpha = 1;
  }
}

/** The first free place in its room. A label without a room has only one place. */
function place(
  { p }: Sheet,
  label: Label,
  beside: readonly Taken[],
  from: number,
  to: number,
): { readonly text: string; readonly left: number; readonly width: number } | undefined {
  const { x, room, anchor = 0, ground, isRound } = label;
  const widthOf = (text: string): number =>
    isRound ? BADGE : p.measureText(text).width + (ground ? 2 * GAP : 0);
  const whole = label.text.slice(0, MAX_TEXT_LENGTH);
  const wanted = widthOf(whole);
  const start = x - anchor * Math.min(wanted, room ?? wanted);
  const end = Math.min(to, start + (room ?? wanted));
  const gap = isRound ? 0 : GAP;
  let left = Math.max(from, start);
  for (const next of [...beside, { left: Infinity, right: Infinity }]) {
    const free = Math.min(end, next.left - gap) - left;
    if (free > wanted - 0.01) return { text: whole, left, width: wanted };
    if (room !== undefined && free >= MIN_CUT_WIDTH) {
      let text = `${whole.slice(0, (whole.length * free) / wanted)}…`;
      while (text.length > 1 && widthOf(text) > free) text = `${text.slice(0, -2)}…`;
      return { text, left, width: widthOf(text) };
    }
    left = Math.max(left, next.right + gap);
  }
  return undefined;
}
