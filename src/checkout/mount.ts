/**
 * Starts commands in a namespace of mounts in which a checkout covers the user's working tree. An absolute path, a
 * computed path, a variable and a symbolic link then all lead into the checkout.
 *
 * The commands work at the checkout's real path all the same. A daemon such as Docker's is outside the namespace, so a
 * build that hands it the working directory would otherwise read and write the user's files.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, realpathSync } from "node:fs";
import { dirname } from "node:path";
import { hasCapabilities } from "../../cluster/installation.ts";
import { quoted } from "../../cluster/shell.ts";
import type { Line, Scratch } from "./scratch.ts";

/** Unlike the usual codes of `mount`, this one is no verdict's. */
const UNMOUNTED = 125;

/** Whether this machine allows the namespace. */
export function mayMount(checkout: string, scratch: Scratch): boolean {
  // Root may have to become a program's user, whom a namespace of users does not know.
  if (process.getuid?.() === 0 && !hasCapabilities()) return false;
  // The working tree may contain the temporary folder, which the mount then hides.
  const [file = "", ...words] = mounted(["test", "-d", checkout], checkout, scratch);
  return spawnSync(file, words, { stdio: "ignore" }).status === 0;
}

/** The command that runs `line` in the namespace. The user's folder `results` keeps its place there. */
export function mounted(line: Line, checkout: string, scratch: Scratch, results?: string): string[] {
  const original = scratch.uncovered(scratch.workingTree);
  const bind = (from: string, to: string): string[][] => [
    ["mkdir", "-p", to],
    ["mount", "-n", "--rbind", from, to],
  ];
  if (results !== undefined) mkdirSync(results, { recursive: true });
  const steps = [
    ["mount", "-n", "-t", "tmpfs", "-o", "mode=755", "faultline", dirname(original)],
    ...bind(scratch.workingTree, original),
    ...bind(checkout, scratch.workingTree),
    ...(results === undefined ? [] : bind(scratch.uncovered(realpathSync(results)), results)),
  ];
  // An ordinary user gets the right to mount from a namespace of users, and gives that right up before the command.
  const [gaining, dropping] = hasCapabilities()
    ? [[], []]
    : [
        ["--map-current-user", "--keep-caps"],
        ["setpriv", "--inh-caps=-all", "--ambient-caps=-all"],
      ];
  return [
    ...["unshare", ...gaining, "--mount", "--propagation", "slave"],
    ...["/bin/sh", "-c", `${steps.map(quoted).join(" && ")} || exit ${UNMOUNTED}; exec "$@"`, "sh"],
    ...dropping,
    ...(typeof line === "string" ? ["/bin/sh", "-c", line] : line),
  ];
}
