/** How a search divides its work among the workloads of a store. */

/** The work of the first workload's scripts, for each unit that a hunt gives to the random trials of one workload. */
const OF_FIRST = 4;
/** The same for each further workload of a store that has few. */
const OF_EACH_OTHER = 3;
/** The same for all further workloads together, if a store has many, as etcd's API has. */
const OF_ALL_OTHERS = 2;
const FEW_WORKLOADS = 6;

export function hasFewWorkloads(count: number): boolean {
  return count <= FEW_WORKLOADS;
}

/** The share of the workload at this position among so many. */
export function shareOfWorkload(position: number, count: number): number {
  return position === 0 ? OF_FIRST : hasFewWorkloads(count) ? OF_EACH_OTHER : OF_ALL_OTHERS / (count - 1);
}

/** The work of all scripts of a hunt, for each unit that all its random trials get. */
export function scriptsPerTrial(workloads: number): number {
  return (OF_FIRST + (workloads - 1) * shareOfWorkload(1, workloads)) / workloads;
}
