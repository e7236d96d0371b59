/** The scope of a verdict on a terminal: its guarantees, the caveats that could change a decision, and a count of the others. */
import type { Omissions, Scope } from "../../../core/scope.ts";
import { capital, counted } from "../../../reports/html/format.ts";
import { caveatsOf } from "../../../reports/scope/decisive.ts";
import { namedGuarantees } from "../../../reports/scope/guarantees.ts";
import {
  CHECKED,
  clause,
  type Extent,
  FULL,
  fullLines,
  type Group,
  groupsOf,
  PARTS,
  some,
  withRemedy,
} from "../../../reports/scope/words.ts";
import { pointerTo, rowsOf } from "./half-screen.ts";
import { span, type Text } from "./summary.ts";

/** Once the caveats have taken so many rows, further ones are only named. */
const ROWS = { usual: 6, tight: 2 };
const MOST = { guarantees: 4, caveats: 4, rowsOfCaveat: 2 };
/** Ever shorter forms of a caveat. */
const EXTENTS: readonly Extent[] = [5, 3, 2, 1].map((names) => ({ names, details: 1, length: 120 }));
const NAMES_ONLY: Extent = { names: 8, details: 0, length: 60 };

interface Reader {
  readonly isVerbose: boolean;
  /** The flag or the page that shows everything. */
  readonly rest: string;
  /** Whether the scope shares its screen with a failure, which needs the room. */
  readonly isTight?: boolean;
}

export function scopeText(scope: Partial<Scope>, { isVerbose, rest, isTight = false }: Reader): Text[] {
  if (isVerbose) return fullLines(scope).map(({ label, text }) => labelled(label, text));
  const guarantees = namedGuarantees(scope, MOST.guarantees);
  const { decisive, others } = caveatsOf(scope);
  const routine = counted(others, "routine caveat");
  const count = rest.startsWith("--")
    ? `Add ${rest} to see ${routine}.`
    : `${capital(rest)} lists ${routine}.`;
  return [
    ...(guarantees ? [labelled(CHECKED, `${guarantees}.`)] : []),
    ...caveatLines(decisive, isTight ? ROWS.tight : ROWS.usual, rest),
    ...(others > 0 && !isTight ? [span("muted", count)] : []),
  ];
}

function caveatLines(omissions: Omissions, rows: number, rest: string): Text[] {
  const all = PARTS.flatMap(([part, label]) => groupsOf(omissions[part]).map((group) => ({ label, group })));
  const [lines, unexplained]: [Text[], string[]] = [[], []];
  let isCut = false;
  for (const { label, group } of all.sort((a, b) => rankOf(a.group) - rankOf(b.group))) {
    if (lines.length >= MOST.caveats || rowsOf(lines) >= rows) {
      unexplained.push(...group.map(({ what }) => what));
      continue;
    }
    const textOf = (extent: Extent): string => withRemedy(clause(group, extent), group).replace(/\s+/g, " ");
    const forms = EXTENTS.map(textOf);
    const text = forms.find((form) => rowsOf([`  ${label}: ${form}`]) <= MOST.rowsOfCaveat) ?? forms.at(-1);
    lines.push(labelled(label, text));
    isCut ||= text !== textOf(FULL);
  }
  if (unexplained.length > 0)
    lines.push(labelled("Also left out", `${some([...new Set(unexplained)], NAMES_ONLY)}.`));
  const pointer = span("muted", ` ${pointerTo(rest)}`);
  return isCut || unexplained.length > 0 ? lines.with(-1, [lines.at(-1), pointer]) : lines;
}

/** What prevents a pass comes first, then what a run has skipped or altered, and then what the user can remedy. */
function rankOf(group: Group): number {
  if (group.some(({ isRequired }) => isRequired)) return 0;
  return group[0].remark ? 1 : group[0].remedy ? 2 : 3;
}

function labelled(label: string, text: Text): Text {
  return [span("strong", `${label}:`), " ", text];
}
