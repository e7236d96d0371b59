/** Explores the futures of a stored run, and writes their page into its directory. */
import { join } from "node:path";
import { cpuClock } from "../../cluster/cpu-time.ts";
import type { Plan } from "../../core/plan.ts";
import type { Moment } from "../../core/result/cause.ts";
import { type Futures, rise } from "../../core/result/futures.ts";
import { nameOf } from "../../reports/explain/name.ts";
import { type Happening, happened, renderFutures } from "../../reports/pages/futures.ts";
import type { Project } from "../project/config.ts";
import { explore } from "../search/shrink/futures.ts";
import type { RunDirectory } from "../store/run-directory.ts";
import { writeWhole } from "../store/run-files.ts";
import { repeatLine } from "./repeat-line.ts";
import { storedStory } from "./run-report.ts";
import { runInMemory } from "./stored-run.ts";

export interface StoredFutures extends Futures {
  /** The name that the failure has in the run's report, such as "Stale read". */
  readonly name: string;
  /** The events of the interval in which the probability of failure rises most. */
  readonly happenings: readonly Happening[];
  readonly page: string;
}

/** `plan` is that of `directory`, as the gate has admitted it. `budget` is in CPU-seconds. Throws UsageError. */
export async function exploreAndStore(
  plan: Plan,
  directory: RunDirectory,
  project: Project,
  budget: number,
  progress?: (moments: readonly Moment[], cpuSeconds: number) => void,
): Promise<StoredFutures> {
  const spent = cpuClock();
  const futures = await explore(plan, {
    run: (future) => runInMemory(future, project),
    spent: () => spent() / budget,
    progress: (moments) => progress?.(moments, spent()),
  });
  const finished = directory.readMasked();
  const page = join(directory.path, "futures.html");
  const headline = storedStory(directory.path, project, {})?.headline;
  const { checker, anomaly } = futures.failure;
  const name = nameOf({ signature: `${checker}: ${anomaly}`, headline });
  writeWhole(page, await renderFutures({ ...futures, name }, finished, repeatLine(plan, directory, project)));
  const { from, to } = rise(futures.moments);
  return { ...futures, name, happenings: happened(finished, from.at, to.at), page };
}
