/** A file that a flag names is whole or absent, also if the disk is full or the command is killed. */
import { closeSync, lstatSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";

/** `fill` gets a function that appends text. A link or a device, such as /dev/stdout, is written in place. */
export function fillOutput(path: string, fill: (append: (text: string) => void) => void): void {
  const isReplaced = lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? true;
  const aside = `${path}.part`;
  try {
    if (isReplaced) rmSync(aside, { force: true });
    const descriptor = isReplaced ? openSync(aside, "wx") : openSync(path, "w");
    try {
      fill((text) => writeFileSync(descriptor, text));
    } finally {
      closeSync(descriptor);
    }
    if (isReplaced) renameSync(aside, path);
  } catch (error) {
    if (isReplaced) rmSync(aside, { force: true });
    // A write that fails does not name its file.
    throw Object.assign(error as Error, { path });
  }
}

export function writeOutput(path: string, text: string): void {
  fillOutput(path, (append) => append(text));
}
