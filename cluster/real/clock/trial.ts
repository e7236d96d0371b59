/** Tries whether this process can patch the clocks of its children. Node programs do without that. */
import { spawn } from "node:child_process";
import fs from "node:fs";
import { tryPatch } from "./vdso.ts";

export const ONLY_X64 =
  "only Node programs get a clock of their own here: for others, use a machine with Linux on x86-64";

let tried: { readonly reason: string | undefined } | undefined;

/** Why the clocks of programs other than Node's cannot be moved on this machine; undefined if they can. */
export function lacksClocks(): string | undefined {
  tried ??= { reason: trial() };
  return tried.reason;
}

function trial(): string | undefined {
  if (process.platform !== "linux" || process.arch !== "x64") return ONLY_X64;
  if (!fs.existsSync("/proc/self")) return "this machine has no /proc";
  // It waits for its input, and so ends with this process.
  const child = spawn(process.execPath, ["-"], { stdio: ["pipe", "ignore", "ignore"], env: {} });
  try {
    fs.closeSync(fs.openSync(`/proc/${child.pid}/mem`, "r+"));
  } catch {
    return "this user may not trace its own processes: sudo sysctl kernel.yama.ptrace_scope=1";
  } finally {
    child.on("error", () => {}).kill("SIGKILL");
  }
  try {
    tryPatch();
    return undefined;
  } catch (error) {
    return `only Node programs get a clock of their own on this kernel (${(error as Error).message}): for others, use --place simulated`;
  }
}
