/** Raft's persistent state, as a journal with one JSON record on each line. Every change is synced before it returns. */
import fs from "node:fs";
import { join } from "node:path";

export interface Entry {
  readonly term: number;
  /** Null for an entry that changes nothing. */
  readonly command: { readonly key: string; readonly value: unknown } | null;
}

type Change =
  | { readonly currentTerm: number; readonly votedFor: string | null }
  | { readonly after: number; readonly entries: readonly Entry[] };

export class Storage {
  currentTerm = 0;
  votedFor: string | null = null;
  /** Indexes begin at 1, so the first element is a placeholder. */
  readonly log: Entry[] = [{ term: 0, command: null }];
  readonly #file: number;

  constructor(directory: string) {
    this.#file = fs.openSync(join(directory, "journal"), "a+");
    let intact = 0;
    try {
      for (const line of fs.readFileSync(this.#file, "utf8").split("\n").slice(0, -1)) {
        this.#apply(JSON.parse(line));
        intact += Buffer.byteLength(line) + 1;
      }
    } catch {
      // A crash has torn the last record, which was never acknowledged.
    }
    fs.ftruncateSync(this.#file, intact);
    fs.fsyncSync(this.#file);
    const folder = fs.openSync(directory, "r");
    fs.fsyncSync(folder);
    fs.closeSync(folder);
  }

  save(change: Change): void {
    fs.appendFileSync(this.#file, `${JSON.stringify(change)}\n`);
    fs.fsyncSync(this.#file);
    this.#apply(change);
  }

  #apply(change: Change): void {
    if ("entries" in change) this.log.splice(change.after + 1, this.log.length, ...change.entries);
    else Object.assign(this, change);
  }
}
