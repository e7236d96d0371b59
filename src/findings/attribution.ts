/**
 * Decides which violations count when a fix is tested. Each does, unless another finding explains it. That finding must be
 * accepted, or its own script must not pass. Otherwise two findings with one partial fix could each be blamed for the other.
 */
import type { PlanInput } from "../../core/plan.ts";
import { explains } from "./pattern.ts";
import type { Question } from "./question.ts";
import { recheck } from "./recheck.ts";
import type { FindingRecord } from "./records.ts";
import type { ReviewSession } from "./session.ts";
import { readBugs } from "./set/bug-set.ts";
import { settingsOf } from "./settings.ts";
import type { Sighting } from "./sightings.ts";

/** The bug that is asked about. */
type Subject = Pick<Question, "id" | "signatures"> & {
  readonly plan: Pick<PlanInput, "system" | "workload" | "place">;
};

interface Known {
  readonly record: FindingRecord;
  readonly isAccepted: boolean;
  /** Whether its script passes, once that has been tested. */
  passes?: boolean;
}

/** The limit for testing the script of another finding. */
const RECHECK_CPU_SECONDS = 15;

export class Attribution {
  readonly #question: Subject;
  readonly #given: PlanInput;
  readonly #session: ReviewSession;
  /** One violation for each other finding that has explained any, by its id. */
  readonly explained = new Map<string, Sighting>();
  #known: readonly Known[] | undefined;
  #twin: FindingRecord | undefined;

  /** `given` has the settings of the runs. */
  constructor(question: Subject, given: PlanInput, session: ReviewSession) {
    this.#question = question;
    this.#given = given;
    this.#session = session;
  }

  /** An open finding of another backend that has explained the bug's own violation. The two findings may be one bug. */
  get twin(): FindingRecord | undefined {
    return this.#twin;
  }

  /**
   * The first of the sightings that counts, or rather one that `isOwn`. This may run scripts, so no simulation may be under
   * way in this thread.
   */
  async firstCounting(sightings: readonly Sighting[]): Promise<Sighting | undefined> {
    for (const sighting of sightings.toSorted((a, b) => Number(this.isOwn(b)) - Number(this.isOwn(a)))) {
      const finding = await this.#findingOf(sighting);
      if (finding === undefined) return { ...sighting, given: this.#given };
      if (!this.explained.has(finding)) this.explained.set(finding, sighting);
    }
    return undefined;
  }

  /** Whether a sighting is known not to count, without running anything. */
  isForeign(sighting: Sighting): boolean {
    return this.#explaining(sighting).some(({ isAccepted, passes }) => isAccepted || passes === false);
  }

  /** Whether the bug has shown under the same name. A report may give only the name of its checker. */
  isOwn({ violation: { signature, failure } }: Sighting): boolean {
    const { signatures } = this.#question;
    const names = [signature, failure.anomaly, failure.checker];
    return signatures.length === 0 || signatures.some((own) => names.includes(own));
  }

  async #findingOf(sighting: Sighting): Promise<string | undefined> {
    for (const known of this.#explaining(sighting)) {
      if (known.isAccepted) return known.record.id;
      const { record } = known;
      const terms = { given: this.#given, source: record.id, cpuSeconds: RECHECK_CPU_SECONDS };
      known.passes ??= (await recheck(record, terms, this.#session)).state === "gone";
      if (known.passes) continue;
      const { plan, signatures } = this.#question;
      if (record.backend !== plan.place && signatures.includes(sighting.violation.signature))
        this.#twin ??= record;
      return record.id;
    }
    return undefined;
  }

  #explaining(sighting: Sighting): Known[] {
    this.#known ??= this.#read();
    const seen = { ...sighting, settings: settingsOf(this.#given, sighting.plans[0]) };
    return this.#known.filter(
      ({ record: { patterns, backend } }) =>
        ["simulated", sighting.plans[0].place].includes(backend) &&
        patterns.some((pattern) => explains(pattern, seen)),
    );
  }

  #read(): Known[] {
    const { id, plan, signatures } = this.#question;
    const { bugs } = readBugs(this.#session.store);
    // A scenario or a run does not say which finding it came from, so that may be any finding with its signature.
    const mayBeOwn = ({ patterns }: FindingRecord): boolean =>
      id === undefined &&
      (signatures.length === 0 || patterns.some(({ signature }) => signatures.includes(signature)));
    const isOpen = (record: FindingRecord): boolean =>
      record.gone === undefined && record.plans.length > 0 && !mayBeOwn(record);
    return bugs
      .filter(
        ({ record, acceptance }) =>
          record.id !== id && record.system === plan.system && (acceptance || isOpen(record)),
      )
      .map(({ record, acceptance }) => ({ record, isAccepted: acceptance !== undefined }))
      .sort((a, b) => Number(b.isAccepted) - Number(a.isAccepted));
  }
}
