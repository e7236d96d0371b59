/** The scope of a verdict in at most three statements, which begin with what the user can change. */
import type { Omission, Scope } from "../../core/scope.ts";
import {
  CHECKED,
  checkedClause,
  clause,
  type Extent,
  FULL,
  type Group,
  groupsOf,
  kindsOf,
  PARTS,
  type ScopeLine,
  withRemedy,
} from "./words.ts";

/** The most rows that a scope takes. Beside a failure it gets fewer, since the failure needs the room. */
export const SCOPE_ROWS = { usual: 7, tight: 3 };
const MOST = { entries: 3, rowsOfEntry: 3 };
const PAGE_COLUMNS = 180;
/** Ever shorter forms of a clause. */
const EXTENTS: readonly Extent[] = [
  ...[5, 3, 2, 1].map((names) => ({ names, details: 1, length: 120 })),
  { names: 1, details: 1, length: 60 },
  { names: 1, details: 0, length: 60 },
];

interface Entry {
  readonly label: string;
  /** Its forms, the longest first. */
  readonly texts: readonly string[];
  /** The form that leaves nothing out, if that matters. */
  readonly whole?: string;
  /** Its shortest form without its remedy, which is never cut off. */
  readonly bare?: string;
}

interface Brief {
  /** A text that takes several rows has line breaks. */
  readonly lines: ScopeLine[];
  /** Whether an omission is missing or shortened. */
  readonly isCut: boolean;
}

interface Room {
  readonly rows: number;
  readonly columns: number;
  /** If the scope is cut, its last row leaves so many columns for a pointer to the rest. */
  readonly reserved: number;
}

export function briefLines(
  scope: Partial<Scope>,
  { rows = SCOPE_ROWS.usual, columns = PAGE_COLUMNS, reserved = 0 }: Partial<Room> = {},
): Brief {
  const entries = entriesOf(scope);
  const brief = fitted(entries, { rows, columns, reserved: 0 });
  const hasMore = scope.notTried?.some(({ isFixed }) => isFixed);
  return brief.isCut || hasMore ? { ...fitted(entries, { rows, columns, reserved }), isCut: true } : brief;
}

/**
 * What prevents a pass comes first, and then what the run has skipped or altered. Next is what has a remedy, which does not
 * crowd out all the rest, such as a mask or a stand-in.
 */
function entriesOf(scope: Partial<Scope>): Entry[] {
  const those = (holds: (omission: Omission) => unknown): Entry[] =>
    PARTS.flatMap(([part, label]) =>
      groupsOf(scope[part]?.filter((each) => !each.isFixed && holds(each))).map((group) =>
        entryOf(label, group),
      ),
    );
  const classOf = ({ what, remedy, remark, isRequired }: Omission): string => {
    if (isRequired) return "required";
    if (what === "the replicas") return "replicas";
    return remark ? "altered" : remedy ? "open" : "other";
  };
  const ofClass = (name: string): Entry[] => those((each) => classOf(each) === name);
  const [open, others] = [ofClass("open"), ofClass("other")];
  const fixed = scope.notTried?.find(({ isFixed, remedy }) => isFixed && remedy);
  const bounds =
    fixed &&
    entryOf("Not tested", [{ ...fixed, what: "larger cases", why: "only small cases are explored" }]);
  const kinds = kindsOf(scope.checked);
  const checked = kinds.flatMap((_, dropped) =>
    EXTENTS.slice(0, 3).map((extent) =>
      kinds
        .slice(0, kinds.length - dropped)
        .map((each) => checkedClause(...each, extent))
        .join("; ")
        .concat("."),
    ),
  );
  return [
    ...["required", "replicas", "altered"].flatMap(ofClass),
    ...new Set([...open.slice(0, 1), ...others.slice(0, 1), ...open, ...others]),
    ...(bounds ? [{ ...bounds, whole: "" }] : []),
    ...(checked.length > 0 ? [{ label: CHECKED, texts: checked }] : []),
  ];
}

function entryOf(label: string, group: Group): Entry {
  const inOneLine = (text: string): string => text.replace(/\s+/g, " ");
  const clauses = EXTENTS.map((extent) => clause(group, extent));
  const texts = clauses.map((text) => inOneLine(withRemedy(text, group)));
  return {
    label,
    texts,
    whole: withRemedy(clause(group, FULL), group),
    bare: inOneLine(clauses.at(-1) ?? ""),
  };
}

function fitted(all: readonly Entry[], { rows: room, columns, reserved }: Room): Brief {
  const entries = all.slice(0, MOST.entries);
  const lines: ScopeLine[] = [];
  let [free, isCut] = [room, all.slice(MOST.entries).some(({ whole }) => whole !== undefined)];
  for (const [i, { label, texts, whole, bare = texts.at(-1) ?? "" }] of entries.entries()) {
    const rowsOf = (text: string, count: number): string[] => {
      const isLast = count === free || i === entries.length - 1;
      const last = columns - (isLast ? reserved : 0);
      const widths = Array<number>(count).fill(columns).with(-1, last);
      const { length } = wrapped(`${label}: ${text}`, widths);
      // A text that ends in an earlier row has to leave the reserved columns free there.
      return wrapped(`${label}: ${text}`, length < count ? widths.with(length - 1, last) : widths);
    };
    const within = (count: number, forms: readonly string[]): string[] | undefined =>
      forms.map((text) => rowsOf(text, count)).find((rows) => rows.length === count);
    const most = Math.min(free, whole === undefined ? 1 : 2);
    const hasSpareRow = whole !== undefined && free > 2 * (entries.length - i);
    // A second line is better than a reason that breaks off, and that is better than silence.
    const rows =
      most === 0
        ? []
        : (within(1, most === 1 ? texts : texts.slice(0, -2)) ??
          within(most, texts.slice(0, -2)) ??
          (hasSpareRow ? within(MOST.rowsOfEntry, texts.slice(0, -2)) : undefined) ??
          within(most, texts) ??
          (bare === texts.at(-1) ? undefined : within(Math.min(free, MOST.rowsOfEntry), texts)) ??
          within(1, [bare]) ??
          within(most, [bare]) ??
          clipped(
            rowsOf(`${bare} `, most)
              .slice(0, most)
              .filter((row) => row.trim())
              .map((row) => row.trimEnd()),
          ));
    const text = rows.join("\n").slice(label.length + 2);
    if (rows.length > 0) lines.push({ label, text });
    free -= rows.length;
    isCut ||= whole !== undefined && (text === "" || text.replaceAll("\n  ", " ") !== whole);
  }
  return { lines, isCut };
}

/** Breaks a text at spaces into rows of these widths. What is left over is one more row. Quoted code stays whole if it can. */
function wrapped(text: string, [width, ...later]: readonly number[]): string[] {
  if (width === undefined || text.length <= width) return [text];
  const outsideCode = text.replace(/`[^`]*`/g, (code) => "`".repeat(code.length));
  const spaces = [outsideCode, text].map((each) => each.lastIndexOf(" ", width - 1));
  const end = spaces.find((space) => space > width / 3) ?? width - 1;
  return [text.slice(0, end), ...wrapped(`  ${text.slice(end).trimStart()}`, later)];
}

function clipped(rows: readonly string[]): string[] {
  return rows.with(-1, `${rows.at(-1)}…`);
}
