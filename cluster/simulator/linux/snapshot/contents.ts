/** The bytes of one file in a sandbox, without its holes. */
import fs from "node:fs";
import { permitted } from "../kernel/disk/copying.ts";
import type { Machine } from "../kernel/machine.ts";

interface Part {
  readonly start: number;
  readonly bytes: Buffer;
}

export class SavedContents {
  readonly #machine: Machine;
  readonly #size: number;
  readonly #parts: Part[] = [];

  /** `file` is the host's path. */
  constructor(machine: Machine, file: string) {
    this.#machine = machine;
    const fd = permitted([file], () => fs.openSync(file, "r"));
    this.#size = fs.fstatSync(fd).size;
    for (let part = machine.nextData(fd, 0); part; part = machine.nextData(fd, part.end)) {
      const bytes = Buffer.allocUnsafeSlow(part.end - part.start);
      fs.readSync(fd, bytes, { position: part.start });
      this.#parts.push({ start: part.start, bytes });
    }
    fs.closeSync(fd);
  }

  /** Leaves a file alone that is the same, since a running program or a sealed file cannot be written. */
  restore(file: string): void {
    const now = new SavedContents(this.#machine, file);
    const isSame = ({ start, bytes }: Part, i: number): boolean =>
      start === now.#parts[i]?.start && bytes.equals(now.#parts[i].bytes);
    if (now.#size !== this.#size || now.#parts.length !== this.#parts.length || !this.#parts.every(isSame))
      this.write(file);
  }

  write(file: string): void {
    const fd = permitted([file], () => fs.openSync(file, "w"));
    fs.ftruncateSync(fd, this.#size);
    for (const { start, bytes } of this.#parts) fs.writeSync(fd, bytes, 0, bytes.length, start);
    fs.closeSync(fd);
  }
}
