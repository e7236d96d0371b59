/**
 * Mistakes to plant in examples/own-store, one at a time. Each follows the cited report about another
 * implementation of Raft. The scenarios are model-written: they were reasoned from the store's code, and not run.
 * A, B and C are the three nodes.
 */

export interface Mistake {
  readonly name: string;
  /** The URL of the report. */
  readonly source: string;
  readonly summary: string;
  /** One way in which the mistake breaks the store. */
  readonly scenario: string;
  /** `file` is relative to examples/own-store, and `from` occurs exactly once in it. */
  readonly edits: readonly (readonly [file: string, from: string, to: string])[];
}

const RAFT = "src/raft.ts";
const SERVER = "src/server.ts";
const STORAGE = "src/storage.ts";

export const mistakes: readonly Mistake[] = [
  {
    name: "vote-cleared-by-leader",
    source: "https://github.com/camunda/camunda/issues/5356",
    summary: "A follower forgets its vote when it learns who leads the term.",
    scenario: `B's log lags behind those of A and C, which campaign in the same term. B votes for A, which
      leads. B rejects A's first append because of the gap, and clears its vote. C's slightly delayed request
      reaches B before A's second append, so B votes again and the term has two leaders.`,
    edits: [
      [
        RAFT,
        "    this.leaderId = leaderId;\n",
        `    if (this.leaderId !== leaderId) this.#storage.save({ currentTerm: term, votedFor: null });
    this.leaderId = leaderId;
`,
      ],
    ],
  },
  {
    name: "vote-of-earlier-term",
    source: "https://github.com/ktoso/akka-raft/issues/46",
    summary: "A candidate counts a vote without checking that its term is still the current one.",
    scenario: `A campaigns in term 2. B grants its vote, but the reply is delayed by less than the call's
      timeout. C, whose log is longer, refuses; its timer fires just afterwards, and it wins term 3. A has moved
      to term 3 by the time B's vote of term 2 arrives, and takes the lead of term 3 as well.`,
    edits: [[RAFT, "reply?.voteGranted && term === this.#term && ", "reply?.voteGranted && "]],
  },
  {
    name: "vote-needs-longer-log",
    source: "https://github.com/hashicorp/raft/issues/94",
    summary: "A voter refuses a candidate with a shorter log even if that log ends in a later term.",
    scenario: `The leader A is cut off and appends ten requests that it cannot commit. B wins the next term and
      replicates fewer entries than that to C. B then stays down and A returns. A refuses C for its shorter log,
      and C refuses A for its earlier term, so this majority never elects a leader.`,
    edits: [
      [
        RAFT,
        "(lastLogTerm - this.#termAt(this.#lastIndex) || lastLogIndex - this.#lastIndex) >= 0",
        "lastLogTerm >= this.#termAt(this.#lastIndex) && lastLogIndex >= this.#lastIndex",
      ],
    ],
  },
  {
    name: "no-timer-after-step-down",
    source: "https://github.com/OneSizeFitsQuorum/MIT6.824-2021/issues/27",
    summary:
      "A leader's election timer stops, and stays stopped when a candidate that it refuses deposes it.",
    scenario: `A has led for more than two seconds, so its timer has run out. C is cut off, misses entries and
      raises its term. B goes down for good and C returns. C's term deposes A, which refuses its vote and so
      never arms its timer. C cannot win and A never campaigns, so this majority never elects a leader.`,
    edits: [
      [
        RAFT,
        "    this.#resetElectionTimer();\n    if (this.isLeader) return;\n",
        "    if (this.isLeader) return;\n    this.#resetElectionTimer();\n",
      ],
    ],
  },
  {
    name: "entry-in-successors-term",
    source: "https://github.com/eBay/NuRaft/issues/293",
    summary: "A request that was admitted before a step-down is appended after it, and gets the new term.",
    scenario: `A is cut off, and B wins term 2 with its empty entry at index 11. A admits a write W to a batch,
      and B's append reaches A before the batch is flushed. A then stores W at index 12 with term 2. B puts
      another entry there, which A takes for the one it has. When B commits index 12, A applies W and
      acknowledges it, though no other node has it.`,
    edits: [
      [RAFT, "const MOST_ENTRIES = 500;\n", "const MOST_ENTRIES = 500;\nconst BATCH_MS = 5;\n"],
      [
        RAFT,
        "  #commitIndex = 0;\n",
        `  /** The proposals that will share the next sync. */
  readonly #batch: { command: Entry["command"]; settle: (isCommitted: boolean) => void }[] = [];
  #commitIndex = 0;
`,
      ],
      [
        RAFT,
        `    const after = this.#lastIndex;
    this.#storage.save({ after, entries: [{ term: this.#term, command }] });
    this.#replicate();
    return new Promise((resolve, reject) =>
      this.#waiting.set(after + 1, (isCommitted) =>
        isCommitted ? resolve() : reject(new Error("lost the leadership")),
      ),
    );
`,
        `    if (this.#batch.length === 0) setTimeout(() => this.#flush(), BATCH_MS);
    return new Promise((resolve, reject) =>
      this.#batch.push({
        command,
        settle: (isCommitted) => (isCommitted ? resolve() : reject(new Error("lost the leadership"))),
      }),
    );
  }

  #flush(): void {
    const after = this.#lastIndex;
    const batch = this.#batch.splice(0);
    this.#storage.save({ after, entries: batch.map(({ command }) => ({ term: this.#term, command })) });
    for (const [i, { settle }] of batch.entries()) this.#waiting.set(after + 1 + i, settle);
    this.#replicate();
`,
      ],
    ],
  },
  {
    name: "term-not-persisted",
    source: "https://github.com/bakwc/PySyncObj/pull/202",
    summary: "Only the log is written to disk, so a node restarts in term 0 and without its vote.",
    scenario: `The logs end in term 3 when all nodes restart. While B is still away, A wins term 1 and commits a
      write with C. B returns and campaigns before it has received those entries. Its log ends in term 3 and
      looks newer than theirs, so it wins and overwrites the acknowledged write.`,
    edits: [
      [
        STORAGE,
        "  save(change: Change): void {\n",
        `  save(change: Change): void {
    if (!("entries" in change)) return this.#apply(change);
`,
      ],
    ],
  },
  {
    name: "heartbeat-truncates",
    source: "https://github.com/willemt/raft/issues/37",
    summary: "A follower deletes whatever its log holds after the previous index of an empty append.",
    scenario: `C is cut off. A heartbeat from A to B is held up for longer than the call's timeout, so A moves
      on and commits a write with B over another connection. The old heartbeat then arrives, and B deletes the
      write. A crashes before it has sent the entry again, and B and C elect a leader without it.`,
    edits: [
      [
        RAFT,
        "    // A delayed request must not cut off the entries that came after it.\n",
        `    // A heartbeat tells where the leader's log ends.
    if (entries.length === 0 && prevLogIndex < this.#lastIndex)
      this.#storage.save({ after: prevLogIndex, entries });
`,
      ],
    ],
  },
  {
    name: "conflicting-tail-kept",
    source: "https://github.com/mofa-org/mofa/pull/1151",
    summary: "Conflicting entries are overwritten in place, and the stale entries behind them stay.",
    scenario: `The leader A is cut off with uncommitted entries 11 to 15 of term 1. B wins term 2 and gives its
      empty entry 11 to C. C is cut off, A returns, and B commits a write at index 12 with A, whose log still
      ends in term 1. B crashes. C's log ends in term 2, so it gets A's vote and overwrites the write.`,
    edits: [[STORAGE, "change.after + 1, this.log.length, ", "change.after + 1, change.entries.length, "]],
  },
  {
    name: "commit-of-earlier-term",
    source: "https://github.com/bakwc/PySyncObj/issues/169",
    summary: "A leader commits an entry of an earlier term by counting its copies.",
    scenario: `All logs agree up to index 990. The leader A is cut off and appends 991 to 1010. B wins term 2
      and is cut off with its empty entry 991 on no other node. A wins a later term with C, backs off to index
      505 and sends 500 entries, which end at 1004, short of its own empty entry. It commits and applies them,
      and is cut off before the next batch. B wins with C's vote and overwrites them. A's map keeps the
      overwritten writes and skips the real entries, which reads show once A leads again.`,
    edits: [[RAFT, "this.#isMajority(copies) && this.#termAt(index) === term", "this.#isMajority(copies)"]],
  },
  {
    name: "follower-commits-unchecked-tail",
    source: "https://github.com/atomix/copycat/issues/265",
    summary: "A follower limits the leader's commit index by its own log, not by the part that was compared.",
    scenario: `All logs agree up to index 1100. The leader A is cut off and appends 1101 to 1110. The others
      commit up to 1150 and hold one more election. When A returns, the leader backs off to index 575 and sends
      500 entries, which end at 1074. A commits up to 1110, so it applies its own stale entries and never the
      real ones. Once A leads again, reads miss acknowledged writes.`,
    edits: [
      [
        RAFT,
        "Math.min(leaderCommit, prevLogIndex + entries.length)",
        "Math.min(leaderCommit, this.#lastIndex)",
      ],
    ],
  },
  {
    name: "read-index-before-first-commit",
    source: "https://github.com/etcd-io/etcd/issues/7331",
    summary: "Reads confirm the leadership with heartbeats, but do not wait for the term's first commit.",
    scenario: `C lags. A commits a write with B, acknowledges it, and crashes before B learns of the commit. B
      wins, and needs several round trips to bring its empty entry to C. A read that comes meanwhile needs only
      one, and returns the value from before the write.`,
    edits: [
      [
        RAFT,
        "  requestVote({ term, candidateId,",
        `  /** Only for the leader. Resolves once a majority has confirmed that this node still leads. */
  async confirmLeadership(): Promise<void> {
    const heartbeat = {
      term: this.#term,
      leaderId: this.#id,
      prevLogIndex: 0,
      prevLogTerm: 0,
      entries: [],
      leaderCommit: 0,
    };
    let confirmations = 0;
    await Promise.any(
      this.#peers.map(async (peer) => {
        const reply = await this.#call(peer, "appendEntries", heartbeat);
        if (!reply?.success || !this.#isMajority(++confirmations)) throw new Error("no majority");
      }),
    );
  }

  requestVote({ term, candidateId,`,
      ],
      [
        SERVER,
        "await raft.propose(null); // Only a node that still leads can commit an entry.",
        "await raft.confirmLeadership();",
      ],
    ],
  },
  {
    name: "lease-on-wall-clock",
    source: "https://github.com/vesoft-inc/nebula/issues/2723",
    summary: "The leader serves reads under a lease that it measures with the wall clock.",
    scenario: `The leader A is cut off from its peers, and its clock is then set back by ten seconds, which
      prolongs its lease. B wins the next term and commits a write. A still answers reads with the old value.`,
    edits: [
      [RAFT, "const MOST_ENTRIES = 500;\n", "const MOST_ENTRIES = 500;\nconst LEASE_MS = ELECTION_MS / 2;\n"],
      [
        RAFT,
        "  #commitIndex = 0;\n",
        "  #commitIndex = 0;\n  #leaseEnd = 0;\n  #heardAt = performance.now();\n",
      ],
      [
        RAFT,
        "  get isLeader(): boolean {\n",
        `  get hasLease(): boolean {
    return this.isLeader && Date.now() < this.#leaseEnd;
  }

  get isLeader(): boolean {
`,
      ],
      [
        RAFT,
        "RequestVote): Reply {\n",
        `RequestVote): Reply {
    // No vote is given while the leader may hold a lease.
    if (performance.now() - this.#heardAt < 1.5 * LEASE_MS) return { term: this.#term, voteGranted: false };
`,
      ],
      [
        RAFT,
        "    this.leaderId = leaderId;\n",
        "    this.leaderId = leaderId;\n    this.#heardAt = performance.now();\n",
      ],
      [RAFT, "    this.leaderId = this.#id;\n", "    this.leaderId = this.#id;\n    this.#leaseEnd = 0;\n"],
      [
        RAFT,
        "    follower.isBusy = true;\n",
        "    follower.isBusy = true;\n    const sentAt = Date.now();\n",
      ],
      [
        RAFT,
        "=== term) this.#commit(index);\n",
        `=== term) {
        this.#commit(index);
        this.#leaseEnd = sentAt + LEASE_MS;
      }
`,
      ],
      [SERVER, "await raft.propose(null);", "if (!raft.hasLease) await raft.propose(null);"],
    ],
  },
  {
    name: "open-write-reported-as-refused",
    source: "https://github.com/vesoft-inc/nebula/pull/3880",
    summary: "A write that is in the log when its leader steps down is answered like one that was refused.",
    scenario: `A appends a write and B stores it, but B's reply is held up. A learns of a later term, steps down
      and answers "not the leader", which tells the client that nothing was written. The next leader has the
      entry and commits it, and a read returns the refused value.`,
    edits: [
      [
        SERVER,
        "  await raft.propose({ key, value });\n",
        `  try {
    await raft.propose({ key, value });
  } catch {
    return [503, { error: "not the leader", leader: raft.leaderId }];
  }
`,
      ],
    ],
  },
  {
    name: "leader-counts-unsynced-copy",
    source: "https://github.com/deventlab/d-engine/pull/447",
    summary: "The leader counts its own copy of an entry towards the majority before that copy is synced.",
    scenario: `C is cut off. A commits a write with B and acknowledges it. A loses power, and with it the entry.
      B is cut off as A and C return. They elect a leader without the write, which overwrites it on B later.`,
    edits: [
      [STORAGE, "save(change: Change): void {", "save(change: Change, { sync } = { sync: true }): void {"],
      [
        STORAGE,
        "    fs.fsyncSync(this.#file);\n    this.#apply(change);\n",
        "    if (sync) fs.fsyncSync(this.#file);\n    this.#apply(change);\n",
      ],
      [RAFT, "[{ term: this.#term, command }] });", "[{ term: this.#term, command }] }, { sync: false });"],
    ],
  },
  {
    name: "torn-record-stops-recovery",
    source: "https://github.com/uwplse/verdi/issues/38",
    summary: "Recovery takes every record of the journal to be whole.",
    scenario: `A node loses power between appending a record and syncing it, and only the record's beginning
      reaches the disk. From then on the node crashes at every start, as it parses that line. Once a second node
      has met the same fate, the store serves no more.`,
    edits: [
      [
        STORAGE,
        `    let intact = 0;
    try {
      for (const line of fs.readFileSync(this.#file, "utf8").split("\\n").slice(0, -1)) {
        this.#apply(JSON.parse(line));
        intact += Buffer.byteLength(line) + 1;
      }
    } catch {
      // A crash has torn the last record, which was never acknowledged.
    }
    fs.ftruncateSync(this.#file, intact);
`,
        `    for (const line of fs.readFileSync(this.#file, "utf8").split("\\n"))
      if (line !== "") this.#apply(JSON.parse(line));
`,
      ],
    ],
  },
];
