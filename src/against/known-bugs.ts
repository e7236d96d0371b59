/** Runs the scripts of the known bugs on the working tree. Those that fail there also run on the commit. */
import { join } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import type { Round } from "../campaign/suite/commits/side.ts";
import type { Batch, SideName, Test } from "../campaign/suite/commits/tests.ts";
import { broken, type Declaration, held, notChecked } from "../campaign/suite/declarations.ts";
import { isSimulated } from "../campaign/suite/suite.ts";
import type { Difference } from "../compare/comparison.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import { FindingRecords } from "../findings/records.ts";
import type { KnownBug } from "../findings/set/bug-set.ts";
import { readSaved, recordOfSaved, SAVED } from "../findings/set/saved.ts";
import { isDeterministic } from "../registry.ts";

export interface KnownBugs {
  readonly declarations: readonly Declaration[];
  /** A row for each script that has not passed in the working tree. */
  readonly rows: readonly Difference[];
  /** The bugs that only the working tree has. */
  readonly tracked: readonly TrackedFinding[];
}

/** Runs a round in a store that `fill` has prepared. */
type Play = (side: SideName, batches: readonly Batch[], fill: (store: string) => void) => Promise<Round>;

type Script = Pick<KnownBug, "record" | "further">;

const WORDS = { held: "passes", broken: "fails", "not checked": "not checked" } as const;

/** The bugs that are saved in this `folder` of the commit, and that the working tree has retired. */
export function retiredSince(folder: string, bugs: readonly KnownBug[]): readonly Script[] {
  return unlessThrown(() => readSaved(join(folder, SAVED)), [])
    .filter(({ id, retired }) => !retired && bugs.every(({ record }) => record.id !== id))
    .map((saved) => ({ record: recordOfSaved(saved, undefined), further: saved.further }));
}

/** A change may not both retire a bug and bring it back. But the `retired` bugs need not be checked. */
export async function compareScripts(
  known: readonly KnownBug[],
  retired: readonly Script[],
  tests: readonly Test[],
  play: Play,
): Promise<KnownBugs> {
  const bugs = [...known.filter(({ acceptance }) => acceptance === undefined), ...retired];
  const resultsOn = async (side: SideName, wanted: readonly Script[]) => {
    if (wanted.length === 0) return { results: [], findings: [] };
    // A script takes its settings from the tests, so a round needs one run of each.
    const isSimulatedOnly =
      wanted.every(({ record }) => isDeterministic({ place: record.backend })) &&
      tests.some(({ cell }) => isSimulated(cell));
    const batches = tests
      .filter(({ cell }) => !isSimulatedOnly || isSimulated(cell))
      .map((test) => ({ test, first: test.b.first, seeds: 1 }));
    const { summary } = await play(side, batches, (store) =>
      copyInto(new FindingRecords(store, { isForCheckout: true }), wanted),
    );
    const isWanted = ({ kind, name }: Declaration): boolean =>
      kind === "bug" && wanted.some(({ record }) => record.id === name);
    return { results: summary?.declarations?.filter(isWanted) ?? [], findings: summary?.tracked ?? [] };
  };
  const b = await resultsOn("b", bugs);
  const isFailing = ({ record }: Script): boolean =>
    b.results.some(({ name, result }) => name === record.id && result === "broken");
  const a = await resultsOn("a", bugs.filter(isFailing));
  const isDue = ({ name, result }: Declaration): boolean =>
    result === "broken" || retired.every(({ record }) => record.id !== name);
  const compared = b.results.filter(isDue).map((own) => {
    const before = a.results.find(({ name }) => name === own.name);
    const finding = b.findings.find(({ id }) => id === own.name);
    return { own, before, finding, declaration: declarationOf(own, before) };
  });
  return {
    declarations: compared.map(({ declaration }) => declaration),
    rows: compared.flatMap(({ own, before, declaration }): Difference[] =>
      own.result === "held"
        ? []
        : [
            {
              name: own.name,
              a: before ? WORDS[before.result] : "",
              b: WORDS[own.result],
              standing: declaration.result === "broken" ? "worse" : "other",
              ...(declaration.result === "not checked" && { doubt: declaration.why }),
            },
          ],
    ),
    tracked: compared.flatMap(
      ({ finding, declaration }) => (declaration.result === "broken" && finding) || [],
    ),
  };
}

/** A bug that both sides have does not make the working tree worse. */
function declarationOf(own: Declaration, before: Declaration | undefined): Declaration {
  const subject = { kind: "bug", name: own.name } as const;
  const step = "Run the suite without --against, and follow its advice.";
  if (own.result === "not checked")
    return notChecked(subject, `the script of ${own.name} has decided nothing: ${own.why}`, step);
  if (own.result === "held" || before?.result === "broken") return held(subject);
  return before?.result === "held"
    ? broken(subject, own.why)
    : notChecked(subject, `the script of ${own.name} fails, and cannot be tested on the commit`, step);
}

/** What nights have seen of a bug says nothing about either side. */
function copyInto(records: FindingRecords, bugs: readonly Script[]): void {
  for (const { record, further } of bugs) {
    records.write({ ...record, isSaved: undefined, gone: undefined, passed: undefined, campaigns: 0 });
    records.addLater(record.id, further);
  }
}
