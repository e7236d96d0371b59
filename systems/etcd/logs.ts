/** What the lines of etcd's log mean, from 3.4 to 3.7 with `--logger zap`. */
import type { LogPatterns } from "../../cluster/services/program.ts";

/** An entry of zap's at a level from which etcd does not come back. */
const FATAL_ENTRY = /"level":"(?:dpanic|panic|fatal)"/;
/** With these its own check for corruption raises an alarm: either replicas differ, or it has stopped a sound cluster. */
const CORRUPTION =
  /"msg":"(?:found (?:hash mismatch|different hash values)|[\w ]*revision from follower must|same compact revision then)/;
/** What Go writes when it dies. */
const GO_DIES = /^panic: |^fatal error: |^SIG[A-Z]+: |^unexpected fault address/;
/** A function in a stack trace, without its package's path and its arguments. */
const FRAME = /^(?:[\w.-]+\/)*([\w-]+\.[^\s/]+)\([^()]*\)$/;
/** Frames that are the same for every panic. */
const PLUMBING = /^(?:runtime|zap|zapcore|log|capnslog)\.|zapRaftLogger|DefaultLogger/;
const ROLE = /became (leader|follower|candidate|pre-candidate) at term (\d+)/;

/** The message, and for a panic the function that it came from: "invalid memory address" alone fits many bugs. */
function fatal(line: string, following: readonly string[] = []): string | undefined {
  if (FATAL_ENTRY.test(line)) return messageOf(line);
  if (CORRUPTION.test(line)) return `corruption check: ${messageOf(line)}`;
  if (!GO_DIES.test(line)) return undefined;
  const frames = following.flatMap((next) => FRAME.exec(next)?.[1] ?? []);
  const origin = frames.find((frame) => !PLUMBING.test(frame));
  return origin === undefined ? line : `${line.replace(/ \[recovered\]$/, "")} (in ${origin})`;
}

function messageOf(entry: string): string {
  try {
    const { msg, error } = JSON.parse(entry) as { readonly msg: string; readonly error?: string };
    return error === undefined ? msg : `${msg}: ${error}`;
  } catch {
    return entry;
  }
}

/** The lines that are the same with every logger. */
export const plainLogs: LogPatterns = {
  fatal,
  role(line) {
    const [, role, term] = ROLE.exec(line) ?? [];
    return role === undefined ? undefined : { leads: role === "leader", term: Number(term) };
  },
  // A new member asks the others who belongs to the cluster, just once. The one that responds may not know it yet.
  expectedExit: /cannot fetch cluster info from peer urls|error validating peerURLs.*member count is unequal/,
  events: {
    "become-leader": /became leader at term/,
    "become-candidate": /became candidate at term/,
    "vote-granted": /cast MsgVote for/,
    "leader-lost": /lost leader \w+ at term/,
    "transfer-started": /starts to transfer leadership/,
    "log-truncated": /found conflict at index/,
  },
};

export const logs: LogPatterns = {
  ...plainLogs,
  events: {
    ...plainLogs.events,
    "config-applied": /"msg":"(?:added|removed|promote|updated) member"/,
    "snapshot-begun": /"msg":"triggering snapshot"/,
    "snapshot-saved": /"msg":"saved snapshot(?: to disk)?"/,
    "snapshot-sent": /"msg":"sending merged snapshot"/,
    "snapshot-received": /"msg":"received and saved database snapshot"/,
    "snapshot-restored": /"msg":"applying snapshot"/,
    "auto-compaction-begun": /"msg":"starting auto (?:periodic|revision) compaction"/,
    "compaction-begun": /"msg":"compact tree index"/,
    "compaction-resumed": /"msg":"resume scheduled compaction"/,
    "compaction-finished": /"msg":"finished scheduled compaction"/,
    "defragmentation-begun": /"msg":"defragmenting"/,
    "defragmentation-finished": /"msg":"(?:defragmented|finished defragmenting directory)"/,
    // From 3.6 on, etcd logs no line for it.
    "alarm-raised": /"msg":"alarm raised"/,
    // etcd also logs in these words that it has created other things, and that a token has expired.
    "auth-changed":
      /"msg":"(?:(?:en|dis)abled authentication|(?:added|created|deleted|granted|revoked)\S* a (?!simple token|new (?!user|role)))/,
    "node-starting": /"msg":"(?:re)?starting local member"/,
    "node-stopping": /"msg":"received signal; shutting down"/,
  },
};
