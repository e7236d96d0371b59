/**
 * Real nodes write into the private directory of their run, which is removed even after a SIGKILL. What they leave
 * behind is copied from there, and is masked on its way, so the store holds no secret at any moment.
 */
import fs from "node:fs";
import { join } from "node:path";
import { timesFileOf } from "../../core/result/finished-run.ts";
import { Secrets } from "../../core/secrets/secrets.ts";
import { allows, namesIn } from "../files.ts";
import { unlessDiskFull } from "../full-disk.ts";
import { appendLog } from "../services/log-file.ts";

const POLL_MS = 100;
const NEWLINE = 10;
const PIECE = 1 << 20;
/** So many bytes on each side of a piece of data are searched with it, for a secret that crosses its edge. */
const MARGIN = 1 << 14;

/** Creates the folder in which the nodes write their logs. */
export function logsIn(scratch: string): string {
  const folder = join(scratch, "logs");
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  return folder;
}

/** Copies the lines of all logs in a folder as they are written. */
export class LogCopies {
  readonly #from: string;
  readonly #to: string;
  /** How many bytes of each file are copied. */
  readonly #copied = new Map<string, number>();
  readonly #timer: NodeJS.Timeout;

  constructor(from: string, to: string) {
    fs.mkdirSync(to, { recursive: true });
    [this.#from, this.#to] = [from, to];
    this.#timer = setInterval(() => this.#catchUp(false), POLL_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#catchUp(true);
  }

  #catchUp(isLast: boolean): void {
    for (const name of namesIn(this.#from).filter((each) => each.endsWith(".log"))) {
      const [from, to] = [join(this.#from, name), join(this.#to, name)];
      this.#copy(from, isLast, (text) => appendLog(to, text));
      this.#copy(timesFileOf(from), isLast, (text) =>
        unlessDiskFull(() => fs.appendFileSync(timesFileOf(to), text)),
      );
    }
  }

  /** A line without its end waits for that, unless this is the last call. */
  #copy(file: string, isLast: boolean, append: (text: string) => void): void {
    const size = fs.statSync(file, { throwIfNoEntry: false })?.size;
    if (size === undefined) return;
    if (!this.#copied.has(file)) append("");
    let at = this.#copied.get(file) ?? 0;
    for (let most = PIECE; at < size;) {
      const bytes = bytesOf(file, at, Math.min(most, size - at));
      const isEnd = at + most >= size;
      const whole = isEnd && isLast ? bytes.length : bytes.lastIndexOf(NEWLINE) + 1;
      if (whole > 0) append(bytes.toString("utf8", 0, whole));
      else most *= 2;
      at += whole;
      if (isEnd) break;
    }
    this.#copied.set(file, at);
  }
}

/** Copies a node's data, with an asterisk for each byte of a secret. Offsets stay as they are, and so do large holes. */
export function copyData(from: string, to: string, secrets: readonly string[]): void {
  const inBytes = new Secrets([...secrets, ...secrets.map((each) => Buffer.from(each).toString("latin1"))]);
  const zeros = Buffer.alloc(PIECE);
  const copyFile = (source: string, target: string, { size, mode }: fs.Stats): void => {
    const file = fs.openSync(target, "w", mode);
    try {
      fs.ftruncateSync(file, size);
      for (let at = 0; at < size; at += PIECE) {
        const [before, length] = [Math.min(at, MARGIN), Math.min(PIECE, size - at)];
        const bytes = bytesOf(source, at - before, before + length + MARGIN);
        if (bytes.subarray(before, before + length).equals(zeros.subarray(0, length))) continue;
        const masked = inBytes.mask(bytes.toString("latin1"), (found) => "*".repeat(found.length));
        fs.writeSync(file, masked.slice(before, before + length), at, "latin1");
      }
    } finally {
      fs.closeSync(file);
    }
  };
  const copy = (source: string, target: string): void => {
    const stats = fs.lstatSync(source, { throwIfNoEntry: false });
    if (stats?.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(source), target);
    else if (stats?.isFile() && allows(source, "R_OK")) copyFile(source, target, stats);
    else if (stats?.isDirectory()) {
      fs.mkdirSync(target, { recursive: true, mode: stats.mode | 0o700 });
      for (const name of namesIn(source)) copy(join(source, name), join(target, name));
    }
  };
  copy(from, to);
}

function bytesOf(file: string, from: number, most: number): Buffer {
  const [descriptor, bytes] = [fs.openSync(file, "r"), Buffer.allocUnsafe(most)];
  try {
    return bytes.subarray(0, fs.readSync(descriptor, bytes, 0, most, from));
  } finally {
    fs.closeSync(descriptor);
  }
}
