/**
 * Finds the pod and the container of a process, from the names of its cgroups.
 *
 * The kubelet makes a cgroup for each pod, and the container runtime makes one for each container in it:
 *
 *     cgroupfs   /kubepods/burstable/podUID/ID
 *     systemd    /kubepods.slice/kubepods-burstable.slice/kubepods-burstable-podUID.slice/crio-ID.scope
 *     mixed      /system.slice/containerd.service/kubepods-burstable-podUID.slice:cri-containerd:ID
 *
 * Only those two names count. What precedes them depends on the pod's QoS class, on the kubelet's root cgroup and on
 * the reader's cgroup namespace, which replaces the shared part of a path by `/..`. What follows them is a subgroup
 * that the runtime or the container has made.
 */

interface Owner {
  readonly pod: string;
  readonly container: string;
}

/** A UUID, in which systemd has underscores for the dashes, or the 32 digits that identify a static pod. */
const UID = "[0-9a-f]{8}(?:[-_][0-9a-f]{4}){3}[-_][0-9a-f]{12}|[0-9a-f]{32}";
/** The runtimes are listed, because `crio-conmon-ID` has a container's ID too, and holds only CRI-O's monitor. */
const RUNTIME = "(?:cri-containerd|crio|docker)";
const POD = `(?:[^/]*-)?pod(${UID})(?:\\.slice)?`;
const CONTAINER = `(?:/(?:${RUNTIME}-)?|:${RUNTIME}:)([0-9a-f]{64})(?:\\.scope)?`;
/** The kernel appends " (deleted)" to the path of a zombie whose cgroup has been removed. */
const OWNER = new RegExp(`/${POD}${CONTAINER}(?=/|$| \\(deleted\\)$)`, "g");

/** The containers that one line of the file names, from the outermost to the innermost. */
function ownersIn(line: string): Owner[] {
  return [...line.matchAll(OWNER)].map(([, pod = "", container = ""]) => ({
    pod: pod.replaceAll("_", "-"),
    container,
  }));
}

/**
 * Returns the UID of the pod and the ID of the container that a process runs in, given the text of
 * `/proc/PID/cgroup`. If a node of one cluster runs in a pod of another, the process belongs to the innermost pod.
 *
 * Returns undefined for a process that is in no pod's container. In a private cgroup namespace, that includes the
 * processes of the reader's own pod, whose paths do not name the pod.
 */
export function ownerOf(cgroupFile: string): Owner | undefined {
  // With cgroup v1, each line is a hierarchy of its own. A runtime leaves a process where it was in the hierarchies
  // that the runtime does not manage, so a line may name no container, or only an outer one.
  const lines = cgroupFile.split("\n").map(ownersIn);
  const enclosesAnother = ({ container }: Owner): boolean =>
    lines.some(
      (line) =>
        line.slice(0, -1).some((outer) => outer.container === container) &&
        line.at(-1)?.container !== container,
    );
  const [owner, ...others] = lines.flat().filter((candidate) => !enclosesAnother(candidate));
  // Lines that name unrelated containers give no answer, since the caller sends signals to the process.
  return others.every(({ container }) => container === owner?.container) ? owner : undefined;
}
