/** The situations that a hunt has reached and missed, in the words of its page. */
import type { Omission } from "../../../core/scope.ts";
import { capital } from "../../../reports/html/format.ts";
import { nameOfCases } from "../../../reports/scope/cases.ts";
import type { Situation, SituationGroup } from "../../../reports/summary/situations.ts";
import { sites } from "../../../systems/raftkv/coverage-points.ts";
import { builtins, faultsFor } from "../../registry.ts";
import { MILESTONES } from "../explore/scripts/drawn/reached.ts";
import type { Covered, HuntSummary } from "./summary.ts";

type Described = readonly { readonly name: string; readonly summary?: string }[];

export function situationsOf({ system, scope, coverage, accounts, explored }: HuntSummary): SituationGroup[] {
  const { faults, functions, workloads, points, pointRuns = {}, milestones = [] } = coverage;
  const builtin = builtins.systems.find(({ name }) => name === system);
  const uses = accounts?.uses;
  const operations = uses?.filter(({ kind }) => kind === "operation");
  const hasSeveral = workloads.covered.length + workloads.missed.length > 1;
  return [
    {
      title: "Faults",
      unit: "times that it took effect",
      warnsOfRare: true,
      situations: described(
        builtin ? faultsFor(builtin) : builtins.faults,
        uses?.filter(({ kind }) => kind !== "operation") ?? listedIn(faults),
      ),
    },
    {
      title: "Inside the system",
      unit: "runs",
      situations: [
        ...MILESTONES.flatMap((what): Situation[] => {
          const missed = scope.notTried.find((each) => each.what === what);
          if (missed) return [{ name: capital(what), note: missed.why, count: 0 }];
          return milestones.includes(what) ? [{ name: capital(what), count: undefined }] : [];
        }),
        ...described(system === "raftkv" ? sites : [], listedIn(points, new Map(Object.entries(pointRuns)))),
      ],
    },
    {
      title: "Scripted cases",
      unit: "runs",
      situations: Object.entries(explored?.events ?? {}).map(([kind, count]) => ({
        name: capital(nameOfCases(kind, 2)),
        count,
      })),
    },
    {
      title: "Operations",
      unit: "times that it succeeded",
      warnsOfRare: true,
      situations: [
        ...(operations?.map(({ name, workload, count }) => ({
          name: hasSeveral ? `${name} in ${workload}` : name,
          count,
        })) ?? listedIn(functions)),
        ...workloads.missed.map((name) => ({ name: `The workload ${name}`, count: 0 })),
      ],
    },
  ];
}

/** Whether the situations show the omission as something that was never reached. */
export function isAmongSituations({ coverage }: HuntSummary, { kind, what, isRequired }: Omission): boolean {
  if (isRequired) return false;
  if (kind === "fault") return coverage.faults.missed.includes(what);
  return MILESTONES.includes(what) || coverage.points.missed.includes(what);
}

/** Adds the summaries, and takes the order of `all`, which begins with the most basic. The user's own names come first. */
function described(all: Described, situations: readonly Situation[]): Situation[] {
  const position = (situation: Situation): number => all.findIndex(({ name }) => name === situation.name);
  return situations
    .toSorted((a, b) => position(a) - position(b))
    .map((each) => ({ ...each, note: all[position(each)]?.summary }));
}

function listedIn({ covered, missed }: Covered, counts?: ReadonlyMap<string, number>): Situation[] {
  return [
    ...covered.map((name) => ({ name, count: counts?.get(name) })),
    ...missed.map((name) => ({ name, count: 0 })),
  ];
}
