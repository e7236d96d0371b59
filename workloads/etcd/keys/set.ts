/** A set with a key for each element. */
import { z } from "zod";
import { setChecker } from "../../../checkers/collections/set.ts";
import { causalReverse } from "../../../checkers/ordering/causal-reverse.ts";
import { STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import type { SetClient } from "../../clients.ts";
import { briefPatienceOf, settleOption } from "../../generic/consistency.ts";
import { genericSet, laggingSetWorkload, setOptions, setWorkload } from "../../generic/set.ts";
import { parseOptions } from "../../options.ts";
import { overKv } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import { keysUnder } from "../requests.ts";

const Options = z.strictObject({
  ...setOptions,
  serializable: weakerAt(
    true,
    STALE_READS,
    z.boolean().default(false).describe("serializable reads; only the final ones must then be complete"),
  ),
  settleMs: settleOption,
});

const PREFIX = "set/";
const ALL = keysUnder(PREFIX);

export const set: WorkloadFactory<KvApi> = {
  name: "set",
  summary: genericSet.summary,
  swarm: { weight: 0.5, options: { serializable: [false, true] } },
  create(run) {
    const { reads, serializable, settleMs } = parseOptions("set", Options, run.options);
    const base = serializable
      ? laggingSetWorkload(reads, run.nodes.length, briefPatienceOf(run, settleMs))
      : setWorkload(reads, [setChecker({ linearizable: true, leavesCausalReverse: true })]);
    const workload = { ...base, checkers: [...base.checkers, causalReverse] };
    return {
      ...overKv(workload, (api) => setClient(api, serializable)),
      omissions: () => workload.omissions?.() ?? {},
    };
  },
};

function setClient(api: KvApi, serializable: boolean): SetClient {
  return {
    add: (element) => api.request({ kind: "put", key: PREFIX + element, value: String(element) }),
    async read() {
      const { kvs } = await api.request({ kind: "range", ...ALL, serializable, keysOnly: true });
      return kvs.map((kv) => Number(kv.key.slice(PREFIX.length)));
    },
  };
}
