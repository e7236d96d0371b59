/** Kubernetes's API server on three nodes of the Raft KV. */
import { testKubernetes } from "./testing/kubernetes.ts";

const RUN = "run --system ./on-raftkv.mjs";

testKubernetes({
  "its watches survive partitions, kills and clock skew": {
    args: `${RUN} --plan faults.yaml`,
    code: 0,
    prints: ["partition x", "kill x", "clock x"],
  },
  "a client misses an object if the store loses watch events": {
    args: `${RUN} --plan compacted.yaml --bug watch-skips-compacted`,
    code: 1,
    anomaly: "final check: wrong final state",
    prints: [
      /^(?=[\s\S]*on api-1: the list misses (id-\d+))[\s\S]*has not received revision \d+ \(put \S+\/\1\)/,
    ],
  },
  "it misses none otherwise": { args: `${RUN} --plan compacted.yaml`, code: 0, prints: ["raftkv stood in"] },
});
