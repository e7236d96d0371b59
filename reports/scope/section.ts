/** The scope of a verdict on a page. */
import type { Omissions, Scope } from "../../core/scope.ts";
import { capital, counted, listed } from "../html/format.ts";
import { type Fold, notice } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { abridged } from "../html/remedy.ts";
import { isDecisive } from "./decisive.ts";
import {
  clause,
  type Extent,
  type Group,
  groupsOf,
  kindsOf,
  nameOfChecked,
  PARTS,
  remedySentence,
  withRemedy,
} from "./words.ts";

const LONGEST = 1_000;
const MOST_CAVEATS = 3;
const BRIEF: Extent = { names: 5, details: 1, length: 160 };

/** All of the scope. Nothing for a summary that has none. */
export function scopeFold(scope: Scope | undefined): Fold | undefined {
  return scope && { id: "scope", title: "What was checked", content: scopeLists(scope) };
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

/** The omissions that could change a decision, for the top of a page that also has the whole scope. */
export function scopeBox(omissions: Omissions = {}): Html | undefined {
  const isRequired = ({ group }: { group: Group }): number => Number(group.some((each) => each.isRequired));
  const all = PARTS.flatMap(([part, label]) =>
    groupsOf(omissions[part]?.filter(isDecisive)).map((group) => ({ label, group })),
  ).sort((a, b) => isRequired(b) - isRequired(a));
  const rest = all.slice(MOST_CAVEATS).flatMap(({ group }) => group.map(({ what }) => what));
  return notice(
    ...all
      .slice(0, MOST_CAVEATS)
      .map(({ label, group }) => html`<b>${label}:</b> ${withCode(withRemedy(clause(group, BRIEF), group))}`),
    rest.length === 0
      ? undefined
      : html`<b>Also left out:</b> <a href="#scope">${abridged(listed(rest), BRIEF.length)}</a>`,
  );
}

/** Counts the caveats as a terminal does, and links to their list. */
export function scopeLink({ notCompared = [], notTried = [] }: Omissions = {}): Html | undefined {
  const count = groupsOf(notCompared).length + groupsOf(notTried).length;
  return count === 0 ? undefined : html`<a href="#scope">${counted(count, "caveat")}</a>`;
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
