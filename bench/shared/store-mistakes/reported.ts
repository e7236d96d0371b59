/**
 * Mistakes to plant in the store of tests/verdicts/testdata/styled. Each is model-written after the cited report about
 * another implementation of Raft.
 */
import type { Edit } from "../../../tests/verdicts/testing/styled.ts";

export interface ReportedMistake {
  readonly name: string;
  /** The URL of the report. */
  readonly source: string;
  readonly summary: string;
  /** The system of the store's configuration in which it is hunted, its style, and its size if that is not three. */
  readonly system: "operated" | "operated-raft";
  readonly options: { readonly [name: string]: string | number };
  readonly nodes?: number;
  readonly edits: readonly Edit[];
}

const RAFT = "src/raft.mjs";
const STORAGE = "src/storage.mjs";

export const reported: readonly ReportedMistake[] = [
  {
    name: "snapshot-keeps-conflict",
    source: "https://github.com/hashicorp/raft/issues/697",
    summary:
      "A follower keeps a conflicting entry at the index of an installed snapshot, and rejects all that follows.",
    system: "operated",
    options: { followers: "redirect", messages: "one-way" },
    edits: [
      [
        RAFT,
        "      this.storage.saveSnapshot({ index, term, members, data });",
        "      this.storage.saveSnapshot({ index, term: this.storage.termAt(index) ?? term, members, data });",
      ],
      [RAFT, "index > this.storage.snapshot.index &&", "index >= this.storage.snapshot.index &&"],
    ],
  },
  {
    name: "compacts-before-snapshot",
    source: "https://github.com/RedisLabs/redisraft/issues/43",
    summary: "The journal is compacted before the snapshot is on disk, so a crash in between leaves a gap.",
    system: "operated-raft",
    options: { followers: "forward", messages: "rpc" },
    edits: [
      [
        STORAGE,
        'replace("snapshot", JSON.stringify(snapshot));\n    this.#compact();',
        'this.#compact();\n    replace("snapshot", JSON.stringify(snapshot));',
      ],
    ],
  },
  {
    name: "members-survive-truncation",
    source: "https://github.com/camunda/camunda/issues/57393",
    summary: "A change of members stays in force when its entry is truncated.",
    system: "operated",
    options: { followers: "refuse", messages: "rpc", electionMs: 3000 },
    edits: [
      [
        RAFT,
        "this.config = this.storage.configAt(this.storage.lastIndex);",
        "if (entries.some(({ command }) => command?.members)) this.config = this.storage.configAt(this.storage.lastIndex);",
      ],
    ],
  },
  {
    name: "transfer-never-ends",
    source: "https://github.com/hashicorp/raft/issues/696",
    summary:
      "A leader that is replaced while its transferee catches up refuses all writes when it leads again.",
    system: "operated-raft",
    options: { followers: "refuse", messages: "one-way", electionMs: 3000 },
    edits: [
      [RAFT, "    this.transferee = null;\n    this.propose(null);", "    this.propose(null);"],
      [RAFT, "this.transferee = to;", "[this.transferee, this.transferTerm] = [to, this.term];"],
      [RAFT, "from === this.transferee &&", "from === this.transferee && term === this.transferTerm &&"],
      [
        RAFT,
        "setTimeout(() => (this.transferee = null),",
        'setTimeout(() => this.role === "leader" && (this.transferee = null),',
      ],
      [
        RAFT,
        ' this.request(from, "TimeoutNow");',
        ' {\n      this.request(from, "TimeoutNow");\n      this.transferee = null;\n    }',
      ],
    ],
  },
  {
    name: "match-survives-term",
    source: "https://github.com/atomix/copycat/issues/29",
    summary: "A node that leads again keeps what its followers had matched in its earlier term.",
    system: "operated-raft",
    options: { followers: "redirect", messages: "rpc" },
    nodes: 5,
    edits: [[RAFT, "this.progress = new Map();", "this.progress ??= new Map();"]],
  },
  {
    name: "pre-vote-hides-term",
    source: "https://github.com/databendlabs/openraft/issues/1796",
    summary: "A refused pre-vote teaches no term, so a longer log and a higher term block each other.",
    system: "operated",
    options: { followers: "forward", messages: "one-way", electionMs: 300 },
    edits: [[RAFT, 'message.type !== "PreVote"', '!message.type.startsWith("PreVote")']],
  },
];
