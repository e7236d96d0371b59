/** The cases of testdata/etcd-services that have no property, for the simulator and for real processes. */
import type { Case } from "./cases.ts";

const RUN = "run --shrink-budget 0 --plan";

export const END_STATES: { readonly [name: string]: Case } = {
  "stale-copy": {
    args: `${RUN} stale-copy.yaml`,
    code: 1,
    anomaly: "new-replica: stale replica",
    prints: [/✗.*copied on api-1 returns 0; a new replica returns 2/],
  },
  "stale-copy-fixed": {
    args: `${RUN} stale-copy.yaml --set fixed=true --verbose`,
    code: 0,
    prints: [/valid +new-replica/],
  },
  vanished: {
    args: `${RUN} vanished.yaml`,
    code: 1,
    anomaly: "settled-keys: missing key",
    prints: [/✗.*store has no key members\/\* with a lease; a run without faults ends with 1/],
  },
  "vanished-fixed": {
    args: `${RUN} vanished.yaml --set fixed=true --verbose`,
    code: 0,
    prints: [/valid +settled-keys/],
  },
};
