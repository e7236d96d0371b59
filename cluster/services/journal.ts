/** Whether the nodes of a run write journals. */
import type { Plan, PlanInput } from "../../core/plan.ts";
import type { Omission } from "../../core/scope.ts";
import type { RealSystem } from "./program.ts";

type Settings = Pick<Plan, "place"> & Pick<PlanInput, "measuredLoad" | "arrivalProcess">;

/** The backends that collect a file from each node. */
const COLLECTING: readonly string[] = ["docker", "processes", "ssh"];

/** Why nodes that can write journals do not, if that is so. */
export function whyNoJournals({
  place,
  measuredLoad,
  arrivalProcess,
}: Settings): Omit<Omission, "what"> | undefined {
  if (!COLLECTING.includes(place))
    return { why: `backend ${place} collects no journals`, remedy: "Run with `--place docker`." };
  return measuredLoad === true || arrivalProcess === "steady"
    ? { why: "writing journals would slow down a load that is measured", isRoutine: true }
    : undefined;
}

export function writesJournals({ journal }: Pick<RealSystem, "journal">, plan: Settings): boolean {
  return journal !== undefined && whyNoJournals(plan) === undefined;
}
