/** The command that carries standard input and output to a shell on a host. */
import { basename } from "node:path";
import { split } from "shlex";
import type { SshOptions } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";

const PLACEHOLDER = "{host}";
/** ssh hands a name on to the shell of a ProxyCommand, so none has characters that a shell or an option parser reads. */
const NAME = /^[\p{L}\d_[][\p{L}\d_.@:%/[\]+=-]*$/u;
/** After the user's own, which win. Several hosts would prompt at once, and a sweep for each run. */
const SSH_OPTIONS = ["BatchMode=yes", "ConnectTimeout=15", "ServerAliveInterval=5", "ServerAliveCountMax=4"];

/** Throws UsageError. */
export function hostsOf({ hosts = [] }: SshOptions = {}): readonly string[] {
  if (hosts.length === 0)
    throw new UsageError("backend ssh needs hosts; add --hosts a,b,c or --hosts-file FILE");
  for (const [i, host] of hosts.entries()) {
    if (!NAME.test(host))
      throw new UsageError(
        `hosts: ${JSON.stringify(host)} is not a host; write NAME, USER@NAME or an address`,
      );
    if (hosts.indexOf(host) < i)
      throw new UsageError(`hosts: ${host} is named twice; a host can run several nodes`);
  }
  return hosts;
}

/** The words that start `sh` on a host. No shell of this machine reads them. Throws UsageError. */
export function commandFor(
  host: string,
  { command = "ssh", user }: SshOptions,
): readonly [string, ...string[]] {
  const [program, ...given] = wordsOf(command);
  if (program === undefined) throw new UsageError("ssh.command is empty; write ssh, or docker exec -i");
  const isSsh = basename(program) === "ssh";
  if (user !== undefined && !isSsh)
    throw new UsageError(`ssh.user: only ssh logs in as a user; put that into the command ${command}`);
  const words = given.map((word) => word.replaceAll(PLACEHOLDER, host));
  const isPlaced = given.some((word) => word.includes(PLACEHOLDER));
  if (!isSsh) return [program, ...words, ...(isPlaced ? [] : [host]), "sh"];
  const login = user === undefined ? [] : ["-l", user];
  const options = ["-T", ...login, ...SSH_OPTIONS.flatMap((option) => ["-o", option])];
  return isPlaced ? [program, ...options, ...words, "sh"] : [program, ...words, ...options, "--", host, "sh"];
}

function wordsOf(command: string): string[] {
  try {
    return split(command);
  } catch (error) {
    throw new UsageError(`ssh.command: ${(error as Error).message}; close its quotes`);
  }
}
