/** The oracles of the workloads whose clients watch keys. */
import type { EtcdOperation, EtcdResult, EtcdSignature } from "../../../../../../checkers/etcd/signature.ts";
import type { WatchOperation, WatchSignature } from "../../../../../../checkers/watch/signature.ts";
import type { History, Operation } from "../../../../../../core/history/history.ts";
import { MILLISECOND } from "../../../../../../core/runtime/runtime.ts";
import { wait } from "../../../../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../../../../core/system.ts";
import { builtins, type Registry } from "../../../../../../src/registry.ts";
import type { SystemDefinition } from "../../../../../../systems/define.ts";
import type { WatchClient } from "../../../../../../workloads/clients.ts";
import { same } from "../../parts.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { during, type Step, typed } from "../tasks.ts";
import { entriesOf, keepsWrites, type Store, send, stale, storeExplains } from "./store.ts";
import {
  areRecordable,
  reachedBy,
  type Stream,
  startOf,
  stayingSilent,
  streamsOf,
  watchTasks,
} from "./streams.ts";

/** One write of the workload `watch`, which must have deleted the keys that its response names. */
function written(write: Operation<Pick<WatchSignature, "put" | "delete" | "txn">>): Step<Store> {
  const changes = write.f === "txn" ? write.input.changes : [{ ...write.input, type: write.f }];
  const success = changes.map(({ type, ...change }) => ({ kind: type, ...change }));
  return (store) => {
    const after = send("txn", { success }, { revision: write.output?.revision })(store);
    const gone = entriesOf(store).flatMap(({ key }) => (after?.entries.at(-1)?.has(key) ? [] : [key]));
    return write.f === "put" || !write.output || same([...new Set(write.output.deleted)].sort(), gone)
      ? after
      : undefined;
  };
}

const watch: Oracle = {
  isLegal: typed<WatchSignature>((history) => {
    const compactions = history
      .byFunction("compact")
      .flatMap(({ type, input }) => (type === "fail" ? [] : [input.revision]));
    const writes = history.client.flatMap((each) =>
      each.f === "put" || each.f === "delete" || each.f === "txn" ? during(each, written(each)) : [],
    );
    return keepsWrites(history) && storeExplains([...writes, ...watchTasks(history, compactions)]);
  }),
  mustPass: () => false,
  continued: stayingSilent,
  // The client of etcd learns that a watch has begun before anything else.
  isPossible: typed<WatchSignature>(
    (history) =>
      areRecordable(history) &&
      streamsOf(history).every(
        ({ responses: [first] }) => first?.kind !== "progress" && first?.kind !== "events",
      ),
  ),
};

/** The client records previous values and the values of keys only where it has asked for them. */
function hasShape(request: EtcdOperation | undefined, result: EtcdResult): boolean {
  if (request?.kind === "txn" && result.kind === "txn")
    return result.results.every((each, i) =>
      hasShape((result.succeeded ? request.success : request.failure)?.[i], each),
    );
  const { previous = false, keysOnly = false } = Object(request);
  const entries: object[] = Object(result).entries ?? [];
  return "previous" in result === previous && entries.every((entry) => "value" in entry !== keysOnly);
}

/** The workload `kv` sends the model's own requests. The model keeps every revision, so it ignores compactions. */
const kv: Oracle = {
  isLegal: typed<EtcdSignature>((history) => {
    const compactions = history
      .byFunction("compact")
      .flatMap(({ type, input }) => (type === "fail" ? [] : [input]));
    const requests = history.client.flatMap((each) => {
      if (each.f === "watch" || each.f === "compact" || (each.f === "range" && each.type !== "ok")) return [];
      const step = send(each.f, each.input, each.output);
      return each.f === "range" && each.input.serializable ? stale(each, step) : during(each, step);
    });
    return storeExplains([
      ...requests,
      ...watchTasks(history as unknown as History<WatchSignature>, compactions),
    ]);
  }),
  mustPass: () => false,
  continued: stayingSilent,
  isPossible: typed<EtcdSignature>(
    (history) =>
      areRecordable(history as unknown as History<WatchSignature>) &&
      history.client.every(
        ({ f, input, output }) =>
          f === "watch" || !output || hasShape({ kind: f, ...Object(input) }, { kind: f, ...Object(output) }),
      ),
  ),
};

/** A store without revisions: its client numbers the acknowledged writes, and reports only their events. */
function isDelivered(stream: Stream, history: History<WatchSignature>, isLatestOnly: boolean): boolean {
  const [opening, last] = [stream.looks[0], stream.looks.at(-1)] as [WatchOperation, WatchOperation];
  const puts = history
    .byFunction("put")
    .flatMap((put) => (put.type === "ok" && put.input.key === stream.request.key ? [put] : []));
  const events = stream.responses.flatMap((each) => each.events);
  const [start, reached] = [startOf(stream), reachedBy(stream)];
  const lacking = puts.filter(
    ({ output: { revision } }) => revision >= start && !events.some((each) => each.revision === revision),
  );
  return (
    events.every(
      ({ key, value, revision }, i) =>
        puts.some(({ input, output }) =>
          same([input.key, input.value, output.revision], [key, value, revision]),
        ) && revision + Number(isLatestOnly) > (events[i - 1]?.revision ?? start - 1),
    ) &&
    lacking.every(({ output, invokeIndex, completeIndex }) =>
      output.revision < reached
        ? isLatestOnly
        : !stream.isAwaited || invokeIndex < opening.completeIndex || completeIndex > last.invokeIndex,
    )
  );
}

const plainWatch: Oracle = {
  isLegal: typed<WatchSignature>((history, { delivery }) =>
    streamsOf(history).every((stream) => isDelivered(stream, history, delivery === "latest")),
  ),
  mustPass: () => false,
  continued: stayingSilent,
  isPossible: typed(areRecordable),
};

function watchedStore(): Registry {
  const log: { key: string; value: number }[] = [];
  const client = ({ runtime }: ClientContext): WatchClient => ({
    write: (key, value) => log.push({ key, value }),
    async *watch(key, { after, confirm, signal }) {
      let next = Number(after ?? log.length);
      for (confirm(); !signal.aborted; await wait(runtime, 50 * MILLISECOND))
        for (let entry = log[next]; entry !== undefined; entry = log[++next])
          if (entry.key === key) yield { value: entry.value, cursor: next + 1 };
    },
  });
  const system = { name: "watched", node() {}, async ready() {}, clients: { watch: client } };
  return { ...builtins, systems: [system as unknown as SystemDefinition] };
}

const PLAIN = {
  workload: "watch",
  client: "watch",
  plan: { faults: [] },
  registry: watchedStore,
  oracle: plainWatch,
};

export const watches: readonly Subject[] = [
  { workload: "watch", client: "etcd", options: { keys: 2, minLifetimeMs: 100 }, oracle: watch },
  {
    workload: "watch",
    client: "etcd",
    options: { keys: 1, kept: 1, deletes: 0, compactions: 0, minLifetimeMs: 100 },
    plan: { faults: [] },
    oracle: watch,
  },
  { workload: "kv", client: "etcd", options: { keys: 2, compact: 0 }, oracle: kv },
  { ...PLAIN, options: { keys: 1 } },
  { ...PLAIN, options: { keys: 1, delivery: "latest" } },
];
