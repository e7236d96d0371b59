/** Fixes of the test store's mistakes that leave a part of the bug. Each is an edit of the right store. */
import type { PlanInput } from "../../../core/plan.ts";
import { type Edit, MISTAKES } from "./styled.ts";

type Fixes = { readonly [fix: string]: readonly Edit[] };

/** A row of the bench `partial-fixes`. The mistake and each fix are edits of the right store. */
export interface Subject {
  readonly name: string;
  /** The store's project: a folder of tests/verdicts/testdata, or an absolute path. */
  readonly folder: string;
  /** What the hunt for the mistake is given. It names the system. */
  readonly plan: PlanInput;
  readonly mistake: readonly Edit[];
  readonly partial: Fixes;
  /** By default, the only full fix is the right store as it is. */
  readonly full?: Fixes;
}

const RAFT = "src/raft.mjs";
const LEADS = '  if (raft.role !== "leader")';

/** The leader reads from its memory if the condition holds. */
const unconfirmedIf = (condition: string): Edit[] => [
  [RAFT, "  read(key) {", `  read(key) {\n    if (${condition}) return { value: this.data[key] ?? null };`],
];
const lease = (ms: number): Edit[] => [
  ...unconfirmedIf(`performance.now() < this.confirmedAt + ${ms}`),
  [RAFT, "this.reads.shift();", "this.reads.shift();\n      this.confirmedAt = performance.now();"],
];
const localIf = (condition: string): Edit[] => [
  [
    "src/server.mjs",
    LEADS,
    `  if (request.method === "GET" && ${condition}) return { value: raft.data[name] ?? null };\n${LEADS}`,
  ],
];
const recovers = (entries: string): Edit[] => [
  [
    "src/storage.mjs",
    "records()) this.#take(record)",
    `records()) this.#take({ ...record, entries: ${entries} })`,
  ],
];

export const PARTIAL_FIXES = {
  "leader-reads": {
    "a lease of 1.5 election timeouts": lease(1_500),
    "a check only for missing keys": unconfirmedIf("this.hasCommitted && key in this.data"),
    "a check only for present keys": unconfirmedIf("this.hasCommitted && !(key in this.data)"),
    "a check only in a node's first ten seconds": unconfirmedIf("this.hasCommitted && process.uptime() > 10"),
    "a check only after a write": unconfirmedIf("this.hasCommitted && this.proposals.length === 0"),
  },
  "local-reads": {
    "followers serve only present keys": localIf("name in raft.data"),
    "followers serve only while they hear a leader": localIf("performance.now() - raft.heardAt < 100"),
  },
  "early-reads": {
    "a new leader serves only present keys at once": unconfirmedIf("!this.hasCommitted && key in this.data"),
  },
  "forgets-log": {
    "a restart keeps the first 20 entries": recovers("record.entries?.filter(({ index }) => index <= 20)"),
    "a restart keeps the entries of the first term": recovers(
      "record.entries?.filter(({ term }) => term === 1)",
    ),
  },
} satisfies { readonly [mistake in keyof typeof MISTAKES]?: Fixes };

export const SUBJECTS: readonly Subject[] = Object.entries(PARTIAL_FIXES).map(([name, partial]) => ({
  name,
  folder: "styled",
  plan: { system: "programs" },
  mistake: MISTAKES[name as keyof typeof PARTIAL_FIXES],
  partial,
}));
