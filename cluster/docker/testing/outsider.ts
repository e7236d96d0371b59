/**
 * The command line of a user without root who has nothing but the daemon's socket, as with a daemon in a virtual
 * machine: no shared network, processes or files. Making such a user needs root.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { V8_FLAGS } from "../../../src/cli/testing/main.ts";
import { readProc, signal, treeOf } from "../../proc.ts";
import { endpoint } from "../daemon/endpoint.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const NOBODY = 65534;
const MAIN = "/mnt/faultline/dist/src/cli/main.js";

/** The shell is process 1, so it stays for the reaper. */
const SCRIPT = `set -e
hostname laptop
ip link set lo up
mount -t tmpfs none /mnt
mkdir /mnt/faultline /mnt/home
touch /mnt/node /mnt/socket
for each in faultline home node socket; do mount --bind "$1" /mnt/$each; shift; done
for each in /tmp /run; do mount -t tmpfs none $each; done
cd /mnt/home
setpriv --reuid ${NOBODY} --regid ${NOBODY} --groups "$(stat -c %g /mnt/socket)" \
  env -i PATH=/usr/bin:/bin HOME=/mnt/home NO_COLOR=1 DOCKER_HOST=unix:///mnt/socket /mnt/node "$@" 2>&1 || status=$?
while pgrep -u ${NOBODY} >/dev/null; do sleep 0.1; done
exit \${status-0}`;

export interface Outsider {
  /** Resolves when all its processes have ended. */
  readonly ended: Promise<{ readonly status: number; readonly output: string }>;
  /** What the command has printed so far. */
  readonly output: string;
  /** Of the command; undefined unless it runs. */
  readonly pid: number | undefined;
  /** Sends a signal to the command, SIGKILL by default. */
  kill(name?: NodeJS.Signals): void;
  /** Writes a line to the command's standard input. */
  type(line: string): void;
  /** Runs a line of the shell as that user, beside the command. `npx faultline` works in it. */
  beside(line: string): { readonly status: number | null; readonly output: string };
}

export function daemonSocket(): string {
  return endpoint(process.env).replace("unix://", "");
}

/** Runs `faultline LINE` in the folder `home`, which it hands to that user. */
export function outsider(line: string, home: string, socket: string = daemonSocket()): Outsider {
  fs.chownSync(home, NOBODY, NOBODY);
  if (!fs.existsSync(join(home, "node_modules"))) {
    fs.mkdirSync(join(home, "node_modules"));
    fs.symlinkSync("/mnt/faultline", join(home, "node_modules/faultline"));
  }
  const apart = ["--net", "--uts", "--ipc", "--pid", "--kill-child", "--mount-proc"];
  const words = [root, home, process.execPath, socket, ...V8_FLAGS, MAIN, ...line.split(" ")];
  const child = spawn("unshare", [...apart, "sh", "-c", SCRIPT, "sh", ...words], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const isCommand = (line: string): boolean => line.startsWith("/mnt/node") && line.includes(MAIN);
  const pids = (): number[] =>
    treeOf(child.pid as number).filter((pid) => isCommand(readProc(pid, "cmdline")));
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text) => {
    output += text;
  });
  return {
    ended: once(child, "close").then(([status]) => ({ status, output })),
    get output() {
      return output;
    },
    get pid() {
      return pids()[0];
    },
    kill(name = "SIGKILL") {
      for (const pid of pids()) signal(pid, name);
    },
    type: (line) => void child.stdin.write(`${line}\n`),
    beside(line) {
      const script = `exec 2>&1; cd; npx() { shift; /mnt/node ${MAIN} "$@"; }; ${line}`;
      const user = [`--setuid=${NOBODY}`, `--setgid=${NOBODY}`];
      const { status, stdout } = spawnSync(
        "nsenter",
        [`--target=${pids()[0]}`, "--net", "--mount", "--pid", ...user, "sh", "-c", script],
        { encoding: "utf8", env: { PATH: "/usr/bin:/bin", HOME: "/mnt/home", NO_COLOR: "1" } },
      );
      return { status, output: stdout };
    },
  };
}
