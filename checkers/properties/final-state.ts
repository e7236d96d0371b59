/** Runs a user's check of the final state, which must hold once the system has had time to settle. */
import { unlessThrown } from "../../core/attempt.ts";
import type { Checker } from "../../core/checker.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import { outliers } from "./outliers.ts";
import { type Property, shown, violation } from "./property.ts";
import { attemptsOf, type Outcomes, outcomesOf } from "./retries.ts";
import { mayBeRolledBack, rollbacksIn } from "./rollbacks.ts";
import { lastRead, seconds, tooEarly } from "./settling.ts";
import { restored } from "./values.ts";

export type FinalProperty = Property<[state: Json, operations: { readonly [f: string]: Outcomes }]>;

export interface Functions {
  readonly all: readonly string[];
  readonly writes: readonly string[];
  readonly retried: readonly string[];
}

/** It is unknown which writes a user's check is about. Up to this many are shown: all, or those that stand out. */
const SHOWN_WRITES = 6;

export function finalStateChecker(property: FinalProperty, functions: Functions, within: Nanos): Checker {
  const title = property.name ?? "final check";
  const guarantee = property.name === undefined ? "the final check" : `"${title}"`;
  return {
    name: title,
    allowsForRollbacks: true,
    check(history) {
      const findings = new Findings();
      const verdict = (checked: number, doubt?: string) => {
        const found = findings.verdict(title, checked, "final states", { doubt });
        return doubt === undefined ? found : { ...found, reason: doubt };
      };
      const rollbacks = rollbacksIn(history);
      const attempts = history.client.map((each) =>
        mayBeRolledBack(each, rollbacks) ? { ...each, type: "info" as const } : each,
      );
      const outcomes = outcomesOf(attempts, functions.all, functions.retried);
      const last = lastRead(history, (state) => violation(property, state, outcomes) !== undefined);
      if (typeof last === "string") return verdict(0, last);
      const { read, since, quiet, replica } = last;
      const message = violation(property, read.output, outcomes);
      const writes = history.client.filter(({ f }) => functions.writes.includes(f));
      if (message === undefined) {
        const isUntested = functions.writes.length > 0 && !writes.some(({ type }) => type === "ok");
        return verdict(
          1,
          isUntested ? "no write was acknowledged, so the final state proves nothing" : undefined,
        );
      }
      if (quiet < within) return verdict(0, tooEarly(last, within));
      const partial = rollbacks.find(({ unaffected }) => unaffected.length > 0);
      if (partial !== undefined)
        return verdict(
          0,
          `the final state is wrong, which the restore may explain: ${partial.service} went back to a backup, and ${partial.unaffected.join(", ")} did not`,
        );
      const counts = functions.writes.map((f) => tally(f, outcomes[f] as Outcomes)).join("; ");
      const concerned =
        writes.length > SHOWN_WRITES
          ? outliers(attemptsOf(writes, functions.retried), read.output, message).flat()
          : writes;
      const witness = [...(concerned.length > SHOWN_WRITES ? [] : concerned), since, read];
      findings.add(
        "wrong final state",
        guarantee,
        witness.flatMap(({ invokeIndex, completeIndex }) => [invokeIndex, completeIndex]),
        () =>
          `${message && `${message}; `}the state${replica === undefined ? "" : ` on ${replica}`} is ${shown(read.output)}, with no progress for ${seconds(quiet)}${counts && ` (${counts})`}.`,
        {
          against: undefined,
          property: guarantee,
          value: shown(read.output),
          error: message || undefined,
          writes: counts || undefined,
          replica,
          quietNs: quiet,
        },
      );
      return verdict(1);
    },
  };
}

/** Whether a check asks for the calls of `f` when it is given this state. */
export function looksAt(
  property: FinalProperty,
  f: string,
  ...subject: Parameters<FinalProperty["check"]>
): boolean {
  const [state, operations] = restored(subject as unknown as Json) as typeof subject;
  const own = operations[f];
  let isAsked = false;
  Object.defineProperty(operations, f, {
    get() {
      isAsked = true;
      return own;
    },
  });
  unlessThrown(() => property.check(state, operations));
  return isAsked;
}

/** "add: 3 acknowledged, 1 unknown" */
function tally(f: string, { acknowledged, unknown, failed }: Outcomes): string {
  const others = Object.entries({ unknown, failed }).filter(([, { length }]) => length > 0);
  return [
    `${f}: ${acknowledged.length} acknowledged`,
    ...others.map(([name, { length }]) => `${length} ${name}`),
  ].join(", ");
}
