/** The scope of a verdict on a page. */
import type { Omissions, Scope } from "../../core/scope.ts";
import { capital } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { abridged } from "../html/remedy.ts";
import { section } from "../html/section.ts";
import { briefLines } from "./brief.ts";
import { type Group, groupsOf, kindsOf, nameOfChecked, PARTS, remedySentence } from "./words.ts";

const LONGEST = 1_000;

/** All of the scope. Nothing for the summary of an earlier release, which has none. */
export function scopeSection(scope: Scope | undefined, { isOpen = false } = {}): Html | undefined {
  return scope && section("scope", "Scope", scopeLists(scope), { isOpen });
}

export function scopeLists(scope: Scope): Html {
  const checked = kindsOf(scope.checked).map(
    ([kind, all]) =>
      html`<dt>${capital(kind)}s</dt><dd>${all.map((each, i) => html`${i > 0 ? ", " : ""}${shortened(nameOfChecked(each), LONGEST)} <span class="muted">×${each.count}</span>`)}${kind === "fault" ? html` <span class="muted">(${all[0]?.unit ? "injections that took effect" : "visible effects"})</span>` : undefined}</dd>`,
  );
  const omitted = PARTS.map(([part, label]) =>
    scope[part].length === 0
      ? undefined
      : html`<h3>${label}</h3><dl class="scope">${groupsOf(scope[part]).map(row)}</dl>`,
  );
  return html`<h3>Checked</h3>${checked.length === 0 ? html`<p>Nothing.</p>` : html`<dl class="scope">${checked}</dl>`}${omitted}`;
}

/** The first omissions, for the top of a page that has the section too. */
export function scopeBox({ notCompared = [], notTried = [] }: Omissions = {}): Html | undefined {
  const { lines, isCut } = briefLines({ notCompared, notTried });
  if (lines.length === 0) return undefined;
  const rest = isCut ? html` See <a href="#scope">Scope</a> for the rest.` : undefined;
  return html`<div class="gaps">${lines.map(({ label, text }, i) => html`<p><b>${label}:</b> ${withCode(text)}${i === lines.length - 1 ? rest : undefined}</p>`)}</div>`;
}

function row(group: Group): Html {
  const [{ why, remedy }] = group;
  const items = group.map(
    ({ what, detail }, i) =>
      html`${i > 0 ? ", " : ""}${shortened(what, LONGEST)}${detail && html` <span class="muted">(${abridged(detail, LONGEST)})</span>`}`,
  );
  return html`<dt>${shortened(capital(why), LONGEST)}</dt><dd>${items}${remedy && html`<br><span class="muted">${withCode(remedySentence(remedy))}</span>`}</dd>`;
}

/** A remedy quotes its flags and commands in backticks. */
function withCode(text: string): Html[] {
  return text.split(/`([^`]+)`/).map((part, i) => (i % 2 === 1 ? html`<code>${part}</code>` : html`${part}`));
}
