// A node's term, vote, log and snapshot. Every change is on disk when its method returns.
import fs from "node:fs";

function sync(path) {
  const file = fs.openSync(path, "r");
  fs.fsyncSync(file);
  fs.closeSync(file);
}

function replace(path, text) {
  fs.writeFileSync(`${path}.tmp`, text);
  sync(`${path}.tmp`);
  fs.renameSync(`${path}.tmp`, path);
  sync(".");
}

/** The records of the journal, up to one that a crash has torn. */
function records() {
  const all = [];
  const text = fs.readFileSync("journal", "utf8");
  try {
    for (const line of text.split("\n").slice(0, -1)) all.push(JSON.parse(line));
  } catch {}
  return all;
}

export class Storage {
  term = 0;
  vote = null;
  /** The entries after the snapshot: { index, term, command }. */
  log = [];
  isRestarted = fs.existsSync("journal");
  #journal;

  constructor(members) {
    this.snapshot = { index: 0, term: 0, members, data: {} };
    if (fs.existsSync("snapshot")) this.snapshot = JSON.parse(fs.readFileSync("snapshot", "utf8"));
    if (this.isRestarted) for (const record of records()) this.#take(record);
    // A crash may have come between a snapshot and the compaction of the journal.
    sync(".");
    this.#compact();
  }

  get lastIndex() {
    return this.snapshot.index + this.log.length;
  }

  entryAt(index) {
    return this.log[index - this.snapshot.index - 1];
  }

  termAt(index) {
    return index === this.snapshot.index ? this.snapshot.term : this.entryAt(index)?.term;
  }

  /** The last change of members up to an index. */
  configAt(index) {
    const entry = this.log.findLast((each) => each.index <= index && each.command?.members);
    return entry ? { index: entry.index, members: entry.command.members } : this.snapshot;
  }

  /** Saves { term, vote }, or { entries }, which replace the log from their first index on. */
  save(record) {
    fs.appendFileSync(this.#journal, `${JSON.stringify(record)}\n`);
    fs.fsyncSync(this.#journal);
    this.#take(record);
  }

  saveSnapshot(snapshot) {
    this.snapshot = snapshot;
    replace("snapshot", JSON.stringify(snapshot));
    this.#compact();
  }

  #take({ entries = [], ...state }) {
    Object.assign(this, state);
    while (this.log.at(-1)?.index >= entries[0]?.index) this.log.pop();
    this.log.push(...entries);
  }

  #compact() {
    const { index, term } = this.snapshot;
    const conflicts = this.log.some((each) => each.index === index && each.term !== term);
    this.log = conflicts ? [] : this.log.filter((each) => each.index > index);
    replace("journal", `${JSON.stringify({ term: this.term, vote: this.vote, entries: this.log })}\n`);
    if (this.#journal !== undefined) fs.closeSync(this.#journal);
    this.#journal = fs.openSync("journal", "a");
  }
}
