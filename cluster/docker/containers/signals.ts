/**
 * Pauses a container by signals. The freezer of cgroup v1 cannot freeze a thread that waits for a slow disk, so the
 * daemon refuses to pause such a container. Only containers on this machine have disks.
 */
import { allPids, liveThreads, readProc, signal } from "../../proc.ts";
import { until } from "../../real/host/process-set.ts";

/** Resolves to whether all its processes stand still. If they do not, they are left running. */
export async function pauseBySignal(id: string): Promise<boolean> {
  const signalled = new Set<number>();
  // A thread that waits in the kernel runs no more code of its own. A process may have forked just before its signal.
  const isStill = await until(() => {
    const due = processesOf(id).filter(
      (pid) => !signalled.has(pid) || liveThreads(pid).some((state) => !"TtD".includes(state)),
    );
    for (const pid of due) {
      signal(pid, "SIGSTOP");
      signalled.add(pid);
    }
    return due.length === 0;
  });
  if (!isStill) resumeBySignal(id);
  return isStill && signalled.size > 0;
}

export function resumeBySignal(id: string): void {
  for (const pid of processesOf(id)) signal(pid, "SIGCONT");
}

/** The cgroup of Podman's monitor has the container's ID too. */
function processesOf(id: string): number[] {
  const own = new RegExp(`(?<!conmon-)${id}`);
  return allPids().filter((pid) => own.test(readProc(pid, "cgroup")));
}
