/**
 * The recipes follow changes by watches that are too short to tell a stalled watch from a slow one. So if the last such
 * watches of a node have all delivered nothing, the run ends with a write that a watch on every node has to deliver.
 */
import { watchChecker } from "../../../checkers/watch/checker.ts";
import type { WatchSignature } from "../../../checkers/watch/signature.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Checker } from "../../../core/checker.ts";
import { concat, concurrencyLimit, phases, untilOk } from "../../../core/generator/combinators.ts";
import { groupBy } from "../../../core/history/group.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Json, Signature } from "../../../core/history/op.ts";
import { type ReadBack, untyped, type Workload } from "../../../core/workload.ts";
import { LOOK } from "../../awaited-watches.ts";
import { FINAL_ATTEMPTS, finalReads } from "../../final-reads.ts";
import { inStages } from "../../read-back.ts";
import type { KvApi } from "../client/api.ts";
import { awaitOpen } from "./following.ts";
import { WatchClient } from "./watch-client.ts";

/** So many watches of a node in a row must have been silent. */
const SUSPICIOUS = 3;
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

type Following = Signature & { follow: { in: Json; out: Json } };

/** `hasHeard` says whether a `follow` has received a change. The workload's checkers must ignore `put` and `watch`. */
export function withWatchProbe<S extends Following>(
  hasHeard: (result: S["follow"]["out"]) => boolean,
  workload: Workload<S, KvApi>,
): Workload<Signature, KvApi> {
  const inner = untyped(workload);
  const isSuspicious = (history: History): boolean => {
    const follows = history.byFunction("follow").filter(({ type }) => type === "ok");
    return [...groupBy(follows, ({ node }) => node).values()].some(
      (own) =>
        own.length >= SUSPICIOUS &&
        !own.slice(-SUSPICIOUS).some(({ output }) => hasHeard(output as S["follow"]["out"])),
    );
  };
  const probe: ReadBack<WatchSignature> = (history, pass) => {
    if (pass > 0 || !isSuspicious(history as unknown as History)) return undefined;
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
    appliesTo: (history) =>
      (["put", "watch"] as const).every((f) => history.byFunction(f).some(({ type }) => type === "ok")),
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
