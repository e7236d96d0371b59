/** Finds and signals the processes of pods, among all processes of the machine. */
import { setTimeout as sleep } from "node:timers/promises";
import { allPids, liveThreads, readProc, signal } from "../../../proc.ts";
import { ownerOf } from "./cgroups.ts";

const POLL_MS = 2;
/** A process that waits for its disk takes no signal meanwhile. */
const PATIENCE_MS = 30_000;

/** The processes of one container, or of all containers of the pod. */
export function processesOf(pod: string, container?: string): number[] {
  return allPids().filter((pid) => {
    const owner = ownerOf(readProc(pid, "cgroup"));
    const isOwn = owner?.pod === pod && (container ?? owner.container) === owner.container;
    return isOwn && liveThreads(pid).length > 0;
  });
}

/** Resolves to the processes once all of them stand still, also those that were forked meanwhile. */
export function pause(pod: string, container: string): Promise<number[]> {
  return signalUntil(pod, container, "SIGSTOP", (pid) => liveThreads(pid).every((state) => /t/i.test(state)));
}

/** Resolves to the processes once all of them have ended. */
export function kill(pod: string, container: string): Promise<number[]> {
  return signalUntil(pod, container, "SIGKILL", () => false);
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
