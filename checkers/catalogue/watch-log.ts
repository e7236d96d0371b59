/**
 * The watch logs of Jepsen's test of etcd. Writers put distinct values into one key. A watch returns the values that
 * arrived and the revision that it reached, and the next watch of that process resumes there. Each process begins at
 * the first revision, so its logs together must be a prefix of the one sequence of writes.
 */
import type { Checker } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { Uncheckable } from "../../core/result/compose.ts";
import { Findings, who } from "../findings.ts";

type Log = { readonly revision?: number | null; readonly log: readonly Json[] };

interface Delivery {
  readonly write: Operation;
  readonly watch: Operation;
}

/** All that one process has received. */
interface Watcher {
  readonly watches: readonly Operation[];
  /** The first delivery of each write, in order of arrival. */
  readonly deliveries: readonly Delivery[];
  readonly received: ReadonlyMap<Operation, Delivery>;
  /** For each successful watch with a revision: that revision, and how many deliveries there had been by then. */
  readonly marks: readonly { readonly watch: Operation; readonly revision: number; readonly count: number }[];
  /** True if the process may continue a watch that ended with an unknown outcome, whose values it need not repeat. */
  readonly mayResume: boolean;
}

/** The error with which Jepsen's client gives up a watch whose revisions do not grow. */
const WENT_BACK = "nonmonotonic-watch";

export const watchLog: Checker = {
  name: "watch-log",
  check(history) {
    const writes = history.byFunction("write");
    const check = new LogCheck(writes);
    const watches = history.client.filter(({ f }) => f !== "write");
    const crash = watches.reduce(
      (first, { type, completeIndex }) => (type === "info" ? Math.min(first, completeIndex) : first),
      Number.POSITIVE_INFINITY,
    );
    const watchers = [...groupBy(watches, ({ process }) => process).values()].map((own) =>
      check.watcherOf(own, (own[0] as Operation).invokeIndex > crash),
    );
    for (const watcher of watchers) check.againstWrites(watcher);
    check.againstEachOther(watchers);
    const checked = watchers.reduce((sum, { deliveries }) => sum + deliveries.length, 0);
    const doubt = watchers.map((watcher) => check.lagOf(watcher)).find((lag) => lag !== undefined);
    const verdict = check.findings.verdict("watch-log", checked, "delivered values", { doubt });
    const unseen = writes.filter(
      (write) => write.type === "ok" && !watchers.some(({ received }) => received.has(write)),
    );
    const omission = {
      what: `the delivery of ${unseen.length} of ${writes.length} writes`,
      why: "no watch began after their acknowledgement",
      remedy: "End the test with a final-watch.",
    };
    const short = check.countShort(watchers);
    const stalls = {
      what: `whether ${short} of ${watchers.length} watchers stalled`,
      why: "their logs end before the last acknowledged write",
      remedy: omission.remedy,
    };
    const notCompared = unseen.length > 0 ? [omission] : short > 0 ? [stalls] : [];
    return notCompared.length > 0 && verdict.validity === "valid" ? { ...verdict, notCompared } : verdict;
  },
};

class LogCheck {
  readonly findings = new Findings();
  readonly #writes = new Map<string, Operation>();
  /** The acknowledged writes, by completion. */
  readonly #acknowledged: readonly Operation[];
  /** A watcher's loss of a write is reported once, whichever rule finds it. */
  readonly #missed = new Set<string>();

  /** Throws Uncheckable if two writes that may have taken effect have the same value. */
  constructor(writes: readonly Operation[]) {
    for (const write of writes) {
      const value = textOf(write.input);
      const isTaken = (this.#writes.get(value)?.type ?? "fail") !== "fail";
      if (isTaken && write.type !== "fail")
        throw new Uncheckable(
          `${value} is written twice, so a log does not say which write it shows; write distinct values`,
        );
      if (!isTaken) this.#writes.set(value, write);
    }
    this.#acknowledged = writes
      .filter(({ type }) => type === "ok")
      .sort((a, b) => a.completeIndex - b.completeIndex);
  }

  /** Joins the logs of one process, and reports the values that should not be in them. */
  watcherOf(watches: readonly Operation[], mayResume: boolean): Watcher {
    const received = new Map<Operation, Delivery>();
    const marks: Watcher["marks"][number][] = [];
    for (const watch of watches) {
      if (watch.error?.includes(WENT_BACK))
        this.#report(
          "event out of order",
          "ordered",
          [watch],
          `The watch of ${who(watch)} received a revision that was not above the last revision it had seen.`,
        );
      if (watch.type !== "ok") continue;
      const { revision, log } = watch.output as Log;
      for (const value of log.map(textOf)) {
        const write = this.#writes.get(value);
        const earlier = write && received.get(write);
        const got = `The watch of ${who(watch)} received ${value}`;
        if (write === undefined || write.invokeIndex > watch.completeIndex)
          this.#report("phantom event", "reliable", [watch], `${got}, which nobody had written.`);
        else if (write.type === "fail")
          this.#report(
            "phantom event",
            "reliable",
            [write, watch],
            `${got}, although the write of that value had failed.`,
          );
        else if (earlier !== undefined)
          this.#report(
            "duplicate event",
            "unique",
            [write, earlier.watch, watch],
            `${got} twice, although it was written once.`,
          );
        else received.set(write, { write, watch });
      }
      if (typeof revision !== "number") continue;
      const last = marks.at(-1);
      if (last !== undefined && revision < last.revision)
        this.#report(
          "event out of order",
          "ordered",
          [last.watch, watch],
          `The watch of ${who(watch)} went back from revision ${last.revision} to revision ${revision}.`,
        );
      marks.push({ watch, revision, count: received.size });
    }
    return { watches, deliveries: [...received.values()], received, marks, mayResume };
  }

  /** A write that was acknowledged before another write began must arrive before that other write. */
  againstWrites(watcher: Watcher): void {
    const arrived = new Set<Operation>();
    const due = this.#dueTo(watcher);
    let next = 0;
    for (const { write, watch } of watcher.deliveries) {
      arrived.add(write);
      for (; next < due.length && (due[next] as Operation).completeIndex < write.invokeIndex; next++) {
        const earlier = due[next] as Operation;
        if (arrived.has(earlier)) continue;
        const late = watcher.received.get(earlier);
        const [first, second] = [textOf(earlier.input), textOf(write.input)];
        if (late === undefined)
          this.#miss(earlier, watch, write, `it received ${second}, which was written later`);
        else
          this.#report(
            "event out of order",
            "ordered",
            [earlier, write, watch, late.watch],
            `The watch of ${who(watch)} received ${second} before ${first}, although ${first} was acknowledged before the write of ${second} began.`,
          );
      }
    }
  }

  /** Compares each watcher with the watcher that has received most, and with what any watcher had at its revision. */
  againstEachOther(watchers: readonly Watcher[]): void {
    const [longest] = watchers.toSorted((a, b) => b.deliveries.length - a.deliveries.length);
    if (longest === undefined) return;
    for (const watcher of watchers) {
      this.#compare(watcher, longest);
      const end = watcher.marks.at(-1);
      if (end === undefined || (watcher.mayResume && watcher.deliveries.length === 0)) continue;
      for (const other of watchers) {
        const mark = other.marks.findLast(({ revision }) => revision <= end.revision);
        const lost = other.deliveries
          .slice(watcher.mayResume ? startOf(watcher, other) : 0, mark?.count ?? 0)
          .find(({ write }) => !watcher.received.has(write));
        if (lost !== undefined)
          this.#miss(
            lost.write,
            end.watch,
            lost.watch,
            `it reached revision ${end.revision}, and ${who(lost.watch)} had received that value by revision ${mark?.revision}`,
          );
      }
    }
  }

  /** Says why a watcher that ends behind the acknowledged writes proves nothing: its next value may still arrive. */
  lagOf(watcher: Watcher): string | undefined {
    const last = watcher.watches.at(-1) as Operation;
    if (last.type === "info" && last.f === "watch") return undefined;
    const lacking = this.#dueTo(watcher).find(
      (write) => write.completeIndex < last.invokeIndex && !watcher.received.has(write),
    );
    return (
      lacking &&
      `the last watch of ${who(last)} ended without the acknowledged value ${textOf(lacking.input)}, which may be lost or only late; let a final-watch run until it has caught up`
    );
  }

  /** How many watchers lack the last acknowledged write, and have no successor that may have resumed their watch. */
  countShort(watchers: readonly Watcher[]): number {
    const last = this.#acknowledged.at(-1);
    const hasCrashed = ({ watches }: Watcher): boolean => watches.at(-1)?.type === "info";
    const lacking = watchers.filter(({ received }) => last !== undefined && !received.has(last));
    const successors = watchers.filter(({ mayResume }) => mayResume).length;
    const crashed = lacking.filter(hasCrashed).length;
    const completeCrashes = watchers.filter(hasCrashed).length - crashed;
    // A successor of a watcher that had every write has nothing left to receive.
    const idle = lacking.filter((each) => each.mayResume && !hasCrashed(each)).length;
    return lacking.length - Math.min(crashed, successors) - Math.min(idle, completeCrashes);
  }

  /** The acknowledged writes that a watcher has to receive, by completion. */
  #dueTo({ mayResume, deliveries: [first] }: Watcher): readonly Operation[] {
    if (!mayResume) return this.#acknowledged;
    return this.#acknowledged.filter(
      ({ invokeIndex }) =>
        first !== undefined && invokeIndex > first.write.completeIndex && first.write.type === "ok",
    );
  }

  /** Reports the first position at which two watchers differ. */
  #compare(a: Watcher, b: Watcher): void {
    // A watcher that resumes a watch is compared from the position of its first value in the other's log.
    const skipped = a.mayResume ? startOf(a, b) : 0;
    const isLater = skipped > 0 && skipped < b.deliveries.length;
    const ours = a.deliveries.slice(b.mayResume && !isLater ? startOf(b, a) : 0);
    const theirs = b.deliveries.slice(ours.length < a.deliveries.length ? 0 : skipped);
    const at = ours.findIndex(({ write }, i) => i < theirs.length && write !== theirs[i]?.write);
    const [own, other] = [ours[at], theirs[at]];
    if (own === undefined || other === undefined) return;
    const [x, y] = [textOf(own.write.input), textOf(other.write.input)];
    if (!a.received.has(other.write))
      this.#miss(
        other.write,
        own.watch,
        other.watch,
        `it received ${x} where ${who(other.watch)} received ${y}`,
      );
    else if (!b.received.has(own.write))
      this.#miss(own.write, other.watch, own.watch, `it received ${y} where ${who(own.watch)} received ${x}`);
    else
      this.#report(
        "event out of order",
        "ordered",
        [own.write, other.write, other.watch, own.watch],
        `The watch of ${who(own.watch)} received ${x} before ${y}, but the watch of ${who(other.watch)} received ${y} before ${x}.`,
      );
  }

  #miss(write: Operation, watch: Operation, proof: Operation, although: string): void {
    const loss = `${watch.process} ${write.invokeIndex}`;
    if (this.#missed.has(loss)) return;
    this.#missed.add(loss);
    this.#report(
      "missed event",
      "reliable",
      [write, proof, watch],
      `The watch of ${who(watch)} never received ${textOf(write.input)}, although ${although}.`,
    );
  }

  #report(name: string, guarantee: string, operations: readonly Operation[], explanation: string): void {
    const witness = operations.flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]);
    this.findings.add(name, `watch: ${guarantee}`, witness, () => explanation);
  }
}

/** The position in the deliveries of `other` at which `watcher` begins, or their end if `other` lacks that value. */
function startOf(watcher: Watcher, other: Watcher): number {
  const at = other.deliveries.findIndex(({ write }) => write === watcher.deliveries[0]?.write);
  return at < 0 ? other.deliveries.length : at;
}

function textOf(value: Json): string {
  return JSON.stringify(canonical(value));
}
