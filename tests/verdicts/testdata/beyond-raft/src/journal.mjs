// A node's durable state. The file has a snapshot of the state in its first line, and one change in each further line.
import fs from "node:fs";

/** The lines of the file, up to one that a crash has torn. */
function records() {
  const all = [];
  const text = fs.existsSync("journal") ? fs.readFileSync("journal", "utf8") : "";
  try {
    for (const line of text.split("\n").slice(0, -1)) all.push(JSON.parse(line));
  } catch {}
  return all;
}

export class Journal {
  #apply;
  #file;

  /** `apply(state, change)` modifies the state. It is called for new changes, and again when they are replayed. */
  constructor(initial, apply) {
    const [snapshot = initial, ...changes] = records();
    this.state = snapshot;
    this.#apply = apply;
    for (const change of changes) apply(this.state, change);
    this.compact();
  }

  /** The change is on disk when this returns. */
  save(change) {
    this.#append(change);
    this.#apply(this.state, change);
  }

  /** Replaces the file by a snapshot. */
  compact() {
    if (this.#file !== undefined) fs.closeSync(this.#file);
    this.#file = fs.openSync("journal.tmp", "w");
    this.#append(this.state);
    fs.renameSync("journal.tmp", "journal");
    const folder = fs.openSync(".", "r");
    fs.fsyncSync(folder);
    fs.closeSync(folder);
  }

  #append(record) {
    fs.appendFileSync(this.#file, `${JSON.stringify(record)}\n`);
    fs.fsyncSync(this.#file);
  }
}
