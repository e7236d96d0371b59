/** Writes histories of any length to files, for those that read them in a process of their own. */
import { closeSync, openSync, writeSync } from "node:fs";
import type { Op } from "../../core/history/op.ts";

const BLOCK = 1 << 20;

/** As a journal, unless `print` says how else an event is written. */
export function writeEvents(
  path: string,
  events: Iterable<Op>,
  print: (event: Op) => string = (event) => `${JSON.stringify(event)}\n`,
): void {
  const descriptor = openSync(path, "w");
  let block = "";
  for (const event of events) {
    block += print(event);
    if (block.length < BLOCK) continue;
    writeSync(descriptor, block);
    block = "";
  }
  writeSync(descriptor, block);
  closeSync(descriptor);
}
