/**
 * A private directory, and one child process at a time. A snapshot holds all of a cluster's secrets, so neither may
 * outlive this process: a shell in a session of its own reads a pipe, which ends however this process does, and then
 * kills the child and removes the directory.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { NotChecked } from "../finding.ts";

/** Each line is the pid of the current child, or empty. A dying child may still create a file, hence the retry. */
const REAPER = `trap "" INT TERM HUP
while read -r line; do child=$line; done
[ -z "$child" ] || { kill -9 "$child"; rm -rf "$1"; sleep 1; }
rm -rf "$1"`;
/** The child names itself to the reaper before it runs, since this process may be killed right after starting it. */
const ANNOUNCING = 'echo $$ >&3 && exec "$@" 3>&-';
/** All other variables are withheld: ETCD_* could make the temporary server join a real cluster. */
const INHERITED = ["PATH", "LD_LIBRARY_PATH", "NODE_OPTIONS", "ETCD_UNSUPPORTED_ARCH"];
const OUTPUT_KEPT = 16_000;

export interface Child {
  /** Whether it ended with exit code 0. */
  readonly ended: Promise<boolean>;
  /** The end of what it has printed. */
  output(): string;
}

export class Sandbox {
  readonly directory = resolve(tmpdir(), `faultline-preflight-${randomBytes(8).toString("hex")}`);
  #reaper: ChildProcess | undefined;
  #child: { readonly process: ChildProcess; readonly ended: Promise<boolean> } | undefined;
  #closed = false;

  /** Creates the directory. */
  async open(): Promise<void> {
    this.#requireOpen();
    const reaper = spawn("/bin/sh", ["-c", REAPER, "reaper", this.directory], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
      env: environment(),
    });
    await once(reaper, "spawn");
    reaper.stdin.on("error", () => {});
    reaper.unref();
    this.#reaper = reaper;
    this.#requireOpen();
    fs.mkdirSync(this.directory, { mode: 0o700 });
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** The previous child must have ended. */
  start(command: readonly string[]): Child {
    this.#requireOpen();
    const child = spawn("/bin/sh", ["-c", ANNOUNCING, "sh", ...command], {
      cwd: this.directory,
      env: environment(),
      stdio: ["ignore", "pipe", "pipe", this.#reaper?.stdin],
    });
    let output = "";
    const keep = (piece: Buffer | Error): void => {
      output = (output + piece.toString()).slice(-OUTPUT_KEPT);
    };
    child.on("error", keep);
    for (const stream of [child.stdout, child.stderr]) stream?.on("data", keep);
    const ended = new Promise<boolean>((end) =>
      child.once("close", (code) => {
        this.#reaper?.stdin?.write("\n");
        end(code === 0);
      }),
    );
    this.#child = { process: child, ended };
    return { ended, output: () => output };
  }

  /** May be called at any time, and again. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#child?.process.kill("SIGKILL");
    await this.#child?.ended;
    if (this.#reaper === undefined) return;
    fs.rmSync(this.directory, { recursive: true, force: true });
    this.#reaper.stdin?.end();
  }

  #requireOpen(): void {
    if (this.#closed) throw new NotChecked("interrupted", "run it again");
  }
}

export function environment(): NodeJS.ProcessEnv {
  return { ...Object.fromEntries(INHERITED.map((name) => [name, process.env[name]])), ETCDCTL_API: "3" };
}
