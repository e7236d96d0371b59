/**
 * Which findings are open in a series of nights. Both the nights and the records of the findings say so, and either is
 * enough, because users prune old nights and delete damaged files.
 */

import { split } from "shlex";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import { isEqual } from "../../../findings/pattern.ts";
import type { FindingRecord, FindingRecords } from "../../../findings/records.ts";
import { isNamed } from "../../../findings/violation.ts";
import { bestEffort } from "../../../run/best-effort.ts";
import type { SuiteDirectory } from "../directory.ts";
import { findingsIn } from "../summary.ts";
import type { Past } from "./past.ts";

type Identity = Pick<TrackedFinding, "id" | "patterns">;
type Tracking = NonNullable<FindingRecord["suites"]>[number];
type Mention = TrackedFinding & { readonly night: string };

/** What the series knew of an open finding before tonight. */
export type OpenFinding = Pick<Tracking, "cells" | "appeared" | "known"> & Pick<TrackedFinding, "seen">;

export class Memory {
  readonly #tonight: SuiteDirectory;
  readonly #store: FindingRecords;
  readonly #records: readonly FindingRecord[];
  /** What the nights of the series, and those of the main series, have said. The newest comes first. */
  readonly #mentions: readonly Mention[];
  readonly #mainMentions: readonly Mention[];
  /** The ids that the nights of any series have. */
  readonly #mentioned: ReadonlySet<string>;

  /** A shard has no `past`, and leaves the earlier findings to the merge. */
  constructor(tonight: SuiteDirectory, past: Past | undefined, store: FindingRecords) {
    this.#tonight = tonight;
    this.#store = store;
    // What cannot be read here keeps the night from passing, in unreadable.ts.
    const ids = (past && unlessThrown(() => store.ids())) ?? [];
    this.#records = ids.flatMap((id) => unlessThrown(() => store.read(id)) ?? []);
    this.#mentions = mentionsIn(past?.nights);
    this.#mainMentions = mentionsIn(past?.mainNights);
    this.#mentioned = new Set(mentionsIn(past?.all).map(({ id }) => id));
  }

  /** The findings that tonight has to account for. */
  get openRecords(): readonly FindingRecord[] {
    return this.#records.filter((record) => this.open(record));
  }

  open(finding: Identity): OpenFinding | undefined {
    const [last, ...older] = this.#mentions.filter((each) => isOf(each, finding));
    const record = this.isBorrowed(finding) ? undefined : this.#records.find(({ id }) => id === finding.id);
    const own = record?.suites?.find((each) => this.#isOwn(each));
    const tracking = own ?? (last === undefined ? record && this.#inherited(record) : undefined);
    // A night that is resumed decides again.
    if (record && tracking && (!tracking.isGone || tracking.night === this.#tonight.started))
      return { ...tracking, seen: seenOf(record) };
    if (last === undefined || last.state === "gone" || last.night <= (own?.night ?? "")) return undefined;
    // Release 0.7 skipped some nights, and the nights after them lack the commits.
    const dated = [last, ...older].find(({ appeared, seen }) => appeared && seen.first === last.seen.first);
    return { cells: last.cells ?? [], seen: last.seen, known: last.known, appeared: dated?.appeared };
  }

  /** Whether tonight is an experiment, and the main series tracks this finding. */
  isBorrowed(finding: Identity): boolean {
    const { suite, overrides = [] } = this.#tonight;
    const { suites = [] } = this.#records.find(({ id }) => id === finding.id) ?? {};
    const isOfPlainNights = suites.some((each) => each.name === suite.name && each.overrides.length === 0);
    return (
      (overrides.length > 0 && isOfPlainNights) || this.#mainMentions.some((each) => isOf(each, finding))
    );
  }

  isOpenInMain(finding: Identity): boolean {
    return (this.#mainMentions.find((each) => isOf(each, finding))?.state ?? "gone") !== "gone";
  }

  /** Adds what tonight says of these findings to their records. */
  remember(findings: readonly TrackedFinding[]): void {
    for (const finding of findings) {
      const { id, state, cells = [], appeared, known } = finding;
      const isGone = state === "gone";
      if (this.isBorrowed(finding) || (isGone && !this.open(finding))) continue;
      bestEffort(`the record of ${id}`, () => {
        // An accepted finding that this store has never seen has no record.
        if (!this.#store.ids().includes(id)) return;
        const { suites = [], ...record } = this.#store.read(id);
        const tracking = { ...trackingBy(this.#tonight), isGone, cells, appeared, known };
        this.#store.write({ ...record, suites: [tracking, ...suites.filter((each) => !this.#isOwn(each))] });
      });
    }
  }

  #isOwn({ name, overrides }: Tracking): boolean {
    return name === this.#tonight.suite.name && isEqual(overrides, this.#tonight.overrides ?? []);
  }

  /** The suite's file identifies a suite that was renamed, and is all that the records of release 0.7 have. */
  #inherited({ id, suites, suite, gone, last }: FindingRecord): Tracking | undefined {
    const { origin, overrides = [] } = this.#tonight;
    if (origin === undefined) return undefined;
    if (suites) return suites.find((each) => each.file === origin && isEqual(each.overrides, overrides));
    if (this.#mentioned.has(id)) return undefined;
    if (suite?.file !== origin || !isEqual(suite.set, assignmentsIn(overrides))) return undefined;
    return { ...trackingBy(this.#tonight), night: last, isGone: gone !== undefined, cells: [suite.cell] };
  }
}

export function trackingBy({
  suite,
  origin,
  overrides = [],
  started,
}: SuiteDirectory): Omit<Tracking, "isGone" | "cells"> {
  return { name: suite.name, file: origin, overrides, night: started };
}

/** The values of the flags `--set`. */
export function assignmentsIn(overrides: readonly string[]): string[] {
  return overrides
    .map((flag) => split(flag))
    .flatMap(([flag, value = ""]) => (flag === "--set" ? value : []));
}

export function seenOf({ first, last, campaigns, trials }: FindingRecord): TrackedFinding["seen"] {
  return { first, last, campaigns, trials };
}

function mentionsIn(nights: Past["nights"] = []): readonly Mention[] {
  // The first releases gave findings no ids, and knew them only from one night to the next.
  return nights.flatMap(({ outcome }, i) =>
    findingsIn(outcome).flatMap((each) =>
      each.id !== "" || i === 0 ? { ...each, night: outcome.started } : [],
    ),
  );
}

function isOf(mention: Mention, { id, patterns }: Identity): boolean {
  return mention.id ? mention.id === id : patterns.some((each) => isNamed(each, mention.signature));
}
