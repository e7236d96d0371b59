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
    await store.deploy({ hasServices: true });
    await store.healthy();
    const run = await store.pass({
      script: [
        { load: true },
        { fault: "partition", target: "n1" },
        { wait: "2s" },
        { fault: "kill", target: "n1" },
        { wait: "2s" },
        { heal: "kill" },
        { wait: "1s" },
        // The replacement runs, but cannot serve.
        { fault: "pause", target: "n1" },
        { wait: "2s" },
        { heal: "pause" },
        { heal: "partition" },
      ],
    });
    const [[partition], [pause]] = [run.spans("partition"), run.spans("pause")];
    // On a busy machine, the replacement may start before it has its rules.
    const isLate = /reached\s+it\s+late/.test(run.output);
    expect(store.links(isLate ? pause : partition)).toEqual(["1>2", "2>1"]);
    expect(store.states("etcd-0", run.spans("kill")[0])).toEqual(["absent"]);
    expect(store.states("etcd-0", pause)).toEqual(["stopped"]);
    expect(run.read("result.json")).toContain("partitions of traffic through a NodePort");
    expect(await cluster.kubectl("get", "jobs", "--all-namespaces", "-o=name")).toBe("");
    await store.healthy();
  },
);
