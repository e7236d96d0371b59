/** A counter whose adds are each a read and a guarded write. */
import { z } from "zod";
import { DefiniteError } from "../../../core/client.ts";
import { type Noter, noter } from "../../../core/cluster/client-notes.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND, type Runtime } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import type { CounterClient } from "../../clients.ts";
import { counterOptions, counterWorkload, genericCounter } from "../../generic/counter.ts";
import { parseOptions } from "../../options.ts";
import { beforeWriting, overKv } from "../client/adapter.ts";
import { ApiError, type KvApi } from "../client/api.ts";
import type { KeyValue, RequestOp } from "../client/request.ts";
import { guarded } from "../guarded.ts";
import { createdAt, unchanged } from "../requests.ts";

const Options = z.strictObject({
  ...counterOptions,
  retry: z
    .enum(["never", "blind", "named"])
    .default("never")
    .describe(
      "after an add of unknown outcome: do not retry, retry blindly, or retry with the same idempotency key",
    ),
});

const KEY = "counter";
/** Before the names of adds that were made. */
const NAMES = "counter/made/";
/** How often an add is tried, and what lies between two attempts. */
const ATTEMPTS = 10;
const PAUSE: Nanos = 200 * MILLISECOND;

export const counter: WorkloadFactory<KvApi> = {
  name: "counter",
  summary: genericCounter.summary,
  swarm: { weight: 0.5, options: { retry: ["never", "named"], negative: [0, 0.3] } },
  create({ options }) {
    const { retry, ...load } = parseOptions("counter", Options, options);
    return overKv(counterWorkload(load), (api, process, runtime) => {
      let adds = 0;
      const note = retry === "blind" ? noter(runtime, process) : undefined;
      return {
        add(amount) {
          const name = retry === "named" ? `${NAMES}${process}-${adds++}` : undefined;
          if (retry === "never") return add(api, amount, name);
          return untilKnown(runtime, () => add(api, amount, name), note);
        },
        read: async () => amountIn(await look(api)),
      } satisfies CounterClient;
    });
  },
};

async function look(api: KvApi): Promise<KeyValue | undefined> {
  const { kvs } = await api.request({ kind: "range", key: KEY });
  return kvs[0];
}

function amountIn(kv: KeyValue | undefined): number {
  return kv === undefined ? 0 : Number(kv.value);
}

/** Attempts again until one succeeds, unless the first is known to have failed. */
async function untilKnown(runtime: Runtime, attempt: () => Promise<void>, note?: Noter): Promise<void> {
  try {
    await attempt();
  } catch (first) {
    if (!(first instanceof ApiError) || first.definite) throw first;
    note?.({ did: "retry" });
    for (let again = 1; again < ATTEMPTS; again++) {
      await wait(runtime, PAUSE);
      if (
        await attempt().then(
          () => true,
          () => false,
        )
      )
        return;
    }
    throw first;
  }
}

/**
 * A definite failure if the counter changed between the read and the write. An add with a name leaves it behind, and
 * is made if it finds it.
 */
async function add(api: KvApi, amount: number, name: string | undefined): Promise<void> {
  const before = await beforeWriting(look(api));
  const isSame = unchanged(KEY, before?.modRevision ?? 0);
  const put: RequestOp = { kind: "put", key: KEY, value: String(amountIn(before) + amount) };
  const { succeeded, responses } = await (name === undefined
    ? guarded(api, [put], [isSame])
    : guarded(api, [put, { kind: "put", key: name, value: "" }], [isSame, createdAt(name, 0)]));
  const [, ofName] = responses;
  const made = ofName?.kind === "range" && ofName.count > 0;
  if (!succeeded && !made) throw new DefiniteError("the counter changed meanwhile");
}
