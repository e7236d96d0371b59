/** The scope of a verdict on a terminal: its guarantees, and the caveats that could change a decision. */
import type { Omissions, Scope } from "../../../core/scope.ts";
import { caveatsOf } from "../../../reports/scope/decisive.ts";
import { namedGuarantees } from "../../../reports/scope/guarantees.ts";
import {
  CHECKED,
  clause,
  type Extent,
  fullLines,
  type Group,
  groupsOf,
  PARTS,
  some,
  withRemedy,
} from "../../../reports/scope/words.ts";
import { type Field, WIDTH } from "./layout.ts";

/** The columns beside the longest label. */
const ROOM = WIDTH - "  Not checked  ".length;
/** Further caveats are only named. */
const MOST_CAVEATS = { usual: 3, tight: 1 };
/** Ever shorter forms of a caveat. The first that fits two lines is printed. */
const EXTENTS: readonly Extent[] = [5, 3, 2, 1].map((names) => ({ names, details: 1, length: 120 }));
const NAMES_ONLY: Extent = { names: 8, details: 0, length: 60 };

interface Reader {
  readonly isVerbose: boolean;
  /** Whether the scope shares its screen with a failure, which needs the room. */
  readonly isTight?: boolean;
}

export function scopeFields(scope: Partial<Scope>, { isVerbose, isTight = false }: Reader): Field[] {
  if (isVerbose) return fullLines(scope).map(({ label, text }) => [label, text]);
  const guarantees = [4, 3, 2].map((most) => namedGuarantees(scope, most));
  return [
    [CHECKED, fitting(guarantees, ROOM)],
    ...caveatFields(caveatsOf(scope).decisive, MOST_CAVEATS[isTight ? "tight" : "usual"]),
  ];
}

function caveatFields(omissions: Omissions, most: number): Field[] {
  const all = PARTS.flatMap(([part, label]) => groupsOf(omissions[part]).map((group) => ({ label, group })));
  all.sort((a, b) => rankOf(a.group) - rankOf(b.group));
  // To name a single caveat would save nothing.
  const others = all.length > most + 1 ? all.splice(most) : [];
  const names = [...new Set(others.flatMap(({ group }) => group.map(({ what }) => what)))];
  return [
    ...all.map(({ label, group }): Field => {
      const forms = EXTENTS.map((extent) => withRemedy(clause(group, extent), group).replace(/\s+/g, " "));
      return [label, fitting(forms, 2 * ROOM)];
    }),
    ["Left out", names.length > 0 ? `${some(names, NAMES_ONLY)}; --verbose says why` : undefined],
  ];
}

function fitting(forms: readonly string[], room: number): string | undefined {
  return forms.find(({ length }) => length <= room) ?? forms.at(-1);
}

/** What prevents a pass comes first, then what a run has skipped or altered, and then what the user can remedy. */
function rankOf(group: Group): number {
  if (group.some(({ isRequired }) => isRequired)) return 0;
  return group[0].remark ? 1 : group[0].remedy ? 2 : 3;
}
