/** Makes a finding of the failure of a stored run, so that it can be saved like any other. */
import { join } from "node:path";
import { failureOf } from "../../core/result/failure.ts";
import { playedFaults } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";
import { ATTACHED } from "../attached/backend.ts";
import type { Project } from "../project/config.ts";
import { isDeterministic } from "../registry.ts";
import { allowFlags, projectFlags, quote, repeatLine } from "../run/repeat-line.ts";
import type { StoredRun } from "../run/stored-run.ts";
import { WHOLE } from "../settings/shard.ts";
import { planOfStored } from "../store/open-run.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { assumedFor } from "./found-by.ts";
import type { Rate } from "./reproducer.ts";
import { reviewFindings, scopeOf } from "./review.ts";
import type { ReviewSession } from "./session.ts";
import { saveCommand } from "./set/save.ts";
import { settingsIn, withoutSettings } from "./settings.ts";
import { locationOf, Sightings, seenIn } from "./sightings.ts";

/** The command that saves the failure of a run, if it can be saved. */
export function saveCommandOf(run: StoredRun, store: string, project: Project): string | undefined {
  if (whyUnsavable(run) !== undefined) return undefined;
  const flags = [...projectFlags(project), ...allowFlags([run.plan], project)];
  return [saveCommand([quote(run.directory.path)], store), ...flags].join(" ");
}

function whyUnsavable({ plan, result }: Pick<StoredRun, "plan" | "result">): string | undefined {
  if (result.validity !== "invalid") return "has no violation; name a run that has failed";
  return plan.place === ATTACHED
    ? "ran on an attached cluster, where nights run no stored script; add its settings to your suite instead"
    : undefined;
}

/** Resolves to the ids of the findings that the run shows. A shrunk form takes the run's place. Rejects with UsageError. */
export async function recordRun(
  path: string,
  started: string,
  session: ReviewSession,
): Promise<readonly string[]> {
  const named = read(RunDirectory.open(path), session);
  const { location } = named.directory;
  const { original: from, shrunk: to } = isDeterministic(named.plan) ? named.directory.related() : {};
  const relative = from ?? to;
  const other = relative && read(RunDirectory.open(join(location.store, relative)), session);
  const isPair = other && isDeterministic(other.plan);
  const [original, small] = !isPair ? [named] : from ? [other, named] : [named, other];
  const { plan } = original;
  // A stored plan spells out every default, so what the user has set is what differs from those.
  const given = { ...assumedFor(plan).limits, ...settingsIn(withoutSettings(plan, {}, session.project)) };
  const failure = small && failureOf(small.result);
  const shrunk = small && failure && { ...small, failure, isCutShort: false, runs: 0, cpuSeconds: 0 };
  const sightings = new Sightings();
  const seen = seenIn(original);
  if (seen === undefined) throw new UsageError(`${path} names no violation; make the run again`);
  sightings.add(0, plan.workload, plan, { ...seen, stored: locationOf(original), shrunk });
  const scope = scopeOf(plan.system, plan.place, given, { started, shard: WHOLE });
  // The author of a script or a schedule may have chosen the most that the system is meant to survive.
  const keepsTimings = (): boolean => playedFaults(plan) !== undefined && !small;
  // With a rate, the whole run stays in reserve, in case its shrunk script decides nothing after a fix.
  const rateOf = (): Rate => ({ failed: 1, runs: 1 });
  const terms = { ...scope, command: "run", skipsProof: true, keepsTimings, rateOf } as const;
  const review = await reviewFindings(sightings.all, terms, session);
  return review.findings.map(({ id }) => id);
}

function read(directory: RunDirectory, { gate, project }: ReviewSession): StoredRun {
  const { path } = directory;
  const admitted = gate.admit(planOfStored(path), path);
  const { result, ...run } = directory.read();
  const why = result ? whyUnsavable({ ...run, result }) : "has not finished; name a run that has failed";
  if (why !== undefined || result === undefined) throw new UsageError(`${path} ${why}`);
  const repeat = repeatLine(admitted, directory, project);
  return { ...run, result, directory, report: directory.file("report"), repeat };
}
