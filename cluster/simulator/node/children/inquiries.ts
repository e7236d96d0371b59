/**
 * The commands with which libraries ask about the machine while they load. A node answers as a slim container does,
 * which has Node and little else.
 */
import { basename } from "node:path";
import { errno } from "../../files/constants.ts";
import type { Guest } from "../guest.ts";

const INQUIRY =
  /^(git (rev-parse|rev-list|describe|branch|config|show|log (-1|-n ?1))|getconf|ldd|ldconfig -p|locale|id|whoami|nproc|lscpu|arch|tput|stty|sw_vers|whereis|lsb_release|uname|which|command -v|npm (config get|root|prefix))( |$)|^\S+ (--version|-v)$/;

export interface Reply {
  /** The exit code, or one of libuv's negative codes. */
  readonly status: number;
  readonly stdout: string;
}

/** Undefined for any other command, and for one that the program first needs under load. */
export function replyTo(guest: Guest, command: string, hasShell: boolean): Reply | undefined {
  const line = command.replace(/^\S+/, (program) => basename(program.replaceAll(/["']/g, "")));
  if (/^node (-v|--version)$/.test(line)) return { status: 0, stdout: `${process.version}\n` };
  if (line === "hostname")
    return { status: 0, stdout: `${guest.host.project?.hostname ?? guest.runtime.node}\n` };
  if (!INQUIRY.test(line) || !guest.host.doesWithout(line)) return undefined;
  guest.ignore(`the command ${line.slice(0, 100)}`, "it failed as if it were not installed");
  return { status: hasShell ? 127 : -errno.ENOENT, stdout: "" };
}
