import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { liveThreads, readProc, signal, withDescendants } from "../../../cluster/proc.ts";
import { bootKubernetes, type Kubernetes, lacksKubernetes } from "./cluster.ts";
import { manifest } from "./manifests.ts";

const PATIENCE = { timeout: 120_000, interval: 500 };

/** The folder of the memory cgroup of the cluster that is below `ancestor`. */
function cgroupBelow(ancestor: number): string {
  const kubelet = withDescendants([ancestor]).find((pid) => readProc(pid, "comm") === "kubelet\n");
  return join("/sys/fs/cgroup/memory", /:memory:(.*)\/node-\d$/m.exec(readProc(kubelet, "cgroup"))[1]);
}

const PROBE = `
apiVersion: v1
kind: Pod
metadata: { name: probe }
spec:
  nodeName: node-2
  hostPID: true
  hostNetwork: true
  containers:
    - name: probe
      image: localhost/faultline-agent:1
      args: [node, -e, "setInterval(() => {}, 1e6)"]
      env: [{ name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }]
      securityContext: { capabilities: { add: [NET_ADMIN, SYS_ADMIN, SYS_PTRACE] } }
`;

describe.skipIf(lacksKubernetes() !== undefined)("a Kubernetes for tests", () => {
  let cluster: Kubernetes;
  let cgroup: string;
  let leftover: string;
  const field = (pod: string, path: string) => cluster.kubectl("get", "pod", pod, `-o=jsonpath={${path}}`);
  const inProbe = (...command: string[]) => cluster.kubectl("exec", "probe", "--", ...command);
  const mounts = readFileSync("/proc/self/mountinfo", "utf8");

  afterAll(() => cluster?.close());

  it("ends when its tester and its supervisor are killed", async () => {
    const boot = `import(process.argv[1]).then(({ bootKubernetes }) => bootKubernetes()).then(() => console.log("ready"))`;
    const tester = spawn(process.execPath, ["-e", boot, join(import.meta.dirname, "cluster.ts")], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void tester.kill("SIGKILL"));
    await Promise.race([once(tester.stdout, "data"), once(tester, "exit")]);
    leftover = cgroupBelow(tester.pid);
    const processes = withDescendants([tester.pid]);
    signal(
      processes.find((pid) => readProc(pid, "cmdline").includes("supervisor.sh")),
      "SIGKILL",
    );
    tester.kill("SIGKILL");
    await expect.poll(() => processes.flatMap(liveThreads), PATIENCE).toEqual([]);
  });

  describe("with two nodes", () => {
    beforeAll(async () => {
      cluster = await bootKubernetes({ nodes: 2 });
      cgroup = cgroupBelow(process.pid);
      await cluster.apply([manifest("etcd"), manifest("raftkv"), PROBE].join("---\n"));
      await cluster.ready("etcd");
      await cluster.ready("raftkv");
      await cluster.kubectl("wait", "--for=condition=Ready", "pod/probe", "--timeout=2m");
    });

    it("has removed the cgroups of the killed cluster", () => {
      expect(leftover).toContain("faultline-kubernetes-");
      expect(existsSync(leftover)).toBe(false);
    });

    it("keeps each kubelet from the machine", async () => {
      const kubelets = (await cluster.output(["pgrep", "-x", "kubelet"])).trim().split("\n");
      expect(kubelets).toHaveLength(2);
      const spaces = ["net", "pid", "mnt", "cgroup", "ipc", "uts"];
      const links = ["1", ...kubelets].flatMap((pid) => spaces.map((space) => `/proc/${pid}/ns/${space}`));
      expect(new Set((await cluster.output(["readlink", ...links])).trim().split("\n")).size).toBe(
        links.length,
      );
      for (const pid of kubelets) {
        const isWritable = async (path: string) =>
          (await cluster.run(["nsenter", "--all", "-t", pid, "test", "-w", path])).status === 0;
        const paths = [
          "/proc/sys/kernel/panic",
          "/proc/sys/vm/swappiness",
          "/sys/kernel",
          "/etc",
          "/var/lib",
        ];
        expect(await Promise.all(paths.map(isWritable))).toEqual([false, false, false, false, true]);
      }
      const routes = JSON.parse(await cluster.output(["ip", "-json", "route"]));
      expect(new Set(routes.map(({ dev }) => dev))).toEqual(new Set(["node-1", "node-2"]));
      expect(readFileSync("/proc/self/mountinfo", "utf8")).toBe(mounts);
    });

    it.each(["etcd", "raftkv"])("lets a deleted pod of %s rejoin at its new address", async (store) => {
      const [pod, other] = [`${store}-0`, `${store}-1`];
      const etcdctl = (member: string, ...words: string[]) =>
        cluster.output(["etcdctl", `--endpoints=${member}.${store}:2379`, ...words], {
          env: { ETCDCTL_API: "3" },
        });
      const address = await field(pod, ".status.podIP");
      await cluster.kubectl("delete", "pod", pod);
      await expect.poll(() => etcdctl(other, "put", "after", "deletion"), PATIENCE).toBe("OK\n");
      await expect.poll(() => etcdctl(pod, "get", "after"), PATIENCE).toBe("after\ndeletion\n");
      expect(await field(pod, ".status.podIP")).not.toBe(address);
    });

    it("shows a pod with hostPID the processes of its own node only", async () => {
      const placed = await cluster.kubectl(
        "get",
        "pods",
        "-l=app=etcd",
        "--field-selector=spec.nodeName=node-2",
        "-o=name",
      );
      const names = `fs.readdirSync("/proc").filter(Number).map((pid) => fs.readFileSync("/proc/" + pid + "/cmdline")).join()`;
      const seen = (await inProbe("node", "-p", names)).match(/(?<=--name=)etcd-\d/g);
      expect(seen.sort()).toEqual(placed.match(/etcd-\d/g));
      expect(seen.length).toBeLessThan(3);
      expect(await inProbe("nsenter", "--net=/proc/self/ns/net", "nft", "list", "tables")).toContain(
        "kube-proxy",
      );
    });

    it("lets a pod call the API server, with the permissions of its service account", async () => {
      const call = `
        const authorization = "Bearer " + fs.readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/token");
        for (const path of ["/api", "/api/v1/pods"])
          fetch("https://" + process.env.KUBERNETES_SERVICE_HOST + path, { headers: { authorization } })
            .then(({ status }) => console.log(path, status));`;
      const lines = (await inProbe("node", "-e", call)).trim().split("\n");
      expect(lines.sort()).toEqual(["/api 200", "/api/v1/pods 403"]);
    });

    it("enforces a namespace's level of pod security", async () => {
      await cluster.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline");
      await expect(cluster.apply(PROBE.replace("probe", "second"))).rejects.toThrow("violates PodSecurity");
    });

    it("gives a new StatefulSet empty volumes, when those of an earlier one are deleted", async () => {
      await cluster.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce-");
      await cluster.kubectl("delete", "statefulsets,persistentvolumeclaims", "--all");
      await expect.poll(() => cluster.kubectl("get", "persistentvolumes", "-o=name"), PATIENCE).toBe("");
      await cluster.apply(manifest("etcd", { replicas: 1 }));
      await cluster.ready("etcd");
      expect(await cluster.kubectl("exec", "etcd-0", "--", "etcdctl", "get", "after")).toBe("");
    });

    it.each(["SIGKILL", "SIGTERM"])("passes %s to a command beside it", async (name) => {
      const script = `process.on("SIGTERM", () => process.exit(7)); console.log("up"); setInterval(() => {}, 1e6)`;
      const child = cluster.spawn(["node", "-e", script]);
      await once(child.stdout, "data");
      child.kill(name);
      expect(await once(child, "close")).toEqual(name === "SIGKILL" ? [null, name] : [7, null]);
    });

    it("leaves no process and no cgroup when it is closed", async () => {
      const processes = withDescendants([process.pid]).slice(1);
      await cluster.close();
      expect(existsSync(cgroup)).toBe(false);
      await expect.poll(() => processes.flatMap(liveThreads), PATIENCE).toEqual([]);
    });
  });
});
