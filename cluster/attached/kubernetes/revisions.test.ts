import { expect, it } from "vitest";
import { pendingUpdateOf } from "./revisions.ts";

it.each([
  ["all pods are up to date", false, ["new", "new"], {}],
  ["OnDelete has left a pod behind", true, ["old", "new"], {}],
  ["a partition holds a pod back", true, ["old", "new"], { partition: 1 }],
  ["a partition would take a pod back", true, ["new", "new"], { partition: 1 }],
  ["a partition has nothing to hold back", false, ["new", "new"], { partition: 1, currentRevision: "new" }],
  ["the controller has not seen a change yet", true, ["new", "new"], { generation: 3 }],
])("if %s, an update is pending: %s", (_, isPending, ofPods, given) => {
  const { partition, generation = 2, currentRevision = "old" } = given;
  const rollout = {
    metadata: { name: "etcd", generation },
    spec: { updateStrategy: partition ? { rollingUpdate: { partition } } : {} },
    status: { observedGeneration: 2, currentRevision, updateRevision: "new" },
  };
  expect(pendingUpdateOf(rollout, ofPods) !== undefined).toBe(isPending);
});
