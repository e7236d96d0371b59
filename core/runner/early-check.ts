/**
 * Checks a run while it goes on, so that it can report its first violation at once, and end there if it has `failFast`.
 *
 * What a checker finds wrong with a prefix of a history is wrong with the whole. A long real run has its prefixes checked
 * by another thread. Any other run with `failFast` checks them itself: after a few seconds of the history's time, and then
 * whenever that time has doubled. That depends on the history alone, so a simulated run always ends at the same event.
 *
 * A user's checker may not expect a prefix, or may share variables with the clients, which another thread lacks. So its
 * violation counts only if this thread finds it again in a longer prefix, in which the pending operations have ended.
 */

import { Budget, type Checker, type Verdict } from "../checker.ts";
import { History } from "../history/history.ts";
import type { Nanos, Op } from "../history/op.ts";
import { checkAll } from "../result/compose.ts";
import { SECOND } from "../runtime/runtime.ts";
import { type Circumstances, withoutExcused } from "./excuses.ts";
import type { Test } from "./interfaces.ts";
import type { CheckedSoFar } from "./tasks.ts";

const FIRST: Nanos = 2 * SECOND;
const GROWTH = 2;
/** How long after its timeout an operation has certainly ended. */
const MARGIN: Nanos = 2 * SECOND;

export interface PrefixResult extends CheckedSoFar {
  readonly violations: readonly Verdict[];
}

/** The checkers whose violations are certain before the end of a run. */
export function prefixCheckers({ workload, checkers, usersCheckers = [] }: Test<unknown>): Checker[] {
  const ofClients = checkers.filter(({ name }) => name === "client-assertions" || name === "refusals");
  return [...new Set([...workload.checkers, ...usersCheckers, ...ofClients])];
}

/** Checks a history as the prefix of a longer one. */
export function checkPrefix(
  history: History,
  checkers: readonly Checker[],
  budget: number,
  circumstances: Circumstances = { trace: [], nodeEnds: [] },
): PrefixResult {
  const undecided: string[] = [];
  const noting = checkers.map(
    (checker): Checker => ({
      name: checker.name,
      appliesTo: (prefix) => checker.appliesTo?.(prefix) ?? true,
      check(prefix, share) {
        // The name stays in the list if the checker throws.
        undecided.push(checker.name);
        const verdict = checker.check(prefix, share);
        if (verdict.validity !== "unknown" || share.left > 0) undecided.pop();
        return { ...verdict, checker: checker.name, evidence: null };
      },
    }),
  );
  const prefix = history.unfinished();
  const found = checkAll(noting, prefix, new Budget(budget)).filter(isInvalid);
  const violations = withoutExcused(found, prefix, circumstances).filter(isInvalid);
  return { operations: prefix.rows.length, until: prefix.end, undecided, violations };
}

function isInvalid({ validity }: Verdict): boolean {
  return validity === "invalid";
}

/** Whether a history that begins with these events is invalid, whatever follows. */
export function beginsInvalid(events: readonly Op[], checkers: readonly Checker[], budget: number): boolean {
  return checkPrefix(new History(events.slice()), checkers, budget).violations.length > 0;
}

export class EarlyCheck {
  /** The first violation. Nothing is checked after it. */
  violation: Verdict | undefined;
  /** How far another thread has come. */
  checked: CheckedSoFar | undefined;
  /** The names of the checkers that another thread runs. */
  delegated: readonly string[] = [];
  readonly #test: Test<unknown>;
  readonly #events: readonly Op[];
  readonly #circumstances: () => Circumstances | undefined;
  #next = FIRST;
  /** By a user's checker: what it has found, and when that is checked again. Without a verdict, it is ignored until then. */
  readonly #suspicions = new Map<Checker, { readonly verdict?: Verdict; readonly due: Nanos }>();
  readonly #pauses = new Map<Checker, Nanos>();

  /** `events` is the list to which the run appends. */
  constructor(test: Test<unknown>, events: readonly Op[], circumstances: () => Circumstances | undefined) {
    this.#test = test;
    this.#events = events;
    this.#circumstances = circumstances;
  }

  /** Call it after each event. */
  advance(): void {
    const { plan, workload } = this.#test;
    if (this.violation !== undefined) return;
    if (this.#suspicions.size > 0) this.#reviewSuspicions();
    if (!plan.failFast || this.#now < this.#next) return;
    this.#next = this.#now * GROWTH;
    const own = prefixCheckers(this.#test).filter(({ name }) => !this.delegated.includes(name));
    if (own.length === 0) return;
    const found = this.#violations(own, this.#events);
    // The checkers of a workload have to expect a prefix, which scripts give them too.
    this.violation ??= found.find(({ checker }) => workload.checkers.some(({ name }) => name === checker));
    this.take(found);
  }

  /** Takes the violations of a prefix. */
  take(violations: readonly Verdict[]): void {
    const { plan, usersCheckers } = this.#test;
    for (const verdict of violations) {
      const users = usersCheckers?.find(({ name }) => name === verdict.checker);
      if (users === undefined) this.violation ??= verdict;
      else if (!this.#suspicions.has(users))
        this.#suspicions.set(users, { verdict, due: this.#now + plan.timeout * SECOND + MARGIN });
    }
  }

  /** A violation in a prefix stands if its checker cannot decide the whole history. */
  addedTo(verdicts: readonly Verdict[]): readonly Verdict[] {
    const { violation } = this;
    return verdicts.map((each) =>
      each.validity === "unknown" && each.checker === violation?.checker ? violation : each,
    );
  }

  get #now(): Nanos {
    return this.#events.at(-1)?.time ?? 0;
  }

  #violations(checkers: readonly Checker[], events: readonly Op[]): readonly Verdict[] {
    const history = new History(events.slice());
    return checkPrefix(history, checkers, this.#test.plan.budget, this.#circumstances()).violations;
  }

  #reviewSuspicions(): void {
    for (const [checker, { verdict, due }] of this.#suspicions) {
      if (this.#now < due) continue;
      this.#suspicions.delete(checker);
      if (verdict === undefined) continue;
      // A checker that rejects the empty history misses something that is yet to come.
      const [later] =
        this.#violations([checker], []).length > 0 ? [] : this.#violations([checker], this.#events);
      this.violation ??= later && lastingPart(verdict, later);
      // Each review blocks the clients, so a checker that is often wrong about prefixes gets ever fewer.
      const pause = GROWTH * (this.#pauses.get(checker) ?? FIRST);
      this.#pauses.set(checker, pause);
      this.#suspicions.set(checker, { due: this.#now + pause });
    }
  }
}

/** The `later` verdict with only the anomalies that the `earlier` one has too. Undefined if there are none. */
function lastingPart(earlier: Verdict, later: Verdict): Verdict | undefined {
  if (later.anomalies.length === 0) return later.reason === earlier.reason ? later : undefined;
  const anomalies = later.anomalies.filter(({ name, witness, explanation }) =>
    earlier.anomalies.some(
      (old) =>
        old.name === name &&
        (old.witness.length > 0
          ? old.witness.every((index) => witness.includes(index))
          : old.explanation === explanation),
    ),
  );
  return anomalies.length > 0 ? { ...later, anomalies } : undefined;
}
