/** The main thread's side of the live area. It erases the area before each write, so no other code has to. */
import { env, stderr, stdout } from "node:process";
import { Worker } from "node:worker_threads";
import { program } from "../../../../cluster/installation.ts";
import { Screen } from "./screen.ts";

const LINE_FEED = 10;

/** Whether standard error is a terminal that a person watches, and that can move its cursor. */
export function isLiveTerminal(): boolean {
  return stderr.isTTY === true && env.TERM !== "dumb" && !env.CI;
}

export class LiveArea {
  readonly #screen = new Screen();

  constructor() {
    const screen = this.#screen;
    const measure = (): void => {
      screen.set("columns", stderr.columns || 80);
      screen.set("rows", stderr.rows || 24);
    };
    measure();
    stderr.on("resize", measure);
    for (const stream of [stdout, stderr]) this.#yieldTo(stream);
    process.on("exit", () => this.show([]));
    const options = { workerData: screen.memory, execArgv: [], env: {} };
    // Without its painter, a command only lacks the live area.
    new Worker(program("src/cli/output/live/painter-worker"), options).on("error", () => {}).unref();
  }

  /** The lines have to be printable. Without any, the area is erased at once. */
  show(lines: readonly string[]): void {
    this.#screen.exclusively(() => {
      this.#screen.text = lines.join("\n");
      if (lines.length === 0) this.#screen.erase();
    });
  }

  /** The user has ended the current line of the terminal, by answering a question. */
  noteLineEnd(): void {
    this.#screen.set("isHeld", 0);
  }

  /** The area also waits while a line is unfinished, as a question is. */
  #yieldTo(stream: NodeJS.WriteStream): void {
    const [screen, write] = [this.#screen, stream.write];
    stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]): boolean =>
      screen.exclusively(() => {
        screen.erase();
        screen.set("writes", screen.get("writes") + 1);
        const end = typeof chunk === "string" ? chunk.charCodeAt(chunk.length - 1) : chunk.at(-1);
        if (stream.isTTY && chunk.length > 0) screen.set("isHeld", Number(end !== LINE_FEED));
        return Reflect.apply(write, stream, [chunk, ...rest]);
      });
  }
}
