/** The workloads for ZooKeeper's own guarantees, and what their anomalies mean in reports. */
import type { WorkloadFactory } from "../../../core/workload.ts";
import type { Explainer } from "../../../reports/explain/explainer.ts";
import type { Server } from "../client/server.ts";
import { sequential } from "./sequential.ts";
import { session } from "./session.ts";
import { watch } from "./watch.ts";

export const zookeeperWorkloads: readonly WorkloadFactory<Server>[] = [sequential, watch, session];

export const anomalies: NonNullable<Explainer["anomalies"]> = {
  "one zxid, two values": { what: "one version of a znode had two values", known: "replicas diverged" },
  "one value, two zxids": { what: "a value that was written once had two zxids", known: "replicas diverged" },
  "write out of order": {
    what: "a write was ordered before a change that had been seen before it began",
    known: "non-linearizable write",
  },
  "session went back": {
    what: "a client read a version that had been replaced before a change that it had already seen",
    known: "not sequentially consistent",
  },
  "missed notification": {
    what: "a client saw a change of a znode that it was watching, and had not been notified",
    known: "lost watch event",
  },
  "notification without a change": { what: "a watch fired, and a later read showed no change" },
  "watch fired twice": { what: "a one-shot watch was notified more than once" },
  "session expired early": { what: "a session or its ephemeral znode was gone before its timeout" },
  "session came back": {
    what: "a session or its ephemeral znode was there after the znode had been seen gone",
  },
  "session never expired": { what: "an ephemeral znode stayed long after its client had gone" },
};
