/** The tester's side of the reaper (reap.ts). */
import { type ChildProcess, spawn } from "node:child_process";
import { program } from "../installation.ts";
import type { Order, Reply } from "./reap.ts";

const LOST = "the process that runs the commands was killed, so faults may be in force";

export class ReaperHandle {
  readonly #child: ChildProcess;
  readonly #exited: Promise<void>;
  /** Orders get their replies in order. */
  readonly #waiting: ((reply: Reply) => void)[] = [];

  constructor(mark: string) {
    // It has a session of its own, since Ctrl-C goes to all processes of a terminal.
    this.#child = spawn(process.execPath, [program("systems/reaper"), mark, "attached"], {
      detached: true,
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#child.on("message", (reply: Reply) => this.#waiting.shift()?.(reply)).on("error", () => {});
    this.#exited = new Promise((resolve) =>
      this.#child.once("exit", () => {
        for (const answer of this.#waiting.splice(0)) answer([LOST]);
        resolve();
      }),
    );
  }

  send(order: Order): Promise<Reply> {
    if (!this.#child.connected) return Promise.resolve([LOST]);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#child.send(order);
    });
  }

  /** Heals what is active, and removes the namespace. */
  async end(): Promise<Reply> {
    const reply = await this.send({ kind: "end" });
    if (this.#child.connected) this.#child.disconnect();
    await this.#exited;
    return reply;
  }
}
