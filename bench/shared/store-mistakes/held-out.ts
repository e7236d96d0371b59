/** Further mistakes like those of reported.ts. The search was written without a look at them, so do not tune it on them. */
import type { ReportedMistake } from "./reported.ts";

const RAFT = "src/raft.mjs";

export const heldOut: readonly ReportedMistake[] = [
  {
    name: "snapshot-sent-once",
    source: "https://github.com/dgraph-io/dgraph/pull/2707",
    summary: "A leader sends a follower nothing more if that has crashed while it received a snapshot.",
    system: "operated",
    options: { followers: "refuse", messages: "rpc" },
    edits: [
      [
        RAFT,
        "    if (progress.next <= snapshot.index) {",
        `    if (progress.isPaused) return;
    if (progress.next <= snapshot.index) {
      const probe = { prevLogIndex: snapshot.index, prevLogTerm: snapshot.term, entries: [], leaderCommit: 0 };
      if (progress.round < this.round - 1) return this.request(peer, "AppendEntries", { ...common, ...probe });
      progress.isPaused = true;`,
      ],
      [
        RAFT,
        "  onInstallSnapshotReply(message) {",
        '  onInstallSnapshotReply(message) {\n    if (this.role === "leader") this.progressOf(message.from).isPaused = false;',
      ],
    ],
  },
  {
    name: "snapshot-of-uncommitted-members",
    source: "https://github.com/canonical/raft/issues/250",
    summary:
      "A snapshot has the latest members and not the committed ones, so a truncated change cannot be undone.",
    system: "operated-raft",
    options: { followers: "forward", messages: "one-way", electionMs: 3000 },
    edits: [
      [RAFT, "const { members } = this.storage.configAt(this.commit);", "const { members } = this.config;"],
    ],
  },
  {
    name: "snapshot-skips-members",
    source: "https://github.com/OpenAtomFoundation/pikiwidb-raft/issues/385",
    summary: "A node that catches up by a snapshot misses the changes of members which that covers.",
    system: "operated",
    options: { followers: "redirect", messages: "rpc" },
    edits: [
      [
        RAFT,
        "saveSnapshot({ index, term, members, data })",
        "saveSnapshot({ index, term, members: this.config.members, data })",
      ],
    ],
  },
  {
    name: "crossed-replies",
    source: "https://github.com/RedisLabs/redisraft/issues/26",
    summary: "After a forwarded request has lost its reply, the next reply goes to its client.",
    system: "operated",
    options: { followers: "forward", messages: "rpc", electionMs: 300 },
    edits: [
      [
        "src/server.mjs",
        "  return reply ?? UNKNOWN;\n}",
        `  if (reply !== undefined && waiting.size === 0) return reply;
  if (reply !== undefined) [...waiting][0](reply);
  return new Promise((resolve) => {
    const respond = (response) => waiting.delete(respond) && resolve(response);
    waiting.add(respond);
    setTimeout(respond, 1000, UNKNOWN);
  });
}

const waiting = new Set();`,
      ],
    ],
  },
  {
    name: "leader-drops-unwritten-entry",
    source: "https://github.com/canonical/raft/issues/320",
    summary:
      "A leader whose disk fails drops an entry that it has sent, and uses its index again in the same term.",
    system: "operated-raft",
    options: { followers: "refuse", messages: "one-way" },
    edits: [
      [
        RAFT,
        "    this.append([entry]);",
        `    try {
      this.append([entry]);
    } catch {
      this.storage.log.push(entry);
      for (const peer of this.peers) this.replicate(peer);
      this.storage.log.pop();
      this.proposals.pop();
      return UNKNOWN;
    }`,
      ],
      [
        RAFT,
        "Math.max(progress.match, matchIndex)",
        "Math.max(progress.match, Math.min(matchIndex, this.storage.lastIndex))",
      ],
    ],
  },
  {
    name: "overwrite-keeps-index",
    source: "https://github.com/andrewjstone/rafter/pull/34",
    summary: "Entries that overwrite others are numbered from the old end of the log on disk.",
    system: "operated",
    options: { followers: "redirect", messages: "one-way", electionMs: 300 },
    edits: [
      [
        "src/storage.mjs",
        "JSON.stringify(record)",
        "JSON.stringify({ ...record, entries: record.entries?.map((each, i) => ({ ...each, index: this.lastIndex + 1 + i })) })",
      ],
    ],
  },
];
