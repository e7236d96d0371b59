/** Compares the results of `final.read` between the nodes. The user's checks may hold on nodes that have diverged. */
import { CONVERGENCE, convergence } from "../../checkers/convergence/checker.ts";
import { differ, type Patience, Replicas } from "../../checkers/convergence/replicas.ts";
import type { Ledger } from "../../checkers/durability/ledger.ts";
import { FINAL, stateKey } from "../../checkers/properties/settling.ts";
import { covers } from "../../checkers/serial/declarations.ts";
import { below } from "../../checkers/serial/values.ts";
import type { Checker } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import type { Omission } from "../../core/scope.ts";
import type { Workload, WorkloadOptions } from "../../core/workload.ts";
import { onEachReplica } from "../final-reads.ts";
import { readingBack } from "../read-back.ts";
import type { ParsedWorkload } from "./parse.ts";

type Comparison = Pick<Workload<Signature, unknown>, "readBack" | "checkers" | "comparesNodes">;

const WHAT = "the final states of the replicas";
const HINT = ` If a field may differ between nodes, declare it, as in intended: { varying: ["${FINAL}.FIELD"] }.`;

/**
 * The nodes of a store hold the same data. The replicas of a service may rightly keep data of their own, which only the
 * control run of `compareEndState` can tell from stale data. So for a service, a difference is only named in the scope.
 */
export function comparisonOf(
  { final, intended, compareEndState }: ParsedWorkload,
  { nodes, hasServices }: WorkloadOptions,
  patience: Patience,
): Comparison {
  if (final === undefined || nodes.length < 2) return { checkers: [] };
  const varying = intended.varying ?? [];
  const replicas = new Replicas(ledgerOf(varying), patience);
  if (compareEndState === false)
    return { checkers: [naming(replicas, { what: WHAT, why: "they differ, and compareEndState is false" })] };
  if (hasServices) {
    const why = "they differ, but the replicas of a service may keep data of their own";
    const remedy = "Set `compareEndState: true`, which compares the results of the read operations.";
    return { checkers: [naming(replicas, { what: WHAT, why, ...(!compareEndState && { remedy }) })] };
  }
  const checker = convergence(replicas);
  const declared = varying.filter((pattern) => pattern.startsWith(FINAL) || pattern.startsWith("*"));
  const omissionsIn = (history: History): Omission[] => [
    ...declared.map((what) => ({ what, why: "declared as varying" })),
    ...(differsInOrder(history, replicas, varying)
      ? [{ what: "the order of lists in the final state", why: "it differs between the nodes" }]
      : []),
  ];
  return {
    readBack: readingBack(
      { replicas, written: () => [], stale: () => [] },
      () => onEachReplica<Signature>(nodes.length, [{ f: FINAL, value: null }]),
      { compares: true },
    ),
    comparesNodes: true,
    checkers: [
      {
        ...checker,
        allowsForRollbacks: true,
        check(history, budget) {
          const verdict = checker.check(history, budget);
          return {
            ...verdict,
            ...(verdict.validity === "unknown" && { reason: `${verdict.reason}.${HINT.slice(0, -1)}` }),
            anomalies: verdict.anomalies.map((each) => ({ ...each, explanation: each.explanation + HINT })),
            notCompared: [...(verdict.notCompared ?? []), ...omissionsIn(history)],
          };
        },
      },
    ],
  };
}

/** Any operation may change the state, and `final.read` returns the whole of it. */
function ledgerOf(varying: readonly string[]): Ledger<Signature> {
  return {
    normalise: (state) => comparable(state, FINAL, varying, true),
    entriesOf: ({ client }) => ({
      writes: client.flatMap((by) => (by.f === FINAL ? [] : { key: "", value: null, by })),
      reads: client.flatMap((by) => (by.f === FINAL ? { key: "", value: by.output, by } : [])),
    }),
  };
}

/** The value with null for each field that is declared as varying. A list may stand for a set, so it can be sorted. */
function comparable(value: Json, field: string, varying: readonly string[], sorts: boolean): Json {
  if (varying.some((pattern) => covers(pattern, field, FINAL))) return null;
  if (Array.isArray(value)) {
    const items = value.map((item) => comparable(item, field, varying, sorts));
    if (!sorts) return items;
    const keyed = items.map((item) => ({ item, key: stateKey(item) }));
    return keyed.sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key)).map(({ item }) => item);
  }
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      name,
      comparable(inner, below(field, name), varying, sorts),
    ]),
  );
}

function differsInOrder(
  history: History,
  replicas: Replicas<Signature>,
  varying: readonly string[],
): boolean {
  const last = replicas.finalReads(history)?.keys[0]?.last ?? [];
  const states = last.map(({ by }) => stateKey(comparable(by.output ?? null, FINAL, varying, false)));
  return !differ(last) && new Set(states).size > 1;
}

/** Checks nothing, but adds the omission to the scope if the last reads of the nodes differ. */
function naming(replicas: Replicas<Signature>, omission: Omission): Checker {
  return {
    name: CONVERGENCE,
    appliesTo: (history) => differ(replicas.finalReads(history)?.keys[0]?.last ?? []),
    check: () => ({
      checker: CONVERGENCE,
      validity: "valid",
      reason: "the replicas were not compared",
      checked: 0,
      anomalies: [],
      notCompared: [omission],
    }),
  };
}
