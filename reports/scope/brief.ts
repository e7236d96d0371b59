/** The scope of a verdict in three lines, which begin with what the user can change. */
import { type Omission, REPLICAS, type Scope } from "../../core/scope.ts";
import {
  checkedClause,
  clause,
  type Extent,
  FULL,
  type Group,
  groupsOf,
  kindsOf,
  PARTS,
  type ScopeLine,
} from "./words.ts";

const MAX_LINES = 3;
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
  /** A text that takes two lines has a line break. */
  readonly lines: ScopeLine[];
  /** Whether an omission is missing or shortened. */
  readonly isCut: boolean;
}

/** If it is cut, its last line leaves `reserved` columns for a pointer to the rest. */
export function briefLines(scope: Partial<Scope>, columns = PAGE_COLUMNS, reserved = 0): Brief {
  const entries = entriesOf(scope);
  const brief = fitted(entries, columns, 0);
  const hasMore = scope.notTried?.some(({ isFixed }) => isFixed);
  return brief.isCut || hasMore ? { ...fitted(entries, columns, reserved), isCut: true } : brief;
}

/** What has a remedy comes first, but does not crowd out all the rest, such as a mask or a stand-in. */
function entriesOf(scope: Partial<Scope>): Entry[] {
  const those = (holds: (omission: Omission) => unknown): Entry[] =>
    PARTS.flatMap(([part, label]) =>
      groupsOf(scope[part]?.filter((each) => !each.isFixed && holds(each))).map((group) =>
        entryOf(label, group),
      ),
    );
  const replicas = those(({ what }) => what === REPLICAS);
  const open = those(({ what, remedy }) => remedy && what !== REPLICAS);
  const others = those(({ what, remedy }) => !remedy && what !== REPLICAS);
  const fixed = scope.notTried?.find(({ isFixed, remedy }) => isFixed && remedy);
  const bounds =
    fixed && entryOf("not tried", [{ ...fixed, what: "larger cases", why: "beyond fixed bounds" }]);
  const kinds = kindsOf(scope.checked);
  const checked = kinds.flatMap((_, dropped) =>
    EXTENTS.slice(0, 3).map((extent) =>
      kinds
        .slice(0, kinds.length - dropped)
        .map((each) => checkedClause(...each, extent))
        .join("; "),
    ),
  );
  return [
    ...replicas,
    ...new Set([...open.slice(0, 1), ...others.slice(0, 1), ...open, ...others]),
    ...(bounds ? [{ ...bounds, whole: "" }] : []),
    ...(checked.length > 0 ? [{ label: "checked", texts: checked }] : []),
  ];
}

function entryOf(label: string, group: Group): Entry {
  const texts = EXTENTS.map((extent) => clause(group, extent).replace(/\s+/g, " "));
  return { label, texts, whole: clause(group, FULL), bare: texts.at(-1)?.split(" → ")[0] ?? "" };
}

function fitted(entries: readonly Entry[], columns: number, reserved: number): Brief {
  const lines: ScopeLine[] = [];
  let [free, isCut] = [MAX_LINES, false];
  for (const [i, { label, texts, whole, bare = texts.at(-1) ?? "" }] of entries.entries()) {
    const rowsOf = (text: string, count: number): string[] => {
      const isLast = count === free || i === entries.length - 1;
      const widths = Array<number>(count)
        .fill(columns)
        .with(-1, columns - (isLast ? reserved : 0));
      return wrapped(`${label}: ${text}`, widths);
    };
    const within = (count: number, forms: readonly string[]): string[] | undefined =>
      forms.map((text) => rowsOf(text, count)).find((rows) => rows.length === count);
    const most = Math.min(free, whole === undefined ? 1 : 2);
    // A second line is better than a reason that breaks off, and that is better than silence.
    const rows =
      most === 0
        ? []
        : (within(1, most === 1 ? texts : texts.slice(0, -2)) ??
          within(most, texts) ??
          (bare === texts.at(-1) ? undefined : within(free, texts)) ??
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

/** Breaks a text at spaces into rows of these widths. What is left over is one more row. */
function wrapped(text: string, [width, ...later]: readonly number[]): string[] {
  if (width === undefined || text.length <= width) return [text];
  const space = text.lastIndexOf(" ", width - 1);
  const end = space > width / 2 ? space : width - 1;
  return [text.slice(0, end), ...wrapped(`  ${text.slice(end).trimStart()}`, later)];
}

function clipped(rows: readonly string[]): string[] {
  return rows.with(-1, `${rows.at(-1)}…`);
}
