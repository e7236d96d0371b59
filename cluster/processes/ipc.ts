/**
 * Gives a node its own System V objects and /dev/shm. They survive a kill, as on a real machine, and are removed with
 * the run.
 */
import { type ChildProcess, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { hasCapabilities, lacksCommands } from "../installation.ts";
import { directoryOf, environmentOf } from "../real/host/mark.ts";

const SHM = "/dev/shm";

/**
 * Makes the namespaces, which a process of the run holds. Resolves to the words before a command that enter them;
 * undefined where the tester may not. Mounts that the nodes need have to be there. `hosts` becomes the node's /etc/hosts.
 */
export async function ipcNamespace(mark: string, hosts?: string): Promise<readonly string[] | undefined> {
  if (!hasCapabilities() || lacksCommands("unshare", "nsenter", "mount") !== undefined) return undefined;
  const hidden = [directoryOf(mark), process.cwd()].some((path) => `${path}/`.startsWith(`${SHM}/`));
  const mount = hidden ? "true" : `mount -n -t tmpfs -o mode=1777 shm ${SHM}`;
  const names = hosts === undefined ? "true" : 'mount -n --bind "$0" /etc/hosts';
  const script = `${mount} && ${names} && echo && read _`;
  const words = ["--ipc", "--mount", "--propagation", "slave", "/bin/sh", "-c", script, hosts ?? "sh"];
  const holder = await holdNamespaces(mark, ["unshare", ...words]);
  return holder && ["nsenter", "--target", String(holder.pid), "--ipc", "--mount", "--"];
}

/** Starts a command that prints a line when its namespaces are ready, and then waits for its input to end. */
export async function holdNamespaces(
  mark: string,
  [file = "", ...words]: readonly string[],
): Promise<ChildProcess | undefined> {
  const holder = spawn(file, words, {
    detached: true,
    stdio: ["pipe", "pipe", "ignore"],
    env: environmentOf(mark),
  });
  const made = await new Promise<boolean>((resolve) => {
    holder.stdout.once("data", () => resolve(true));
    holder.once("exit", () => resolve(false)).once("error", () => resolve(false));
  });
  holder.unref();
  holder.stdout.destroy();
  (holder.stdin as Socket).unref();
  return made ? holder : undefined;
}
