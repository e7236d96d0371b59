/** A cycle of transactions, each of which has to come before the next: drawn as a ring, and told step by step. */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { type Html, html, shortened, shown } from "../html/html.ts";

/** As the checkers of transactions put it into their evidence (checkers/transactions/cycle-explanation.ts). */
interface Cycle {
  readonly transactions: readonly { readonly name: string; readonly event: number }[];
  readonly steps: readonly {
    readonly from: string;
    readonly to: string;
    readonly type: string;
    readonly key?: Json;
    readonly text: string;
  }[];
}

/** More would be a thicket. */
const MOST_DRAWN = 12;

const MEANING: { readonly [type: string]: string } = {
  wr: "read what the other wrote",
  ww: "wrote before the other overwrote it",
  rw: "read before the other overwrote it",
  realtime: "had ended before the other began",
  process: "was run earlier by the same process",
};

/** Undefined if the anomaly is no cycle. */
export function cycleFigure(
  history: Pick<History, "client">,
  { evidence }: Pick<Verdict, "evidence">,
  { name, witness }: Pick<Anomaly, "name" | "witness">,
): Html | undefined {
  const cycle = cyclesIn(evidence).find(
    (each) => each.name === name && each.cycle.transactions.every(({ event }) => witness.includes(event)),
  )?.cycle;
  if (cycle === undefined || cycle.transactions.length > MOST_DRAWN) return undefined;
  const types = [...new Set(cycle.steps.map(({ type }) => type))];
  const operationAt = (event: number) =>
    history.client.find(({ invokeIndex, completeIndex }) => event === invokeIndex || event === completeIndex);
  return html`<figure>${ring(cycle)}
<figcaption>Each arrow says that one transaction has to come before another: ${types.map((type, i) => html`${i > 0 ? "; " : ""}<b>${type}</b>, ${MEANING[type] ?? type}`)}. They lead in a circle, so no order satisfies all of them.</figcaption></figure>
<ol>${cycle.steps.map(({ text }) => html`<li>${shortened(text, 1_000)}</li>`)}</ol>
<div class="scroll"><table><thead><tr><th></th><th>Process</th><th>Transaction</th><th></th></tr></thead><tbody>${cycle.transactions.map(
    (transaction) => {
      const operation = operationAt(transaction.event);
      return html`<tr><td><b>${transaction.name}</b></td><td>${operation?.process ?? ""}</td><td class="value mono">${shown(operation?.type === "ok" ? operation.output : operation?.input, 400)}</td><td>${operation === undefined ? undefined : html`<button type="button" class="plain" data-jump="${operation.invokeIndex}">show</button>`}</td></tr>`;
    },
  )}</tbody></table></div>`;
}

function cyclesIn(evidence: Json | undefined): readonly { readonly name: string; readonly cycle: Cycle }[] {
  if (evidence === undefined || evidence === null || typeof evidence !== "object" || Array.isArray(evidence))
    return [];
  const { cycles } = evidence as { readonly cycles?: Json };
  return Array.isArray(cycles) ? (cycles as unknown as { name: string; cycle: Cycle }[]) : [];
}

const WIDTH = 620;
const RADIUS = 20;

function ring({ transactions, steps }: Cycle): Html {
  const count = transactions.length;
  const tall = count === 2 ? 60 : 40 + count * 16;
  const height = 2 * tall + 2 * RADIUS + 50;
  const centre = { x: WIDTH / 2, y: height / 2 };
  const places = new Map(
    transactions.map(({ name }, i) => {
      const angle = (2 * Math.PI * i) / count + (count === 2 ? Math.PI : -Math.PI / 2);
      return [name, { x: centre.x + 200 * Math.cos(angle), y: centre.y + tall * Math.sin(angle) }] as const;
    }),
  );
  const arrows = steps.map(({ from, to, type, key }) => {
    const [a, b] = [places.get(from), places.get(to)] as { x: number; y: number }[];
    if (a === undefined || b === undefined) return undefined;
    const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const along = { x: (b.x - a.x) / length, y: (b.y - a.y) / length };
    // Outwards, so that two arrows between the same transactions stay apart.
    const bow = count === 2 ? 46 : 14;
    const middle = {
      x: (a.x + b.x) / 2 + along.y * bow,
      y: (a.y + b.y) / 2 - along.x * bow,
    };
    const start = towards(a, middle, RADIUS + 2);
    const end = towards(b, middle, RADIUS + 6);
    const label = key === undefined ? type : `${type} ${shown(key, 16)}`;
    return html`<path class="before" marker-end="url(#arrow)" d="M${start.x} ${start.y}Q${round(middle.x)} ${round(middle.y)} ${end.x} ${end.y}"/><text class="why" x="${round(middle.x + along.y * 26)}" y="${round(middle.y - along.x * 14 + 4)}">${label}</text>`;
  });
  return html`<svg class="cycle" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}" role="img" aria-label="${transactions.map(({ name }) => name).join(" before ")} before ${transactions[0]?.name ?? ""}"><defs><marker id="arrow" viewBox="0 0 8 8" refX="6" refY="4" markerWidth="8" markerHeight="8" orient="auto"><path d="M0 0L8 4L0 8z"/></marker></defs>
${arrows}${[...places].map(([name, { x, y }]) => html`<circle cx="${round(x)}" cy="${round(y)}" r="${RADIUS}"/><text class="transaction" x="${round(x)}" y="${round(y + 5)}">${name}</text>`)}</svg>`;
}

function towards(from: { x: number; y: number }, to: { x: number; y: number }, by: number) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  return {
    x: round(from.x + ((to.x - from.x) / length) * by),
    y: round(from.y + ((to.y - from.y) / length) * by),
  };
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
