import { describe, expect, it } from "vitest";
import { ownerOf } from "./cgroups.ts";

const UID = "5d1c07a2-93be-4f60-8a17-c2e94b7f0d36";
const SLICED = UID.replaceAll("-", "_");
const ID = "7be04c19".repeat(8);
const OWNER = { pod: UID, container: ID };

const OUTER = { pod: "e80f3b64-1a5c-4d92-b7e3-06f5a8c1d249", container: "a3f9d258".repeat(8) };
const IN_OUTER = `/kubepods/burstable/pod${OUTER.pod}/${OUTER.container}`;
const DOCKER = "c61e85f0".repeat(8);

const BURSTABLE = `/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod${SLICED}.slice`;
const KIND = `/kubelet.slice/kubelet-kubepods.slice/kubelet-kubepods-besteffort.slice/kubelet-kubepods-besteffort-pod${SLICED}.slice/cri-containerd-${ID}.scope`;

/** The file in each version of cgroups. The runtime has left the process at `rest` in hierarchies that it ignores. */
function files(path, rest = "/") {
  const v1 = `12:rdma:${rest}\n11:pids:${path}\n4:cpu,cpuacct:${path}\n3:memory:${path}\n1:name=systemd:${path}\n`;
  return [`0::${path}\n`, v1, `${v1}0::${rest}\n`, `${v1}0::${path}\n`];
}

describe("the owner of a process", () => {
  it.each([
    ["cgroupfs, Guaranteed", `/kubepods/pod${UID}/${ID}`],
    ["cgroupfs, Burstable", `/kubepods/burstable/pod${UID}/${ID}`],
    ["cgroupfs, BestEffort", `/kubepods/besteffort/pod${UID}/${ID}`],
    ["cgroupfs, CRI-O", `/kubepods/burstable/pod${UID}/crio-${ID}`],
    ["systemd, Guaranteed", `/kubepods.slice/kubepods-pod${SLICED}.slice/cri-containerd-${ID}.scope`],
    ["systemd, Burstable", `${BURSTABLE}/cri-containerd-${ID}.scope`],
    [
      "systemd, BestEffort",
      `/kubepods.slice/kubepods-besteffort.slice/kubepods-besteffort-pod${SLICED}.slice/cri-containerd-${ID}.scope`,
    ],
    ["CRI-O with runc", `${BURSTABLE}/crio-${ID}.scope`],
    ["CRI-O with crun", `${BURSTABLE}/crio-${ID}.scope/container`],
    ["cri-dockerd", `${BURSTABLE}/docker-${ID}.scope`],
    [
      "a slice that containerd takes for a name",
      `/system.slice/containerd.service/kubepods-burstable-pod${SLICED}.slice:cri-containerd:${ID}`,
    ],
    ["such a name at the root", `/kubepods-pod${SLICED}.slice:cri-containerd:${ID}`],
    ["a private namespace, same class", `/../../pod${UID}/${ID}`],
    ["a private namespace, other class", `/../../../burstable/pod${UID}/${ID}`],
    [
      "a private namespace, systemd",
      `/../../kubepods-besteffort-pod${SLICED}.slice/cri-containerd-${ID}.scope`,
    ],
    [
      "a private namespace, a slice as a name",
      `/../kubepods-burstable-pod${SLICED}.slice:cri-containerd:${ID}`,
    ],
    ["systemd in the container", `${BURSTABLE}/crio-${ID}.scope/system.slice/etcd.service`],
    ["Docker in the container", `/kubepods/pod${UID}/${ID}/docker/${DOCKER}`],
    ["kind, from within the node", KIND],
    ["kind, from its host", `/system.slice/docker-${DOCKER}.scope${KIND}`],
    ["kind with cgroupfs", `/docker/${DOCKER}/kubelet/kubepods/besteffort/pod${UID}/${ID}`],
  ])("is found in the layout: %s", (_, path) => {
    for (const file of files(path, "/system.slice/containerd.service")) expect(ownerOf(file)).toEqual(OWNER);
  });

  it("is the innermost pod, also if some hierarchies show only the outer pod", () => {
    for (const rest of ["/", IN_OUTER, IN_OUTER + IN_OUTER])
      for (const file of files(`${IN_OUTER}/docker/${DOCKER}${KIND}`, rest))
        expect(ownerOf(file)).toEqual(OWNER);
  });

  it("is the outer pod for the programs of a node that runs in a pod", () => {
    for (const file of files(`${IN_OUTER}${IN_OUTER}/system.slice/containerd.service`, IN_OUTER))
      expect(ownerOf(file)).toEqual(OUTER);
  });

  it("may be a static pod, whose UID has no dashes", () => {
    const pod = "4c8e1f7a".repeat(4);
    expect(ownerOf(`0::/kubepods/burstable/pod${pod}/${ID}\n`)).toEqual({ pod, container: ID });
  });

  it("is found for a zombie whose cgroup is gone", () => {
    expect(ownerOf(`0::${BURSTABLE}/crio-${ID}.scope (deleted)\n`)).toEqual(OWNER);
  });

  it.each([
    ["a kernel thread, or the reader itself", "/"],
    ["containerd's shim", "/system.slice/containerd.service"],
    ["containerd's shim, from a private namespace", "/../../../../system.slice/containerd.service"],
    ["a shim in the pod's own cgroup", `/kubepods/burstable/pod${UID}`],
    ["conmon with systemd", `${BURSTABLE}/crio-conmon-${ID}.scope`],
    ["conmon with cgroupfs", `/kubepods/pod${UID}/crio-conmon-${ID}`],
    ["conmon outside the pod", `/system.slice/crio-conmon-${ID}.scope`],
    ["a container of Docker", `/docker/${DOCKER}`],
    ["the kubelet of kind", `/system.slice/docker-${DOCKER}.scope/kubelet.slice/kubelet.service`],
    ["a pod of Podman", `/machine.slice/machine-libpod_pod_${DOCKER}.slice/libpod-${ID}.scope`],
    ["another container of the reader's pod", `/../cri-containerd-${ID}.scope`],
    ["a name that only begins like an ID", `/kubepods/pod${UID}/${ID}0`],
  ])("is nobody for %s", (_, path) => {
    for (const file of files(path)) expect(ownerOf(file)).toBeUndefined();
  });

  it("is nobody if the file is empty, or names unrelated containers", () => {
    expect(ownerOf("")).toBeUndefined();
    expect(ownerOf(`3:memory:/kubepods/pod${UID}/${ID}\n2:pids:${IN_OUTER}\n`)).toBeUndefined();
  });
});
