/** Whether this machine allows the sandboxes in which real programs are simulated. */
import { existsSync } from "node:fs";
import { isInContainer } from "../privileges.ts";

/** Why a kind of sandbox cannot run, with the remedy; undefined if it can. */
type Lack = () => string | undefined;

/** `probe` runs at most once, and only on Linux on x86-64. */
export function probedOnce(probe: Lack): Lack {
  let lack: { readonly reason: string | undefined } | undefined;
  return () => {
    const { platform, arch } = process;
    if (platform !== "linux" || arch !== "x64")
      return `this is ${platform} on ${arch}, not Linux on x86-64; use --place docker`;
    lack ??= { reason: probe() };
    return lack.reason;
  };
}

/** The command that allows user namespaces here. `settings` are further ones for sysctl. */
export function allowingNamespaces(...settings: string[]): string {
  if (isInContainer()) return "docker run --privileged";
  return existsSync("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
    ? "sysctl kernel.apparmor_restrict_unprivileged_userns=0"
    : ["sysctl user.max_user_namespaces=15000", ...settings].join(" ");
}
