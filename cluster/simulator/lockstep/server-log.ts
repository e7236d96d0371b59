/** What the server of one node prints, in virtual time. It stays out of the trace hash: some lines describe the machine. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { appendLog } from "../../services/log-file.ts";
import { match } from "../../services/log-patterns.ts";
import type { LogPatterns } from "../../services/program.ts";
import { KEPT, logLine, SHOWN } from "../node/node-log.ts";

export class ServerLog {
  readonly node: NodeId;
  readonly fatal: string[] = [];
  /** The last lines of the newest incarnation. */
  readonly tail: string[] = [];
  lines = 0;
  /** The newest incarnation has logged that it gives up. */
  expectsExit = false;
  readonly #patterns: LogPatterns;
  readonly #kept: (readonly [time: Nanos, line: string])[] = [];
  #partial = "";

  constructor(node: NodeId, patterns: LogPatterns = {}) {
    this.node = node;
    this.#patterns = patterns;
  }

  /** The node starts. */
  begin(): void {
    this.tail.length = 0;
    this.expectsExit = false;
  }

  add(time: Nanos, text: string): void {
    if (text === "") return;
    const lines = (this.#partial + text).split("\n");
    this.#partial = lines.pop() as string;
    for (const line of lines) {
      this.keep(time, line);
      if (line === "") continue;
      this.lines++;
      if (this.tail.push(line) > SHOWN) this.tail.shift();
      this.expectsExit ||= match(this.#patterns.expectedExit, line) !== undefined;
      const fatal = match(this.#patterns.fatal, line);
      if (fatal !== undefined) this.fatal.push(fatal);
    }
  }

  /** Adds a line to the file alone. */
  keep(time: Nanos, line: string): void {
    if (this.#kept.push([time, line]) > 2 * KEPT) this.#kept.splice(0, KEPT);
  }

  write(directory: string): void {
    mkdirSync(directory, { recursive: true });
    appendLog(join(directory, `${this.node}.log`), this.#kept.map((each) => logLine(...each)).join(""));
  }
}
