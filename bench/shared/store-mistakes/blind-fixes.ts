/**
 * Bugs that a short hunt finds, each with three partial fixes and a full one. They measure whether `repro` passes a fix too
 * early. They are model-written, without knowledge of its rule. blind-fixes-proofs.yaml shows how each partial fix still fails.
 */
import type { Edit } from "../../../tests/verdicts/testing/styled.ts";

export interface FixedBug {
  readonly name: string;
  readonly summary: string;
  /** The project in tests/verdicts/testdata. */
  readonly folder: string;
  readonly system: string;
  readonly workload: string;
  readonly edits: readonly Edit[];
  readonly fixes: readonly Fix[];
}

interface Fix {
  readonly name: string;
  readonly summary: string;
  readonly isFull: boolean;
  /** They are made after the edits of the bug. */
  readonly edits: readonly Edit[];
}

type Attempt = readonly [name: string, summary: string, ...edits: Edit[]];

/** The full fix undoes the edits of the bug. */
function withFixes(bug: Omit<FixedBug, "folder" | "fixes">, attempts: readonly Attempt[]): FixedBug {
  const partial = attempts.map(([name, summary, ...edits]) => ({ name, summary, isFull: false, edits }));
  const edits = bug.edits.map(([file, from, to]): Edit => [file, to, from]).reverse();
  const full = { name: "full", summary: "The store is correct again.", isFull: true, edits };
  return { ...bug, folder: "beyond-raft", fixes: [...partial, full] };
}

const JOURNAL = "src/journal.mjs";
const LEADERLESS = "src/leaderless.mjs";
const REPLICA = "src/replica.mjs";
const SHARDED = "src/sharded.mjs";
const TABLE = "src/table.mjs";

const IN_MEMORY = "  if (change) applyChange(shards[shard].table, change); // The next snapshot saves it.";
const SNAPSHOTS = "setInterval(() => journal.compact(), 10_000);";
const FALLS_BACK = "  if (!found) return state.entries;";
const ACKNOWLEDGES = "  if (confirming.length < backups.length) await reconfigure(epoch, confirming);";
const IGNORES_IDS = "  // The id is not remembered.";
const failsIf = (condition: string): Edit => [
  REPLICA,
  ACKNOWLEDGES,
  `  if (confirming.length < backups.length && !(await reconfigure(epoch, confirming)) && ${condition}) return UNKNOWN;`,
];

export const blindFixes: readonly FixedBug[] = [
  withFixes(
    {
      name: "snapshots-only",
      summary: "An owner keeps writes in memory until its next snapshot.",
      system: "sharded",
      workload: "register",
      edits: [
        [SHARDED, "  if (change) journal.save({ shard, change });", IN_MEMORY],
        [SHARDED, "const shards = journal.state;", `const shards = journal.state;\n${SNAPSHOTS}`],
      ],
    },
    [
      [
        "unsynced-journal",
        "Writes are appended to the journal, but not synced.",
        [SHARDED, IN_MEMORY, "  if (change) journal.saveQuickly({ shard, change });"],
        [
          JOURNAL,
          "  /** Replaces the file",
          '  saveQuickly(change) {\n    fs.appendFileSync(this.#file, JSON.stringify(change) + "\\n");\n    this.#apply(this.state, change);\n  }\n\n  /** Replaces the file',
        ],
      ],
      [
        "snapshot-after-write",
        "A snapshot follows 20 ms after a write, but the response does not wait for it.",
        [SHARDED, SNAPSHOTS, `${SNAPSHOTS}\nlet flush;`],
        [
          SHARDED,
          IN_MEMORY,
          `${IN_MEMORY}\n  if (change) flush ??= setTimeout(() => (flush = void journal.compact()), 20);`,
        ],
      ],
      [
        "deletes-forgotten",
        "Writes and compare-and-sets are saved, but deletes still are not.",
        [
          SHARDED,
          IN_MEMORY,
          `  if (change && name !== "delete") journal.save({ shard, change });\n  else${IN_MEMORY}`,
        ],
      ],
    ],
  ),
  withFixes(
    {
      name: "degraded-reads",
      summary: "A coordinator that reaches no majority returns its own replica's value.",
      system: "leaderless",
      workload: "register",
      edits: [
        [LEADERLESS, "  if (!found) return undefined;", FALLS_BACK],
        [
          LEADERLESS,
          "{ generation, entries }))) return undefined;",
          "{ generation, entries }))) return newest;",
        ],
      ],
    },
    [
      [
        "unrepaired-reads",
        "A read fails without a majority, but still succeeds if only its read repair fails.",
        [LEADERLESS, FALLS_BACK, "  if (!found) return undefined;"],
      ],
      [
        "only-if-peers-are-down",
        "The fallback is kept for peers that refuse connections, since nobody can write while they are down.",
        [
          LEADERLESS,
          "async function readEntries(keys) {",
          "async function readEntries(keys) {\n  const start = performance.now();",
        ],
        [
          LEADERLESS,
          FALLS_BACK,
          "  if (!found) return performance.now() - start < 500 ? state.entries : undefined;",
        ],
      ],
      [
        "only-own-writes",
        "The fallback is kept for a value that this node has written itself.",
        [
          LEADERLESS,
          FALLS_BACK,
          "  if (!found) return state.entries[keys.key]?.version[2] === ID ? state.entries : undefined;",
        ],
      ],
    ],
  ),
  withFixes(
    {
      name: "unconfirmed-removal",
      summary: "A primary responds although the controller has not agreed to go on without a backup.",
      system: "controlled",
      workload: "register",
      edits: [
        [
          REPLICA,
          "  if (confirming.length < backups.length && !(await reconfigure(epoch, confirming))) return UNKNOWN;",
          ACKNOWLEDGES,
        ],
      ],
    },
    [
      [
        "one-backup-suffices",
        "The request fails only if no backup has confirmed it.",
        failsIf("confirming.length === 0"),
      ],
      ["writes-only", "Writes fail, but reads still succeed.", failsIf("change")],
      [
        "recent-heartbeat",
        "The request fails only after a new epoch or 1.5 s without the controller, since no failover comes sooner.",
        failsIf(
          "(view.epoch !== epoch || state.epoch !== epoch || performance.now() - controllerHeardAt > 1500)",
        ),
        [REPLICA, "let confirmedEpoch;", "let confirmedEpoch;\nlet controllerHeardAt = 0;"],
        [
          REPLICA,
          "    if (latest?.epoch >",
          "    if (latest) controllerHeardAt = performance.now();\n    if (latest?.epoch >",
        ],
      ],
    ],
  ),
  withFixes(
    {
      name: "ignores-ids",
      summary: "A request that is repeated with the same id is applied again.",
      system: "controlled",
      workload: "counter",
      edits: [[TABLE, "  if (id !== undefined) requests[id] = true;", IGNORES_IDS]],
    },
    [
      [
        "ids-in-memory",
        "The primary remembers ids, but neither saves nor replicates them.",
        [REPLICA, "let confirmedEpoch;", "let confirmedEpoch;\nconst seen = new Set();"],
        [
          REPLICA,
          "= primaryCommands[name](state.table, body);",
          "= seen.has(body.id) ? {} : primaryCommands[name](state.table, body);\n  if (body.id !== undefined) seen.add(body.id);",
        ],
      ],
      [
        "ids-expire",
        "Ids are saved and replicated, and count for 30 s by the wall clock.",
        [TABLE, IGNORES_IDS, "  if (id !== undefined) requests[id] = Date.now();"],
        [TABLE, "requests[id] ? {}", "Date.now() - requests[id] < 30_000 ? {}"],
      ],
      [
        "ids-not-transferred",
        "Ids are saved and replicated, but a state transfer leaves them out.",
        [TABLE, IGNORES_IDS, "  if (id !== undefined) requests[id] = true;"],
        [
          REPLICA,
          "journal.save({ epoch, index, table });",
          "journal.save({ epoch, index, table: { ...state.table, values: table.values } });",
        ],
      ],
    ],
  ),
];
