/** How often a search has used each fault, request and operation, so that five snapshots do not look like a thorough test. */
import { counted } from "../html/format.ts";
import { countTile, type Tile } from "../html/frame.ts";
import { type Html, shortened } from "../html/html.ts";
import { RARE, situationsFigure } from "./situations.ts";

interface Use {
  readonly kind: keyof typeof KINDS;
  readonly name: string;
  readonly workload?: string;
  readonly count: number;
}

const KINDS = {
  request: ["Operator's requests", "took effect"],
  fault: ["Faults", "took effect"],
  operation: ["Operations", "succeeded"],
} as const;

/** How many characters the names in a line may take. */
const MOST_CHARACTERS = 56;

/** The rarest first. An operation is named with its workload if there are several. */
function ranked(uses: readonly Use[]): Use[] {
  const isAmbiguous = new Set(uses.flatMap(({ workload }) => workload ?? [])).size > 1;
  return uses
    .map((use) => (isAmbiguous && use.workload ? { ...use, name: `${use.name} in ${use.workload}` } : use))
    .sort((a, b) => a.count - b.count);
}

function countOf(kind: string, uses: readonly Use[]): number {
  return uses.reduce((sum, use) => sum + (use.kind === kind ? use.count : 0), 0);
}

export function injectionTiles(uses: readonly Use[]): (Tile | undefined)[] {
  return [countTile(countOf("fault", uses), "fault", " took effect")];
}

export function usesFigure(uses: readonly Use[]): Html | undefined {
  const all = ranked(uses);
  return situationsFigure(
    Object.entries(KINDS).map(([kind, [title, verb]]) => ({
      title,
      unit: `times that it ${verb}`,
      warnsOfRare: true,
      situations: all.filter((use) => use.kind === kind),
    })),
  );
}

/** "snapshot (5 times), compact (once) and 3 more", if anything was rare. The scope names what was never used, with the reason. */
export function hardlyUsed(uses: readonly Use[]): string | undefined {
  const rare = ranked(uses).filter(({ count }) => count > 0 && count < RARE);
  const names = Object.keys(KINDS)
    .flatMap((kind) => rare.filter((use) => use.kind === kind))
    .map(
      ({ name, count }) =>
        `${shortened(name, MOST_CHARACTERS)} (${count === 1 ? "once" : counted(count, "time")})`,
    );
  const shown = names.filter((_, i) => i === 0 || names.slice(0, i + 1).join("").length <= MOST_CHARACTERS);
  const rest = names.length - shown.length;
  return names.length === 0 ? undefined : `${shown.join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
}
