/** Shrinks the findings of a real backend in the simulator, and looks for the simulated finding that is the same bug. */

import { unlessThrown } from "../../../core/attempt.ts";
import { symptomsAmong } from "../../../core/result/failure.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { resolve } from "../../run/resolve.ts";
import { type CrossChecked, crossCheck, isCrossCheckable } from "../../run/shrinking/cross-check.ts";
import type { ShrunkRun } from "../../run/shrunk-run.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Acceptance } from "../accepted.ts";
import type { Bug } from "../finding.ts";
import { explains } from "../pattern.ts";
import type { FindingRecord, FindingRecords } from "../records.ts";
import type { Scope } from "../review/scope.ts";
import { isInterrupted, type ReviewSession } from "../session.ts";
import { seenIn, sightingsOf } from "../sightings.ts";

/** Each finding costs several real runs, so a campaign shrinks at most so many. */
const MOST_SHRUNK = 5;

export class RealFindings {
  readonly #scope: Scope;
  readonly #session: ReviewSession;
  readonly #records: FindingRecords;
  readonly #budget: number;
  #shrunk = 0;

  /** `budget` is in CPU-seconds for each finding. */
  constructor(scope: Scope, session: ReviewSession, records: FindingRecords, budget: number) {
    this.#scope = scope;
    this.#session = session;
    this.#records = records;
    this.#budget = scope.shrinks && isCrossCheckable(scope, session.project) ? budget : 0;
  }

  /** Undefined unless a trial on a real backend has shown the bug, and no acceptance covers it. */
  async crossCheck({ cases, acceptance, excess }: Bug): Promise<CrossChecked | undefined> {
    const [example] = cases;
    const session = this.#session;
    if (example === undefined || (acceptance && !excess) || this.#budget === 0 || isInterrupted(session))
      return undefined;
    const { project, store, signal, queue } = session;
    const { plans, stored } = example;
    return bestEffort("the shrunk run", async () => {
      const plan = resolve(plans[0], project);
      if (!isCrossCheckable(plan, project) || ++this.#shrunk > MOST_SHRUNK) return undefined;
      const directory = stored && RunDirectory.find(stored.directory);
      return crossCheck(
        {
          plan,
          failures: symptomsAmong(cases.map(({ violation }) => violation.failure)),
          directory,
          repeat: stored?.repeat,
        },
        {
          ...{ project, store, signal, budget: this.#budget },
          whyNoRealRun: () => queue && "real clusters run only on the workers of the queue",
          progress: (best, cpuSeconds, budget) =>
            session.notify({ kind: "shrinking", best, cpuSeconds, budget }),
          onShrunk: (run) => session.notify({ kind: "shrunk", run }),
        },
      );
    });
  }

  /**
   * The id of the simulated finding that is the same bug. An equal signature does not show that. The evidence is one short
   * plan that fails on both backends, and whose simulated run belongs to that finding.
   */
  sameAs({ record, cases, failing }: Bug, checked: CrossChecked | undefined): string | undefined {
    if (checked?.confirmed && checked.simulated) return this.#explaining(checked.simulated)?.id;
    if (record?.sameAs === undefined) return undefined;
    // What still fails after the simulated finding was fixed is another bug.
    const isAbsent = cases.length === 0 && failing === undefined;
    return isAbsent || (!record.gone && this.#open(record.sameAs)) ? record.sameAs : undefined;
  }

  /** A suite shows both findings under the id of the simulated one, so accepting that id accepts both. */
  acceptanceOf(sameAs: string | undefined): Acceptance | undefined {
    const { accepted, command } = this.#scope;
    const entry = command === "suite" ? accepted.find(({ id }) => id === sameAs) : undefined;
    // How often the bug fails in the simulator says nothing about real nodes.
    const severity = entry?.severity && { ...entry.severity, test: undefined, script: undefined };
    return entry && this.#open(entry.id) && { ...entry, severity, headline: undefined };
  }

  #explaining(run: ShrunkRun): FindingRecord | undefined {
    const sightings = sightingsOf(seenIn(run), run.plan, run.plan);
    const [latest] = (unlessThrown(() => this.#records.ids()) ?? [])
      .flatMap((id) => this.#open(id) ?? [])
      .filter(({ system, backend }) => system === run.plan.system && backend === run.plan.place)
      .filter(({ patterns }) => patterns.some((each) => sightings.some((seen) => explains(each, seen))))
      .sort((a, b) => Number(a.last < b.last) - Number(a.last > b.last));
    return latest;
  }

  /** The review has already warned of a record that cannot be read. */
  #open(id: string): FindingRecord | undefined {
    const record = unlessThrown(() => this.#records.read(id));
    return record?.gone === undefined ? record : undefined;
  }
}
