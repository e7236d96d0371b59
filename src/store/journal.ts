/**
 * The journal: a history on disk, one JSON value per line, in order.
 *
 * Each line is handed to the operating system before the driver goes on, so a tester that dies at any moment, even
 * by SIGKILL, leaves every invocation it sent. Only the machine losing power can take the tail.
 */

import { closeSync, openSync, writeFileSync, writeSync } from "node:fs";
import type { Op } from "../../core/history/op.ts";
import { withTexts } from "../../core/secrets/secrets.ts";
import { hidden, mayShowSecrets } from "./secrets/references.ts";

/** An event as it is stored, with a reference for each secret in what it says. */
export function journalLine(event: Op): string {
  const line = JSON.stringify(event);
  if (!mayShowSecrets(line)) return line;
  const { key, value, error } = JSON.parse(line);
  const said = Object.entries({ key, value, error }).flatMap(([field, data]) =>
    data === undefined ? [] : [[field, withTexts(data, hidden, [field])]],
  );
  return JSON.stringify({ ...event, ...Object.fromEntries(said) });
}

export class Journal {
  readonly #path: string;
  readonly #descriptor: number;

  /** Creates the file; throws if it exists, for a journal is never overwritten. */
  constructor(path: string) {
    this.#path = path;
    this.#descriptor = openSync(path, "wx");
  }

  append(event: Op): void {
    const line = `${journalLine(event)}\n`;
    try {
      const written = writeSync(this.#descriptor, line);
      // A disk that fills up takes a part of the line, and reports the error only for the rest.
      if (written < Buffer.byteLength(line))
        writeFileSync(this.#descriptor, Buffer.from(line).subarray(written));
    } catch (error) {
      throw Object.assign(error as Error, { path: this.#path });
    }
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}
