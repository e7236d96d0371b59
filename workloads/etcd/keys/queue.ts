/**
 * A queue made of transactions, as in etcd's recipes (client/v3/experimental/recipes/queue.go): an element is a key,
 * the oldest is the one created at the smallest revision, and who deletes it has dequeued it.
 */
import { z } from "zod";
import { DefiniteError } from "../../../core/client.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import type { QueueClient } from "../../clients.ts";
import { genericQueue, queueOptions, queueWorkload } from "../../generic/queue.ts";
import { parseOptions } from "../../options.ts";
import { beforeWriting, overKv } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import type { KeyValue } from "../client/request.ts";
import { guarded } from "../guarded.ts";
import { keysUnder, unchanged } from "../requests.ts";

const Options = z.strictObject(queueOptions);

const PREFIX = "queue/";
const ALL = { kind: "range", ...keysUnder(PREFIX) } as const;

export const queue: WorkloadFactory<KvApi> = {
  name: "queue",
  summary: genericQueue.summary,
  swarm: { weight: 0.5, options: { enqueues: [0.3, 0.5, 0.7] } },
  create: ({ options }) =>
    overKv(queueWorkload({ ...parseOptions("queue", Options, options), fifo: true }), queueClient),
};

function queueClient(api: KvApi): QueueClient {
  return {
    enqueue: (element) => api.request({ kind: "put", key: PREFIX + element, value: "" }),
    dequeue: () => dequeue(api),
    async browse() {
      const { kvs } = await api.request(ALL);
      return kvs.toSorted((a, b) => a.createRevision - b.createRevision).map(elementOf);
    },
  };
}

function elementOf(kv: KeyValue): number {
  return Number(kv.key.slice(PREFIX.length));
}

/** A definite failure if the queue is empty, or another took the oldest element first. */
async function dequeue(api: KvApi): Promise<number> {
  const { kvs } = await beforeWriting(
    api.request({ ...ALL, limit: 1, sortTarget: "create", sortOrder: "ascend" }),
  );
  const [kv] = kvs;
  if (kv === undefined) throw new DefiniteError("the queue is empty");
  const { succeeded } = await guarded(
    api,
    [{ kind: "delete-range", key: kv.key }],
    [unchanged(kv.key, kv.modRevision)],
  );
  if (!succeeded) throw new DefiniteError("another took the element first");
  return elementOf(kv);
}
