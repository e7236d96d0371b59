/** The bugs of a project: those in the store, those that are saved in the repository, and those that are accepted. */
import { isDeepStrictEqual } from "node:util";
import { unlessThrown } from "../../../core/attempt.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { bestEffort } from "../../run/best-effort.ts";
import { ACCEPTED, type Acceptance, readAccepted } from "../accepted.ts";
import { type FindingRecord, FindingRecords, reproducersIn } from "../records.ts";
import type { StoredPlan } from "../reproducer.ts";
import { sorted } from "../traits.ts";
import { removedBugs } from "./removed.ts";
import { readSaved, recordOfSaved, SAVED, type SavedBug } from "./saved.ts";

export interface KnownBug {
  readonly record: FindingRecord;
  /** The file that has its script. */
  readonly source: string;
  /** Its other scripts, which have to pass too. */
  readonly further: readonly StoredPlan[];
  readonly stored: FindingRecord | undefined;
  readonly saved: SavedBug | undefined;
  readonly acceptance: Acceptance | undefined;
  /** Its entry among the accepted findings, if the record says that this entry has `lapsed`. */
  readonly lapsed: Acceptance | undefined;
}

export interface BugSet {
  readonly bugs: readonly KnownBug[];
  /** The ids that a new bug must not get. Those of retired bugs are among them. */
  readonly taken: ReadonlySet<string>;
}

/** Ids that an error lists. */
const NAMED = 10;

/**
 * Unless it `retires` bugs, every record of the store counts. Warns of a record that cannot be read. Throws UsageError if a
 * file of the repository is damaged.
 */
export function readBugs(store: string, accepted = readAccepted(), retires = true): BugSet {
  const [records, present] = [new FindingRecords(store), readSaved()];
  const ids = bestEffort("the earlier findings", () => records.ids()) ?? [];
  const allStored = ids.flatMap((id) => bestEffort(`the record of ${id}`, () => records.read(id)) ?? []);
  const allSaved = [...present, ...removedBugs(present)];
  const all = sorted([...allStored, ...allSaved, ...accepted].map(({ id }) => id));
  const bugs = all.flatMap((id): KnownBug[] => {
    const own = <Entry extends { id: string }>(entries: readonly Entry[]) =>
      entries.find((each) => each.id === id);
    const [stored, saved, entry] = [own(allStored), own(allSaved), own(accepted)];
    const hasLapsed = entry && stored?.lapsed === hashLabel(0, JSON.stringify([entry.reason, entry.date]));
    const [acceptance, lapsed] = hasLapsed ? [undefined, entry] : [entry];
    if (retires && saved?.retired && !acceptance) return [];
    const kept = saved ? recordOfSaved(saved, stored) : stored;
    const read = acceptance ? recordOfAccepted(acceptance, kept) : (kept as FindingRecord);
    const later = unlessThrown(() => records.readLater(id), []);
    const further = without([...later, ...scriptOf(stored), ...(saved?.further ?? [])], scriptsIn(read));
    const source = saved?.file ?? (stored ? records.fileOf(id) : ACCEPTED);
    return [{ record: read, source, further, stored, saved, acceptance, lapsed }];
  });
  return { bugs, taken: new Set([...ids, ...all]) };
}

/** `name` is an id as a user may type it. Throws UsageError. */
export function requireBug(name: string, store: string): KnownBug {
  const [id, records] = [`F-${name.trim().toLowerCase().replace(/^f-/, "")}`, new FindingRecords(store)];
  if (records.ids().includes(id)) records.read(id);
  const { bugs, taken } = readBugs(store);
  const bug = bugs.find(({ record }) => record.id === id);
  if (bug !== undefined) return bug;
  if (taken.has(id))
    throw new UsageError(
      `${id} is retired; to test it again, remove the line "retired: true" from its file in ${SAVED}`,
    );
  const known = bugs.map(({ record }) => record.id);
  const fromCi = `If a CI job found ${id}, first download its artifact "store" into store/`;
  throw new UsageError(
    known.length === 0
      ? `${records.path} has no findings; run a hunt first, or name its store with --store. ${fromCi}`
      : `${records.path} has no finding ${id}; it has ${known.slice(0, NAMED).join(", ")}${known.length > NAMED ? " and more" : ""}. ${fromCi}`,
  );
}

/** Whether a script of the bug is in no saved file. An acceptance does not count, since its entry is deleted after the fix. */
export function isUnsaved({ record, further, saved }: KnownBug): boolean {
  if (saved !== undefined) return saved.isRemoved ?? without(further, saved.further).length > 0;
  return record.plans.length > 0;
}

/** Writes a bug's record. The script that the store had is kept as a further one, unless the record has it too. */
export function keepRecord(records: FindingRecords, record: FindingRecord, replaced?: FindingRecord): void {
  records.addLater(record.id, without(scriptOf(replaced), scriptsIn(record)));
  records.write(record);
}

/** Adds the bugs of another store, such as that of a shard. What cannot be read there is that store's to report. */
export function adoptBugs(from: string, store: string): void {
  const [others, records] = [new FindingRecords(from), new FindingRecords(store)];
  for (const id of unlessThrown(() => others.ids(), [])) {
    const other = unlessThrown(() => others.read(id));
    if (other === undefined) continue;
    bestEffort(`the record of ${id}`, () => {
      const own = records.ids().includes(id) ? records.read(id) : undefined;
      records.addLater(
        id,
        unlessThrown(() => others.readLater(id), []),
      );
      keepRecord(records, own ?? other, other);
    });
  }
}

/** Only the file decides what is accepted. The store adds how often the finding was seen. */
function recordOfAccepted(acceptance: Acceptance, own: FindingRecord | undefined): FindingRecord {
  const { id, system, backend, patterns, headline = "", plan, rate, date: first = "" } = acceptance;
  const kept = { plans: plan ? [plan] : [], reproducers: plan && rate && [{ plan, ...rate }] };
  const unseen = { first, last: first, campaigns: 0, trials: 0, misses: 0 };
  const known = own ?? { headline, ...kept, isProven: false, given: 0, ...unseen };
  return { ...known, id, system, backend, patterns };
}

function scriptOf(record: FindingRecord | undefined): StoredPlan[] {
  return record === undefined
    ? []
    : reproducersIn(record)
        .slice(0, 1)
        .map(({ plan }) => plan);
}

function scriptsIn(record: FindingRecord): StoredPlan[] {
  return [...record.plans, ...reproducersIn(record).map(({ plan }) => plan)];
}

/** Each of the plans once, except the `others`. */
function without(plans: readonly StoredPlan[], others: readonly StoredPlan[]): StoredPlan[] {
  const [own, rest] = [plans, others].map((all): StoredPlan[] => JSON.parse(JSON.stringify(all))) as [
    StoredPlan[],
    StoredPlan[],
  ];
  return own.filter((plan, i) =>
    [...rest, ...own.slice(0, i)].every((other) => !isDeepStrictEqual(other, plan)),
  );
}
