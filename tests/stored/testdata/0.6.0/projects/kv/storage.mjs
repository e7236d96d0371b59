import fs from "node:fs";
import { join } from "node:path";
export class Storage {
  currentTerm = 0;
  votedFor = null;
  /** Indexes begin at 1, so the first element is a placeholder. */
  log = [{ term: 0, command: null }];
  #file;
  constructor(directory) {
    this.#file = fs.openSync(join(directory, "journal"), "a+");
    let intact = 0;
    try {
      for (const line of fs.readFileSync(this.#file, "utf8").split("\n").slice(0, -1)) {
        this.#apply(JSON.parse(line));
        intact += Buffer.byteLength(line) + 1;
      }
    } catch {
    }
    fs.ftruncateSync(this.#file, intact);
    fs.fsyncSync(this.#file);
    const folder = fs.openSync(directory, "r");
    fs.fsyncSync(folder);
    fs.closeSync(folder);
  }
  save(change) {
    fs.appendFileSync(this.#file, `${JSON.stringify(change)}
`);
    fs.fsyncSync(this.#file);
    this.#apply(change);
  }
  #apply(change) {
    if ("entries" in change) this.log.splice(change.after + 1, this.log.length, ...change.entries);
    else Object.assign(this, change);
  }
}
