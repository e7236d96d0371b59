/** The styles of the store in testdata/styled, and simple mistakes to plant in a copy of it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** A file of the store, a text that it has exactly once, and the replacement. */
export type Edit = readonly [file: string, from: string, to: string];

const RAFT = "src/raft.mjs";
const SERVER = "src/server.mjs";
const STORAGE = "src/storage.mjs";
const FOLLOWS = "    const { prevLogIndex, prevLogTerm, entries";
const STANDS = "if (this.config.members.includes(this.id) || this.config.index > this.commit)";
const LEADS = '  if (raft.role !== "leader")';
const LOYAL: Edit = [
  RAFT,
  '    if (this.role === "leader") return;',
  "    if (this.leader !== null) return;",
];
/** A restart keeps the term and the vote, but not the log. */
const FORGETS_LOG: Edit = [
  STORAGE,
  "records()) this.#take(record)",
  "records()) this.#take({ ...record, entries: [] })",
];

export const MISTAKES = {
  none: [],
  /** Followers stay loyal to the first leader. */
  "no-failover": [LOYAL],
  /** The first leader serves alone, and is never replaced. */
  "fixed-leader": [
    LOYAL,
    [RAFT, "  isMajority(agrees) {", '  isMajority(agrees) {\n    if (this.role === "leader") return true;'],
  ],
  /** A pending write is acknowledged once any entry is committed in its place. */
  "acks-replaced": [[RAFT, "proposal.term === term ? {} : REFUSED", "{}"]],
  /** A leader serves reads without asking the others. */
  "leader-reads": [[RAFT, " && isConfirmed(this.reads[0])", ""]],
  /** A new leader serves reads at once, until it has committed an entry. */
  "early-reads": [
    [
      RAFT,
      "  read(key) {",
      "  read(key) {\n    if (!this.hasCommitted) return { value: this.data[key] ?? null };",
    ],
  ],
  "local-reads": [
    [SERVER, LEADS, `  if (request.method === "GET") return { value: raft.data[name] ?? null };\n${LEADS}`],
  ],
  "forgets-log": [FORGETS_LOG],
  /** The same, and the first reads of x after the restart meet dead connections. */
  "forgets-log-and-resets": [
    FORGETS_LOG,
    [SERVER, "serve(PORT,", "let resets = raft.storage.isRestarted ? 7 : 0;\nserve(PORT,"],
    [
      SERVER,
      LEADS,
      `  if (!body && name === "x" && resets-- > 0) return void request.socket.destroy();\n${LEADS}`,
    ],
  ],
  "unsynced-snapshot": [[STORAGE, 'replace("snapshot",', 'fs.writeFileSync("snapshot",']],
  /** A node that has restarted takes no more entries. */
  "never-rejoins": [[RAFT, FOLLOWS, `    if (this.storage.isRestarted) return;\n${FOLLOWS}`]],
  "rejoins-late": [
    [RAFT, FOLLOWS, `    if (this.storage.isRestarted && process.uptime() < 20) return;\n${FOLLOWS}`],
  ],
  /** As in Consul, a node that returns to a leader has no vote for a while. With all nodes present, it may vote. */
  "votes-late": [
    [RAFT, "  round = 0;", "  round = 0;\n  bornAt = performance.now();\n  askedAt = {};"],
    [
      RAFT,
      FOLLOWS,
      `    if (this.storage.isRestarted && this.heardAt < this.bornAt + this.electionMs) this.lacksVote = true;\n    if (process.uptime() > 8) this.lacksVote = false;\n${FOLLOWS}`,
    ],
    [
      RAFT,
      "  onPreVote(message) {",
      "  onPreVote(message) {\n    this.askedAt[message.from] = performance.now();\n    if (this.peers.every((peer) => performance.now() - this.askedAt[peer] < 3 * this.electionMs)) this.lacksVote = false;",
    ],
    [RAFT, "  stand() {", "  stand() {\n    if (this.lacksVote) return;"],
    [
      RAFT,
      "  onRequestVote(message) {",
      "  onRequestVote(message) {\n    if (this.lacksVote) return { voteGranted: false };",
    ],
  ],
  /** A node that has restarted never stands for election. */
  "no-election": [[RAFT, STANDS, "if (!this.storage.isRestarted)"]],
  "never-forms": [[RAFT, STANDS, "if (false)"]],
  /** Only the runner's own writes succeed. */
  "drops-writes": [[SERVER, LEADS, `  if (body && !name.startsWith("r9")) return REFUSED;\n${LEADS}`]],
} as const satisfies { readonly [name: string]: readonly Edit[] };

/** Edits the copy of a store in `folder`. */
export function plant(folder: string, edits: readonly Edit[]): void {
  for (const [file, from, to] of edits) {
    const parts = readFileSync(join(folder, file), "utf8").split(from);
    if (parts.length !== 2) throw new Error(`${file} has this ${parts.length - 1} times: ${from}`);
    writeFileSync(join(folder, file), parts.join(to));
  }
}

/** Any two choices meet in one of these. `system` is the layout. */
export const STYLES = [
  { followers: "refuse", messages: "rpc", electionMs: 300, system: "programs" },
  { followers: "refuse", messages: "one-way", electionMs: 3000, system: "compose" },
  { followers: "redirect", messages: "rpc", electionMs: 3000, system: "programs" },
  { followers: "redirect", messages: "one-way", electionMs: 300, system: "compose" },
  { followers: "forward", messages: "rpc", electionMs: 3000, system: "compose" },
  { followers: "forward", messages: "one-way", electionMs: 300, system: "programs" },
] as const;
