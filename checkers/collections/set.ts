/**
 * A set to which elements are added, and whose reads return the whole set.
 *
 * An element is *known* from the moment its add was acknowledged, or a read that contained it completed. Every
 * read invoked later must contain it. It is *stable* if from some moment on all reads do, *lost* if from some moment
 * on none does; the evidence tells how long after it was known that moment came. After Jepsen's set-full
 * (jepsen/src/jepsen/checker.clj).
 *
 * An unfinished history lacks the final reads, so an element that its last read lacks may yet return. That anomaly has
 * the fact `mayReturn`. Its name is still "lost element", so that an early end does not make one bug two findings.
 *
 * Where reads may lag behind, everybody must have caught up in the end: an element is lost if anybody's last read
 * lacks it.
 *
 * A *regular* read, such as a scan of several shards, is no snapshot. It must contain the elements whose adds were
 * acknowledged before it began, but not those that only another read has shown. It may return an element twice.
 *
 * Once a `delete` of an element has been invoked, deletes.ts decides which reads must contain the element.
 *
 * If each element of a linearizable set is right, set-order.ts searches for one order of all operations.
 */
import type { Anomaly, Budget, Checker, Facts } from "../../core/checker.ts";
import type { History, Operation, OperationOf } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { Replicas } from "../convergence/replicas.ts";
import { Delays } from "../delays.ts";
import { Findings, lastRight, who } from "../findings.ts";
import { causalReverse } from "../ordering/causal-reverse.ts";
import { narrowed, type Outcome, unsearched, withinSteps } from "../ordering/single-order.ts";
import { checkDeleted, firstDeletes, ignoredDeletes } from "./deletes.ts";
import { doubtOfEarly, doubtOfEnd, lastReads } from "./last-reads.ts";
import { orderOfSet } from "./set-order.ts";

export type SetSignature = {
  /** Elements are integers. */
  add: { in: number; out: null };
  read: { in: null; out: readonly number[] };
};

export interface SetCheckerOptions {
  /** False if reads may lag behind: a stale read is then counted, but is no anomaly unless it is a last one. */
  readonly linearizable: boolean;
  /** If true, reads that are not linearizable must still be regular: they have all that was acknowledged before them. */
  readonly regular?: boolean;
  /** If reads may lag, these say by when they must have caught up. Without them, the last reads must. */
  readonly replicas?: Replicas<SetSignature>;
  /** If true, a read may have an element once for each of its adds, as that of a store which keeps a list does. */
  readonly allowsCopies?: boolean;
  /** True if the checker `causal-reverse` runs too. What that checker finds is then not reported a second time. */
  readonly leavesCausalReverse?: boolean;
}

type Add = OperationOf<SetSignature, "add">;
type Read = OperationOf<SetSignature, "read">;
type Answered = Read & { readonly type: "ok" };

/** What became of one element. */
interface Element {
  readonly value: number;
  /** Its first add that did not fail, if any, and how many of those it has. */
  add: Add | undefined;
  adds: number;
  firstRead: Read | undefined;
  /** The read whose elements were counted last among those that have it, and how often that read has it. */
  countedIn: Read | undefined;
  copies: number;
  /** The first add or read that showed it, and its completion; every read invoked later must have it. */
  knownBy: Add | Read | undefined;
  knownAt: number;
  knownTime: Nanos;
  /** The invocation of its first delete that did not fail. A read that completes later may lack it. */
  deletedAt: number;
  /** Of the reads invoked after `knownAt`: the one with it that completed last. */
  present: Read | undefined;
  /** Of the same reads: the first and the last invoked that lack it. */
  firstAbsent: Read | undefined;
  lastAbsent: Read | undefined;
  /** The first of them that lacks it and began after `present` had completed. */
  firstGone: Answered | undefined;
}

/** `gone` is the read that proves it. */
interface Loss {
  readonly element: Element;
  readonly gone: Answered;
  /** The last read of another node that has the element, so that the replicas have diverged. */
  readonly kept: Answered | undefined;
}

class Elements {
  readonly #byValue = new Map<number, Element>();

  get(value: number): Element {
    let element = this.#byValue.get(value);
    if (element === undefined) {
      element = {
        value,
        add: undefined,
        adds: 0,
        firstRead: undefined,
        countedIn: undefined,
        copies: 0,
        knownBy: undefined,
        knownAt: Number.POSITIVE_INFINITY,
        knownTime: Number.POSITIVE_INFINITY,
        deletedAt: Number.POSITIVE_INFINITY,
        present: undefined,
        firstAbsent: undefined,
        lastAbsent: undefined,
        firstGone: undefined,
      };
      this.#byValue.set(value, element);
    }
    return element;
  }

  get all(): readonly Element[] {
    return [...this.#byValue.values()];
  }
}

export function setChecker({
  linearizable,
  regular,
  replicas,
  allowsCopies = false,
  leavesCausalReverse = false,
}: SetCheckerOptions): Checker<SetSignature> {
  const isRegular = regular === true && !linearizable;
  const isFresh = linearizable || isRegular;
  return {
    name: "set",
    check(history: History<SetSignature>, budget: Budget) {
      const findings = new Findings();
      const elements = new Elements();
      const mayReturn = history.columns.unfinished === true;
      const freshness = isRegular ? "set: regular reads" : "set: linearizability";
      const counts = {
        added: 0,
        failed: 0,
        unknown: 0,
        recovered: 0,
        neverRead: 0,
        stable: 0,
        stale: 0,
        lost: 0,
      };
      /** From the time when an element was known: until it was in all reads, until it was in none. */
      const untilStable = new Delays();
      const untilLost = new Delays();

      for (const add of history.byFunction("add")) {
        const element = elements.get(add.input);
        if (add.type === "ok") noteKnown(element, add);
        if (add.type !== "fail") element.adds++;
        if (element.add !== undefined && element.add.type !== "fail") continue;
        element.add = add;
        counts[add.type === "ok" ? "added" : add.type === "fail" ? "failed" : "unknown"]++;
      }
      const reads = history.byFunction("read").filter((read) => read.type === "ok");
      for (const read of reads) noteSeen(read, elements, allowsCopies, isRegular ? undefined : findings);
      for (const [value, { invokeIndex }] of firstDeletes(history))
        elements.get(value).deletedAt = invokeIndex;
      for (const element of elements.all) {
        checkOrigin(element, findings);
        if (element.firstRead !== undefined && element.add?.type === "info") counts.recovered++;
      }
      noteAbsences(elements, reads);
      const { due: last, early } = isFresh ? { due: reads, early: [] } : lastReads(history, replicas);
      checkDeleted(
        history,
        last,
        linearizable ? "linearizable" : isRegular ? "regular" : "eventual",
        findings,
      );
      const missing = isFresh ? undefined : missingIn(last, elements.all, replicas === undefined);

      const ends = isFresh ? [] : last.map((read) => [read, new Set(read.output)] as const);

      let checked = 0;
      const losses: Loss[] = [];
      for (const element of elements.all) {
        if (element.add === undefined || element.add.type === "fail") continue;
        if (element.present === undefined && element.lastAbsent === undefined) {
          if (element.knownAt !== Number.POSITIVE_INFINITY) counts.neverRead++;
          continue;
        }
        checked++;
        const gone = missing === undefined ? element.firstGone : missing.get(element);
        if (gone !== undefined) {
          const kept = ends.find(([{ node }, values]) => node !== gone.node && values.has(element.value));
          losses.push({ element, gone, kept: kept?.[0] });
        }
        const fate = gone && !mayReturn ? "lost" : element.firstAbsent === undefined ? "stable" : "stale";
        if (fate === "stale" && isFresh && !gone) reportStale(element, findings, freshness);
        counts[fate]++;
        const { knownTime, present, lastAbsent } = element;
        if (fate === "lost") untilLost.add(Math.max(0, (present?.completeTime ?? knownTime) - knownTime));
        else if (!gone) untilStable.add(Math.max(0, (lastAbsent?.invokeTime ?? knownTime) - knownTime));
      }

      // The earliest proof first, and of those the tightest. Replicas that have diverged are shown where they began to.
      const hasDiverged = losses.every(({ kept }) => kept !== undefined);
      losses.sort((a, b) =>
        hasDiverged
          ? a.element.knownAt - b.element.knownAt
          : a.gone.completeIndex - b.gone.completeIndex || b.element.knownAt - a.element.knownAt,
      );
      const extent = { affected: losses.length, outOf: checked, ...(mayReturn && { mayReturn }) };
      for (const loss of losses)
        findings.addLazily("lost element", mayReturn ? freshness : "set: nothing acknowledged is lost", () =>
          lossOf(loss, isFresh ? reads : undefined, extent),
        );

      const search = (some: readonly Operation[]): Outcome => searchOrder(history, some, elements, budget);
      const order = linearizable && findings.none ? search(reads).kind : undefined;
      if (order === "refuted" && !(leavesCausalReverse && causalReverse.check(history, budget).anomalies[0]))
        findings.addLazily("nonlinearizable history", "set: linearizability", () =>
          disorderOf(reads, search),
        );

      const lag = doubtOfEarly(history, replicas, (found) => {
        checkDeleted(history, early, "eventual", found);
        for (const [element, gone] of missingIn(early, elements.all, false))
          found.addLazily("lost element", "", () =>
            lossOf({ element, gone, kept: undefined }, undefined, {}),
          );
      });
      const when = isFresh ? "" : " after all adds had ended";
      const doubt =
        last.length + early.length === 0
          ? `no read succeeded${when}, so no loss could show`
          : (lag.doubt ?? doubtOfEnd(history));
      const verdict = findings.verdict("set", checked, "elements", {
        doubt,
        evidence: {
          ...counts,
          ...lag.evidence,
          reads: reads.length,
          elements: elements.all.length,
          stableAfter: untilStable.quantiles,
          lostAfter: untilLost.quantiles,
          ...(replicas !== undefined && { stableLatencies: untilStable.at([0, 0.5, 0.95, 0.99, 1]) }),
        },
      });
      if (order === "exhausted")
        return { ...verdict, notCompared: [unsearched("whether every read is a snapshot")] };
      const ignored = isFresh || !findings.none ? [] : ignoredDeletes(history, [...last, ...early]);
      if (ignored.length > 0) return { ...verdict, notCompared: ignored };
      if (!isRegular || reads.every(({ output }) => new Set(output).size === output.length)) return verdict;
      const notCompared = [{ what: "elements that a scan returned twice", why: "consistency is regular" }];
      return { ...verdict, notCompared };
    },
  };
}

function searchOrder(
  history: History<SetSignature>,
  reads: readonly Operation[],
  elements: Elements,
  budget: Budget,
): Outcome {
  const all = history.client as readonly Operation[];
  const writes = all.filter(({ f, type }) => (f === "add" || f === "delete") && type !== "fail");
  const seenAt = (value: Json): number | undefined => elements.get(value as number).firstRead?.completeIndex;
  return withinSteps(all.length, budget, (steps) => orderOfSet(writes, reads, seenAt, steps));
}

function disorderOf(
  reads: readonly Operation[],
  search: (reads: readonly Operation[]) => Outcome,
): Omit<Anomaly, "name" | "guarantee"> {
  const { culprit, witness } = narrowed(reads, search);
  const { length } = culprit.output as readonly number[];
  const operation = `read ${length > 8 ? `a set of ${length} elements` : JSON.stringify(culprit.output)}`;
  return {
    witness,
    explanation: `No order of the operations explains that ${who(culprit)} ${operation}, although the results are possible for each element alone.`,
    facts: { process: culprit.process, operation, culprit: culprit.completeIndex },
  };
}

function noteKnown(element: Element, by: Add | Read): void {
  if (by.completeIndex >= element.knownAt) return;
  element.knownBy = by;
  element.knownAt = by.completeIndex;
  element.knownTime = by.completeTime;
}

/** Without `findings`, the read is a regular one: it may repeat an element, and makes no element known. */
function noteSeen(
  read: Answered,
  elements: Elements,
  allowsCopies: boolean,
  findings: Findings | undefined,
): void {
  for (const value of read.output) {
    const element = elements.get(value);
    const copies = element.countedIn === read ? element.copies + 1 : 1;
    if (copies > 1 && !(allowsCopies && copies <= element.adds))
      findings?.add(
        "duplicated element",
        "set: each element once",
        [read.completeIndex],
        () => `${who(read)} read element ${value} more than once in one read.`,
        { value },
      );
    element.countedIn = read;
    element.copies = copies;
    if (findings !== undefined) noteKnown(element, read);
    if (element.firstRead === undefined || read.completeIndex < element.firstRead.completeIndex)
      element.firstRead = read;
  }
}

function checkOrigin({ add, firstRead, value }: Element, findings: Findings): void {
  if (firstRead === undefined) return;
  if (add === undefined || add.invokeIndex > firstRead.completeIndex)
    findings.add(
      "unexpected element",
      "set: nothing from nowhere",
      [firstRead.completeIndex],
      () => `${who(firstRead)} read element ${value}, which no client had tried to add by then.`,
      { value, ...(add && { isWrittenLater: true }) },
    );
  else if (add.type === "fail")
    findings.add(
      "aborted read",
      "set: a failed add has no effect",
      [add.completeIndex, firstRead.completeIndex],
      () =>
        `${who(firstRead)} read element ${value}, although its add by ${who(add)} had definitely failed (${add.error}).`,
      { value },
    );
}

/**
 * Notes for each element which of the reads that had to contain it did. Reads are taken by invocation, so the
 * elements known by then are a growing prefix of the elements sorted by when they became known.
 */
function noteAbsences(elements: Elements, reads: readonly Answered[]): void {
  const known = elements.all.filter((e) => e.knownAt !== Number.POSITIVE_INFINITY);
  known.sort((a, b) => a.knownAt - b.knownAt);
  let length = 0;
  for (const read of reads) {
    while (length < known.length && (known[length] as Element).knownAt < read.invokeIndex) length++;
    if (length === 0) continue;
    for (const value of read.output) elements.get(value).countedIn = read;
    for (let i = 0; i < length; i++) {
      const element = known[i] as Element;
      if (element.countedIn === read) {
        if (element.present === undefined || read.completeIndex > element.present.completeIndex) {
          element.present = read;
          element.firstGone = undefined;
        }
      } else if (read.completeIndex < element.deletedAt) {
        if (read.invokeIndex > (element.present?.completeIndex ?? -1)) element.firstGone ??= read;
        element.firstAbsent ??= read;
        element.lastAbsent = read;
      }
    }
  }
}

/**
 * The elements that a last read lacks, with that read, of those known before the first of these reads began. If no checker
 * of convergence compares the last reads, `isAlone` also demands the elements that an earlier last read has shown.
 */
function missingIn(
  last: readonly Answered[],
  elements: readonly Element[],
  isAlone: boolean,
): ReadonlyMap<Element, Answered> {
  const kept = elements.filter(({ deletedAt }) => deletedAt === Infinity);
  const missing = new Map<Element, Answered>();
  for (const read of last) {
    const values = new Set(read.output);
    const { invokeIndex } = isAlone ? read : (last[0] as Answered);
    for (const element of kept)
      if (element.knownAt < invokeIndex && !values.has(element.value)) missing.set(element, read);
  }
  return missing;
}

/** `reads` are given if every read must have all that is known. */
function lossOf(
  { element, gone, kept }: Loss,
  reads: readonly Answered[] | undefined,
  extent: Facts,
): Omit<Anomaly, "name" | "guarantee"> {
  const { value, knownAt } = element;
  const later = reads?.filter(({ invokeIndex }) => invokeIndex > knownAt) ?? [];
  const seen = lastRight(later, gone, ({ output }) => !output.includes(value));
  const rest = extent.mayReturn ? "no final read shows whether it is lost" : "so does every later one";
  const how =
    reads === undefined
      ? `, yet the last read by ${who(gone)} lacks it`
      : seen === undefined
        ? `; the read by ${who(gone)} lacks it, and ${rest}`
        : ` and read by ${who(seen)}; the read by ${who(gone)} lacks it, and ${rest}`;
  const had = seen?.output ?? [];
  const left = new Set(gone.output);
  const isWiped = had.length > 1 && !had.some((each) => left.has(each));
  return {
    witness: [knownAt, seen?.completeIndex ?? knownAt, gone.invokeIndex, gone.completeIndex],
    explanation: `Element ${value} was ${origin(element)}${how}.`,
    facts: {
      element: value,
      lastRight: seen?.completeIndex,
      ...extent,
      ...(kept?.node && gone.node && { keptBy: kept.node, lackedBy: gone.node }),
      ...(isWiped && { wiped: had.length }),
    },
  };
}

function reportStale(element: Element, findings: Findings, guarantee: string): void {
  const { value, knownAt, present, firstAbsent } = element;
  if (firstAbsent === undefined || present === undefined) return;
  findings.add(
    "stale read",
    guarantee,
    [knownAt, firstAbsent.invokeIndex, firstAbsent.completeIndex],
    () =>
      `Element ${value} was ${origin(element)} before ${who(firstAbsent)} began a read that lacks it; ${who(present)} read it again later.`,
    { element: value },
  );
}

/** How it became known. */
function origin({ knownBy }: Element): string {
  return `${knownBy?.f === "add" ? "added" : "read"} by ${knownBy === undefined ? "nobody" : who(knownBy)}`;
}
