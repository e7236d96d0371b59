/** The end of the longest linearizable prefix: its last operations, the state after each, and what does not fit. */
import type { Prefix } from "../../core/checker.ts";
import { counted } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";

/** In one line, for the first screen. The panel "Linearization" has more of it. */
export function prefixLine({ length, before, last, next: [violator] }: Prefix): Html {
  const shown = last.slice(-2);
  const state = (text: string): Html => html`<b class="state">${ends(text, 18)}</b>`;
  return html`<div class="prefix"><a href="#prefix">Longest linearizable prefix (${counted(length, "operation")})</a>
<div>${state(last.at(-3)?.state ?? before)} ${shown.map((each) => html`<span class="update">${ends(each.text, 24)}</span> ${state(each.state)} `)}<span class="stuck"><span class="update violator">${ends(violator?.text ?? "", 24)}</span> impossible</span></div></div>`;
}

/** Values that grow differ at their ends. */
function ends(text: string, most: number): string {
  const head = Math.ceil(most / 3);
  return text.length <= most ? text : `${text.slice(0, head)}…${text.slice(head + 1 - most)}`;
}
