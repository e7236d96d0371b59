/** Whether a suite runs several real clusters at once on this machine. */

import type { Needs } from "../executor/open.ts";
import { clusterJobs } from "../executor/room.ts";
import type { Session } from "../session.ts";
import { type Cell, isSimulated, type Suite } from "./suite.ts";

/**
 * Only containers are sure to share no port and no file with another cluster. Each cluster also needs a worker thread,
 * or the checking of one run would hold up the clients of the others.
 */
export function runsSideBySide(cells: readonly Cell[], { sources, queue }: Session): boolean {
  const real = cells.filter((cell) => cell.impossible === undefined && !isSimulated(cell));
  return sources !== undefined && queue === undefined && real.every(({ plan }) => plan.place === "docker");
}

/**
 * Clusters mostly wait, so a suite of containers runs as many at once as a hunt does. If a slowdown fails the night, or a
 * load takes all the CPU that it gets, even a second cluster starts only while the machine has room.
 */
export function jobsOf(
  { maxSlowdown }: Pick<Suite, "maxSlowdown">,
  cells: readonly Cell[],
  session: Session,
): Pick<Needs, "jobs" | "fewestJobs"> {
  if (cells.some(isSimulated)) return {};
  const dependsOnCpu = maxSlowdown !== undefined || cells.some(({ plan }) => plan.rate === 0);
  if (dependsOnCpu || !runsSideBySide(cells, session)) return { fewestJobs: 1 };
  const { jobs, fewestJobs } = clusterJobs();
  // Each job has a thread, whose start takes a CPU-second from the first boots.
  const trials = cells.reduce((sum, cell) => sum + (cell.untilBudget ? Infinity : cell.seeds.length), 0);
  // A suite often has few runs, so a run that waits for room during the first boots would delay the whole suite.
  return { jobs: session.jobs ?? Math.max(1, Math.min(jobs, trials)), fewestJobs: fewestJobs + 1 };
}
