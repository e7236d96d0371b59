/** The scope of a verdict as plain text. */

import { groupBy } from "../../core/history/group.ts";
import type { RunResult } from "../../core/result.ts";
import { scopeOfResult } from "../../core/runner/run-scope.ts";
import type { Checked, Omission, Omissions, Scope } from "../../core/scope.ts";
import { listed } from "../html/format.ts";
import { abridged } from "../html/remedy.ts";

export const PARTS = [
  ["notCompared", "not compared"],
  ["notTried", "not tried"],
] as const;

/** Omissions with the same reason and remedy. */
export type Group = readonly [Omission, ...Omission[]];

export interface ScopeLine {
  readonly label: string;
  readonly text: string;
}

/** How much a clause says. */
export interface Extent {
  readonly names: number;
  readonly details: number;
  /** The characters of each name, reason and detail. */
  readonly length: number;
}

export const FULL: Extent = { names: Infinity, details: Infinity, length: Infinity };

export function groupsOf(omissions: readonly Omission[] = []): Group[] {
  return [...groupBy(omissions, ({ why, remedy }) => JSON.stringify([why, remedy])).values()];
}

/** What was checked, by its kind. */
export function kindsOf(checked: readonly Checked[] = []): [Checked["kind"], Checked[]][] {
  return (["case", "checker", "operation", "fault"] as const)
    .map((kind): [Checked["kind"], Checked[]] => [kind, checked.filter((each) => each.kind === kind)])
    .filter(([, all]) => all.length > 0);
}

/** A line for each kind of thing that was checked, and for each reason. */
export function fullLines(scope: Partial<Scope>): ScopeLine[] {
  return [
    ...kindsOf(scope.checked).map((each) => ({ label: "checked", text: checkedClause(...each, FULL) })),
    ...PARTS.flatMap(([part, label]) =>
      groupsOf(scope[part]).map((group) => ({ label, text: clause(group, FULL) })),
    ),
  ];
}

/** Searches switch a store's last stage off. It would have come after the failure. */
const LAST_STAGE = "serving without a minority";

/**
 * The omissions that are shown beside the verdict of a run. A failure ends the run early, so it gets only those that may
 * have caused it, such as a stand-in.
 */
export function omissionsBeside(result: RunResult): Omissions {
  const { notCompared, notTried } = scopeOfResult(result);
  return result.validity === "invalid"
    ? { notTried: notTried.filter(({ kind, what }) => kind === undefined && what !== LAST_STAGE) }
    : { notCompared, notTried };
}

/** "order.id and order.createdAt (varying without faults)", and after an arrow what would cover them. */
export function clause(group: Group, extent: Extent): string {
  const [{ why, remedy }] = group;
  const details = group
    .filter(({ detail }) => detail)
    .slice(0, extent.details)
    .map(({ what, detail }) => (group.length === 1 ? `${detail}` : `${what}: ${detail}`));
  const notes = [why, ...details].map((text) => abridged(text, extent.length));
  const names = group.map(({ what }) => what);
  return `${some(names, extent)} (${notes.join("; ")})${remedy === undefined ? "" : ` → ${remedy}`}`;
}

export function checkedClause(kind: Checked["kind"], all: readonly Checked[], extent: Extent): string {
  const names = all.map(({ what, count }) => (kind === "case" ? `${what} x${count}` : what));
  if (kind === "case") return some(names, extent);
  return `${kind}${all.length === 1 ? "" : "s"} ${some(names, extent)}`;
}

function some(names: readonly string[], extent: Extent): string {
  // "and 1 more" would save nothing.
  const shown = names.length > extent.names + 1 ? names.slice(0, extent.names) : names;
  const rest = shown.length < names.length ? [`${names.length - shown.length} more`] : [];
  return listed([...shown.map((name) => cut(name, extent)), ...rest]);
}

function cut(text: string, { length }: Extent): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}
