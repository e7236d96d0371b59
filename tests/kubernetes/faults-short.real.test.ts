/** The shortest run that needs every part: the agent, the clients' way to a pod's replacement, and the clean-up. */
import { expect, it, onTestFinished } from "vitest";
import { bootKubernetes, lacksKubernetes } from "./testing/cluster.ts";
import { WitnessedStore } from "./testing/witnessed-store.ts";

it.skipIf(lacksKubernetes() !== undefined)(
  "kills and partitions the pods of a healthy etcd, which passes",
  async () => {
    const cluster = await bootKubernetes();
    const store = new WitnessedStore(cluster);
    onTestFinished(() => cluster.close().finally(() => store.remove()));
    await store.deploy();
    await store.healthy();
    const run = await store.pass({
      duration: 12,
      faultSchedule: [
        { at: 1, fault: "partition", target: "n1", duration: 3 },
        { at: 6, fault: "kill", target: "n2", duration: 3 },
      ],
    });
    expect(store.links(run.spans("partition")[0])).toEqual(["1>2", "2>1"]);
    expect(store.states("etcd-1", run.spans("kill")[0])).toEqual(["absent"]);
    expect(await cluster.kubectl("get", "jobs", "--all-namespaces", "-o=name")).toBe("");
    await store.healthy();
  },
);
