/** Objects that do not begin empty. */
import type { Checker, Facts, Prefix, Verdict } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { withRoles } from "../findings.ts";
import { MalformedTransaction } from "../transactions/transaction.ts";

/** In explanations, the node of the process that stands for the initial state. */
const INITIAL = "the initial state";

/**
 * The checker for objects on which `f` was called with each of `values` before the history began. A process of its
 * own makes these calls, for every key; witnesses are events of the history without them.
 */
export function startingWith(f: string, values: readonly Json[], checker: Checker): Checker {
  if (values.length === 0) return checker;
  return {
    name: checker.name,
    check(history, budget) {
      const { columns } = history;
      const process = columns.process.reduce((most, each) => Math.max(most, each), 0) + 1;
      const events: Op[] = [];
      for (const key of columns.keys.length === 0 ? [undefined] : columns.keys)
        for (const value of values) {
          const call = { time: 0, process, node: INITIAL, f, ...(key !== undefined && { key }) };
          events.push({ ...call, index: events.length, type: "invoke", value });
          events.push({ ...call, index: events.length, type: "ok", value: null });
        }
      const added = events.length;
      for (const event of history.events) events.push({ ...event, index: events.length });
      const whole = new History(events);
      const verdict = checker.check(columns.unfinished ? whole.unfinished() : whole, budget);
      return withoutFirst(added, history, verdict);
    },
  };
}

function withoutFirst(added: number, { events }: History, verdict: Verdict): Verdict {
  const original = (index: number): number | undefined => events[index - added]?.index;
  const anomalies = verdict.anomalies.map((anomaly) => ({
    ...anomaly,
    witness: anomaly.witness.flatMap((index) => original(index) ?? []),
    ...(anomaly.facts && { facts: renumberedRoles(anomaly.facts, original) }),
    ...(anomaly.prefix && { prefix: renumbered(anomaly.prefix, original) }),
  }));
  return { ...verdict, anomalies };
}

function renumberedRoles(facts: Facts, original: (index: number) => number | undefined): Facts {
  const { culprit = -1, against = -1 } = facts;
  return withRoles({ ...facts, culprit: original(culprit), against: original(against) }, []);
}

/** What the initial process did becomes the state before the rest. */
function renumbered(prefix: Prefix, original: (index: number) => number | undefined): Prefix {
  const own = <T extends { readonly event: number }>(entries: readonly T[]): T[] =>
    entries.flatMap((entry) => {
      const event = original(entry.event);
      return event === undefined ? [] : [{ ...entry, event }];
    });
  const initial = prefix.last.findLast(({ event }) => original(event) === undefined);
  return {
    ...prefix,
    before: initial?.state ?? prefix.before,
    last: own(prefix.last),
    next: own(prefix.next),
  };
}

/**
 * The checker of transactions for registers that hold `init` in the beginning. Checkers know the initial version as
 * null, so the two change places in what was read.
 */
export function registersFrom(init: Json, checker: Checker): Checker {
  if (init === null) return checker;
  return {
    name: checker.name,
    check({ columns, nemesis, rows }, budget) {
      const { values } = columns;
      const swapped = (step: Json): Json => {
        if (!Array.isArray(step)) return step;
        const [f, key, value, ...rest] = step;
        if (f === "w" && value === init)
          throw new MalformedTransaction(
            `${JSON.stringify(step)} writes the initial value, so a read of it does not show which version it saw`,
          );
        return f === "r" ? [f, key, value === init ? null : (value ?? init), ...rest] : step;
      };
      const output = columns.output.map((code, row) => {
        const steps = values.decode(columns.type[row] === 0 ? code : (columns.input[row] as number));
        const changed = Array.isArray(steps) ? steps.map(swapped) : steps;
        return columns.type[row] === 0 ? values.encode(changed) : code;
      });
      const verdict = checker.check(new History({ columns: { ...columns, output }, nemesis }, rows), budget);
      const shown = JSON.stringify(init);
      const anomalies = verdict.anomalies.map((anomaly) => ({
        ...anomaly,
        // Values were swapped for the check, so the facts have none.
        facts: withRoles(
          { culprit: anomaly.facts?.culprit, against: anomaly.facts?.against, key: anomaly.facts?.key },
          [],
        ),
        explanation: `${anomaly.explanation} (Here a read of nothing stands for one of the initial ${shown}, and the other way round.)`,
      }));
      return { ...verdict, anomalies };
    },
  };
}
