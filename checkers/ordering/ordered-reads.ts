/**
 * Checks that one order of each register's writes explains all of its reads. A final read must show the end of that order,
 * once the replicas have had their time to catch up.
 */
import { Budget, type Checker } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { differ } from "../convergence/replicas.ts";
import type { Durability } from "../durability/checker.ts";
import { Findings, who } from "../findings.ts";
import { orderOfRegister } from "./register-order.ts";
import { narrowed, type Outcome, unsearched, withinSteps } from "./single-order.ts";
import { staleReads } from "./stale-reads.ts";

export interface OrderedReads<S extends Signature> extends Checker<S> {
  /** The keys whose final reads lack a write that they may yet show. */
  stale(history: History<S>): Json[];
}

interface Register {
  readonly key: string;
  readonly reads: readonly Operation[];
  /** The last final read of each node. There are none if `convergence` or `durability` objects to them anyway. */
  readonly last: readonly Operation[];
  search(reads: readonly Operation[], fresh: readonly Operation[]): Outcome;
}

/** The steps for deciding whether the final reads go on. */
const STEPS_WHILE_READING = 1_000_000;

/** Adds the search to the rules of {@link staleReads}, which explain the usual violations better. */
export function orderedReads<S extends Signature>(
  consistency: "sequential" | "eventual",
  durability: Durability<S>,
): OrderedReads<S> {
  const rules = staleReads<S>(consistency);
  const { replicas } = durability;
  const hasSessions = consistency === "sequential";
  const registersOf = (history: History<S>, budget: Budget): Register[] => {
    const lacking = durability.stale(history);
    const finals = new Map(replicas.finalReads(history)?.keys.map(({ key, last }) => [key, last]));
    return [...groupBy(history.client as readonly Operation[], ({ key = "" }) => key)].map(([key, all]) => {
      const writes = all.filter(({ f, type }) => f !== "read" && type !== "fail");
      const last = finals.get(key) ?? [];
      return {
        key,
        reads: all.filter(({ f, type }) => f === "read" && type === "ok"),
        last: differ(last) || lacking.includes(key) ? [] : last.map(({ by }) => by),
        search: (reads, fresh) =>
          withinSteps(all.length, budget, (steps) =>
            orderOfRegister(writes, { reads, fresh, hasSessions }, steps),
          ),
      };
    });
  };
  return {
    name: rules.name,
    stale(history) {
      const behind = registersOf(history, new Budget(STEPS_WHILE_READING)).filter(
        ({ reads, last, search }) =>
          last.length > 0 && search(reads, last).kind === "refuted" && search(reads, []).kind !== "refuted",
      );
      return [...durability.stale(history), ...behind.map(({ key }) => key)];
    },
    check(history, budget) {
      const verdict = rules.check(history, budget);
      if (verdict.validity !== "valid") return verdict;
      const findings = new Findings();
      let doubt: string | undefined;
      let isExhausted = false;
      for (const { key, reads, last, search } of registersOf(history, budget)) {
        const { kind } = search(reads, last);
        isExhausted ||= kind === "exhausted";
        // Writes that contradict each other are reported by the checker of linearizable writes.
        if (kind !== "refuted" || search([], []).kind === "refuted") continue;
        const due = last.filter((read) => replicas.isDue(history, read));
        if (due.length < last.length && search(reads, due).kind !== "refuted")
          doubt ??= `no order of the writes to ${key} ends with ${JSON.stringify(last[0]?.output)}, which the final reads show, but ${replicas.whyUndecided(history)}`;
        else
          findings.addLazily("nonlinearizable history", `${consistency} consistency`, () => {
            const { culprit, witness } = narrowed(reads, (some) => search(some, due));
            const operation = `read ${JSON.stringify(culprit.output)}${due.includes(culprit) ? " in the end" : ""}`;
            return {
              witness,
              explanation: `No order of the writes to ${key} explains that ${who(culprit)} ${operation}, together with the earlier results.`,
              facts: { key, process: culprit.process, operation, culprit: culprit.completeIndex },
            };
          });
      }
      const open = isExhausted ? [unsearched("whether one order of the writes explains all reads")] : [];
      return {
        ...findings.verdict(rules.name, verdict.checked, "reads", { doubt }),
        notCompared: [...(verdict.notCompared ?? []), ...open],
      };
    },
  };
}
