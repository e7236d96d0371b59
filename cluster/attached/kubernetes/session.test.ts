import { expect, it, onTestFinished, vi } from "vitest";
import { Pods } from "./pods.ts";
import { KubernetesSession } from "./session.ts";

it.each([
  [true, ["partitions"]],
  [false, []],
])("pods with hostNetwork: %s leave out %j", (hasHostNetwork, omitted) => {
  const get = vi.spyOn(Pods.prototype, "get").mockReturnValue({ running: "store" });
  onTestFinished(() => get.mockRestore());
  const set = { pods: ["etcd-0", "etcd-1"], agent: { image: "agent" }, hasHostNetwork };
  const session = new KubernetesSession({ set, nodes: ["n1", "n2"], needs: new Set(["processes"]) });
  expect(session.observed().notTried.map(({ what }) => what)).toEqual(omitted);
});
