/** Finds and signals the processes of pods, among all processes of the machine. */
import { setTimeout as sleep } from "node:timers/promises";
import { targetOf } from "../../../files.ts";
import { allPids, liveThreads, readProc, signal } from "../../../proc.ts";
import { ownerOf } from "./cgroups.ts";

const POLL_MS = 2;
/** A process that waits for its disk takes no signal meanwhile. */
const PATIENCE_MS = 30_000;
/** A runtime takes several times `pollMs` from a container's first process to its program. */
const GUARD = { pollMs: 10, ms: 30_000 };

/** The processes of one container, or of all containers of the pod. */
export function processesOf(pod: string, container?: string): number[] {
  return allPids().filter((pid) => {
    const owner = ownerOf(readProc(pid, "cgroup"));
    const isOwn = owner?.pod === pod && (container ?? owner.container) === owner.container;
    return isOwn && liveThreads(pid).length > 0;
  });
}

/** The processes of the pod without its sandbox, the container in which the runtime's program /pause holds the namespaces. */
export function programsOf(pod: string): number[] {
  const pids = processesOf(pod);
  const containerOf = (pid: number): string | undefined => ownerOf(readProc(pid, "cgroup"))?.container;
  const sandboxes = pids.filter((pid) => targetOf(`/proc/${pid}/exe`) === "/pause").map(containerOf);
  return pids.filter((pid) => !sandboxes.includes(containerOf(pid)));
}

/** Resolves to the processes once all of them stand still, also those that were forked meanwhile. */
export function pause(pod: string, container: string): Promise<number[]> {
  return signalUntil(pod, container, "SIGSTOP", (pid) => liveThreads(pid).every((state) => /t/i.test(state)));
}

/** Resolves to the processes once all of them have ended. */
export function kill(pod: string, container: string): Promise<number[]> {
  return signalUntil(pod, container, "SIGKILL", () => false);
}

/**
 * Kills every container that starts in a deleted pod, until the pod's other containers have ended. A kubelet that is in
 * the middle of syncing a pod restarts its dead container, and only then notices the deletion.
 */
export async function preventRestarts(pod: string, container: string): Promise<void> {
  const ownerAt = (pid: number): ReturnType<typeof ownerOf> => ownerOf(readProc(pid, "cgroup"));
  const settled = new Set(allPids());
  const others = processesOf(pod).filter((pid) => ownerAt(pid)?.container !== container);
  const spared = new Set(others.map((pid) => ownerAt(pid)?.container));
  for (
    const deadline = performance.now() + GUARD.ms;
    performance.now() < deadline;
    await sleep(GUARD.pollMs)
  ) {
    const pids = allPids();
    if (others.length > 0 && !others.some((pid) => pids.includes(pid))) return;
    for (const pid of pids.filter((each) => !settled.has(each))) {
      const owner = ownerAt(pid);
      if (owner?.pod === pod && !spared.has(owner.container)) signal(pid, "SIGKILL");
      else if (owner !== undefined) settled.add(pid);
    }
  }
}

export function resume(pod: string, container?: string): number[] {
  const paused = processesOf(pod, container).filter((pid) => liveThreads(pid).includes("T"));
  for (const pid of paused) signal(pid, "SIGCONT");
  return paused;
}

async function signalUntil(
  pod: string,
  container: string,
  name: NodeJS.Signals,
  hasObeyed: (pid: number) => boolean,
): Promise<number[]> {
  const seen = new Set<number>();
  for (const deadline = performance.now() + PATIENCE_MS; performance.now() < deadline; await sleep(POLL_MS)) {
    const pids = processesOf(pod, container);
    for (const pid of pids) seen.add(pid);
    if (seen.size === 0) throw new Error("its container has no process");
    const left = pids.filter((pid) => !hasObeyed(pid));
    if (left.length === 0) return [...seen];
    for (const pid of left) signal(pid, name);
  }
  throw new Error(`its processes did not obey ${name}`);
}
