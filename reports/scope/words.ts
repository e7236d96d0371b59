/** The scope of a verdict as plain text. */

import { groupBy } from "../../core/history/group.ts";
import type { RunResult } from "../../core/result.ts";
import { SOME_INJECTIONS } from "../../core/runner/run-scope.ts";
import {
  type Checked,
  type Omission,
  type Omissions,
  remarksIn,
  requiredIn,
  type Scope,
} from "../../core/scope.ts";
import { listed } from "../html/format.ts";
import { abridged, wordsWithin } from "../html/remedy.ts";
import { nameOfCases } from "./cases.ts";
import { guaranteesOf } from "./guarantees.ts";

export const CHECKED = "Checked";

export const PARTS = [
  ["notCompared", "Not checked"],
  ["notTried", "Not tested"],
] as const;

/** Omissions with the same reason and remedy. */
export type Group = readonly [Omission, ...Omission[]];

interface ScopeLine {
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

const FULL: Extent = { names: Infinity, details: Infinity, length: Infinity };

export function groupsOf(omissions: readonly Omission[] = []): Group[] {
  return [...groupBy(omissions, ({ why, remedy }) => JSON.stringify([why, remedy])).values()];
}

/** What was checked, by its kind. */
export function kindsOf(checked: readonly Checked[] = []): [Checked["kind"], Checked[]][] {
  return (["case", "checker", "operation", "fault"] as const)
    .map((kind): [Checked["kind"], Checked[]] => [kind, checked.filter((each) => each.kind === kind)])
    .filter(([, all]) => all.length > 0);
}

/** A line for each kind of thing that was checked, and for each reason. A line is cut at `longest` characters, besides its remedy. */
export function fullLines(scope: Partial<Scope>, longest = Infinity): ScopeLine[] {
  const short = (text: string): string => cut(text, { length: longest });
  const guarantees = listed(guaranteesOf(scope));
  return [
    ...(guarantees ? [{ label: CHECKED, text: `${short(guarantees)}.` }] : []),
    ...kindsOf(scope.checked).map((each) => ({
      label: CHECKED,
      text: `${short(checkedClause(...each))}.`,
    })),
    ...PARTS.flatMap(([part, label]) =>
      groupsOf(scope[part]).map((group) => ({ label, text: withRemedy(short(clause(group, FULL)), group) })),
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
  const { notCompared, notTried } = result.scope;
  return result.validity === "invalid"
    ? { notTried: notTried.filter(({ kind, what }) => kind === undefined && what !== LAST_STAGE) }
    : { notCompared, notTried };
}

/** The omissions without those that the text beside them has already given, as the reason for a verdict. */
export function withoutStated({ notCompared = [], notTried = [] }: Omissions, text: string): Omissions {
  const required = requiredIn({ notCompared, notTried }).map(({ detail }) => detail);
  const isNew = ({ kind, remark, detail }: Omission): boolean => {
    const sentence = remark ?? (kind === "checker" || required.includes(detail) ? detail : undefined);
    return sentence === undefined || !text.includes(sentence);
  };
  return { notCompared: notCompared.filter(isNew), notTried: notTried.filter(isNew) };
}

/** The remarks that are no omissions, and so are not shown with the scope. */
export function remarksBeside(result: RunResult): string[] {
  const shown = remarksIn(omissionsBeside(result));
  return (result.remarks ?? []).filter((remark) => !shown.includes(remark));
}

/** What is missing and why, as in "kill and pause (the time ran out)." */
export function clause(group: Group, extent: Extent): string {
  const [{ why }] = group;
  const details = group
    .filter(({ detail }) => detail)
    .slice(0, extent.details)
    .map(({ what, detail }) =>
      group.length === 1 ? `${detail}` : `${what.replace(SOME_INJECTIONS, "")}: ${detail}`,
    );
  const notes = [why, ...details].map((text) => abridged(text, extent.length));
  const names = group.map(({ what }) => what);
  return `${some(names, extent)} (${notes.join("; ")}).`;
}

export function withRemedy(text: string, [{ remedy }]: Group): string {
  return remedy === undefined ? text : `${text} ${remedySentence(remedy)}`;
}

/** A remedy, such as that of a user's workload, may be just a flag or a declaration. */
export function remedySentence(remedy: string): string {
  return /^[A-Z].*\.$/s.test(remedy) ? remedy : `To cover this: ${remedy.replace(/\.$/, "")}.`;
}

/** The name by which a reader knows something that was checked. */
export function nameOfChecked({ kind, what, count }: Checked): string {
  return kind === "case" ? nameOfCases(what, count) : what;
}

function checkedClause(kind: Checked["kind"], all: readonly Checked[]): string {
  if (kind === "case") return listed(all.map((each) => `${nameOfChecked(each)} x${each.count}`));
  return `${kind}${all.length === 1 ? "" : "s"} ${listed(all.map(({ what }) => what))}`;
}

export function some(names: readonly string[], extent: Extent): string {
  if (names.length > 1 && names.every((name) => name.startsWith(SOME_INJECTIONS))) {
    const faults = names.map((name) => name.slice(SOME_INJECTIONS.length));
    return SOME_INJECTIONS + some(faults, extent);
  }
  // "and 1 more" would save nothing.
  const shown = names.length > extent.names + 1 ? names.slice(0, extent.names) : names;
  const rest = shown.length < names.length ? [`${names.length - shown.length} more`] : [];
  return listed([...shown.map((name) => cut(name, extent)), ...rest]);
}

function cut(text: string, { length }: Pick<Extent, "length">): string {
  return text.length > length ? `${wordsWithin(text, length)}…` : text;
}
