/**
 * The recipes follow changes by watches that are too short to tell a stalled watch from a slow one. So if the last such
 * watches of a node have all missed a change, or if hardly any watch has delivered one, the run ends with a write that a watch
 * on every node has to deliver.
 */

import { lowerBound } from "../../../checkers/bisect.ts";
import { watchChecker } from "../../../checkers/watch/checker.ts";
import { PROGRESS_OF_WATCHES } from "../../../checkers/watch/copies.ts";
import { isTooFew } from "../../../checkers/watch/deliveries.ts";
import type { WatchSignature } from "../../../checkers/watch/signature.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Checker } from "../../../core/checker.ts";
import { concat, concurrencyLimit, phases, untilOk } from "../../../core/generator/combinators.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Call, Json, Nanos, NodeId, Signature } from "../../../core/history/op.ts";
import { type ReadBack, untyped, type Workload } from "../../../core/workload.ts";
import { LOOK } from "../../awaited-watches.ts";
import { FINAL_ATTEMPTS, finalReads } from "../../final-reads.ts";
import { inStages } from "../../read-back.ts";
import type { KvApi } from "../client/api.ts";
import { awaitOpen } from "./following.ts";
import { WatchClient } from "./watch-client.ts";

/** So many watches of a node in a row must have missed a change. */
const SUSPICIOUS = 2;
const KEY = "watch-probe";
const REQUEST = {
  key: KEY,
  end: "",
  start: 0,
  previous: false,
  progress: false,
  fragment: false,
  filters: [],
};

type Following = Signature & { follow: { in: { readonly lifetime: Nanos }; out: Json } };

export interface Follows<S extends Following> {
  /** Whether a `follow` has received a change. */
  hasHeard(result: S["follow"]["out"]): boolean;
  /** Whether an operation that has succeeded made a change that every `follow` receives. */
  isChange(operation: Operation<S>): boolean;
}

/** Whether the last follows of some node that ran during a change have all received nothing. */
function isSuspicious<S extends Following>(history: History, { hasHeard, isChange }: Follows<S>): boolean {
  const changes = history.client.filter((each) => each.type === "ok" && isChange(each as Operation<S>));
  const silent = new Map<NodeId | undefined, number>();
  for (const { type, node, output, invokeTime, completeTime } of history.byFunction("follow")) {
    if (type !== "ok") continue;
    // A follow begins with a read, and its last events may still be on their way when it ends.
    const margin = (completeTime - invokeTime) / 4;
    const change = changes[lowerBound(changes, (each) => each.invokeTime < invokeTime + margin)];
    if (hasHeard(output as S["follow"]["out"])) silent.delete(node);
    else if (change && change.completeTime < completeTime - margin)
      silent.set(node, (silent.get(node) ?? 0) + 1);
  }
  return [...silent.values()].some((count) => count >= SUSPICIOUS);
}

/** Whether hardly any follow has received anything, of those that were meant to last until a change. The store may end them sooner. */
function lacksDelivery<S extends Following>(history: History, { hasHeard, isChange }: Follows<S>): boolean {
  const follows = history.byFunction("follow").filter(({ type }) => type === "ok");
  const empty = follows.filter(({ output }) => !hasHeard(output as S["follow"]["out"]));
  const changes = history.client.filter((each) => each.type === "ok" && isChange(each as Operation<S>));
  const missed = empty.filter(({ input, invokeTime }) => {
    const change = changes[lowerBound(changes, (each) => each.invokeTime < invokeTime)];
    return change !== undefined && change.invokeTime < invokeTime + (input as S["follow"]["in"]).lifetime;
  });
  const heard = follows.length - empty.length;
  return isTooFew(heard, heard + missed.length);
}

/** A doubt if most of the last watches have ended without the last write. */
function mostlyEmpty(history: History<WatchSignature>): string | undefined {
  const looks = history.byFunction("watch").filter(({ type }) => type === "ok");
  const all = new Set(looks.map(({ process }) => process)).size;
  const served = looks.filter(({ output }) =>
    output?.watches[0]?.responses.some(({ events }) => events.length > 0),
  );
  const { size } = new Set(served.map(({ process }) => process));
  return 2 * size < all ? `only ${size} of ${all} watches delivered the last write` : undefined;
}

/** The workload's checkers must ignore the functions `put` and `watch`. */
export function withWatchProbe<S extends Following>(
  follows: Follows<S>,
  workload: Workload<S, KvApi>,
): Workload<Signature, KvApi> {
  const inner = untyped(workload);
  const probe: ReadBack<WatchSignature> = (history, pass) => {
    const load = history as unknown as History;
    if (pass > 0 || !(isSuspicious(load, follows) || lacksDelivery(load, follows))) return undefined;
    const value = { watches: [REQUEST], lifetime: LOOK, ask: [], until: 0, continues: false, keep: true };
    // Each attempt has a value of its own, since an attempt that has timed out may still take effect.
    const puts = Array.from(
      { length: FINAL_ATTEMPTS },
      (_, i): Call<WatchSignature> => ({
        f: "put",
        value: { key: KEY, value: `v${history.events.length}.${i}` },
      }),
    );
    return phases<WatchSignature>(
      finalReads({ f: "watch", value }),
      concurrencyLimit(1, untilOk(concat(...puts))),
    );
  };
  const checker: Checker<WatchSignature> = {
    ...watchChecker,
    // One write says nothing of the events that the load's watches have received.
    check(history, budget) {
      const verdict = { ...watchChecker.check(history, budget), guarantee: PROGRESS_OF_WATCHES };
      const reason = verdict.validity === "valid" ? mostlyEmpty(history) : undefined;
      return reason === undefined ? verdict : { ...verdict, validity: "unknown", reason };
    },
    appliesTo: (history) =>
      history.byFunction("watch").length > 0 && history.byFunction("put").some(({ type }) => type === "ok"),
  };
  return {
    ...inner,
    readBack: inStages(inner.readBack, inStages(probe, awaitOpen()) as unknown as ReadBack<Signature>),
    settlesWithin: LONGEST_SILENCE,
    checkers: [...inner.checkers, checker as unknown as Checker],
    open(api, process, runtime) {
      const client = inner.open(api, process, runtime);
      const watches = new WatchClient(api, runtime, null);
      const { put, watch } = watches.invoke;
      return {
        invoke: { ...client.invoke, put, watch } as unknown as typeof client.invoke,
        close() {
          watches.stop();
          client.close();
        },
      };
    },
  };
}
