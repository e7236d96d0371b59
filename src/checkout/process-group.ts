import { unlessThrown } from "../../core/attempt.ts";

/** Kills a process that was started `detached`, with all that it has started. On Windows, only the process itself. */
export function killGroup(pid: number | undefined): void {
  if (pid) unlessThrown(() => process.kill(process.platform === "win32" ? pid : -pid, "SIGKILL"));
}
