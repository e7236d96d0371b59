/** What a member that is being tested writes about itself: its journal, with the stalls that it finds in its own progress. */
import fs from "node:fs";
import { unlessThrown } from "../../../core/attempt.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { JOURNAL_BYTES } from "../../../protocols/raft/journal/file.ts";
import type { Node } from "../node/node.ts";
import type { NodeOptions } from "../node/options.ts";
import { Journal, type JournalOptions } from "../observers/journal.ts";
import { NodeRules, observerOf } from "../observers/progress/node-rules.ts";
import { type Context, NEVER } from "../observers/progress/subject.ts";
import type { RaftKvOptions } from "../options.ts";
import type { MemberId } from "../raft/message.ts";
import type { LiveDisk } from "./disk.ts";
import { hexId } from "./identity.ts";
import { lineOf } from "./journal-line.ts";
import type { Trace } from "./runtime.ts";

/** The number of samples that one record reports. */
const SAMPLES = 5;

export interface JournalSettings {
  readonly file: string;
  readonly options: RaftKvOptions;
}

export interface Observers {
  readonly ofNode: Pick<NodeOptions, "observer" | "progress">;
  readonly trace: Trace;
}

/** `node` gives the member's node, once it has been constructed. */
export function observersOf(
  { file, options }: JournalSettings,
  { id, name }: { readonly id: MemberId; readonly name: string },
  disk: LiveDisk,
  node: () => Node,
): Observers {
  const journal = new Journal(id, {
    maxInflight: options.maxInflightMessages,
    batches: 0,
    write: appender(file),
  });
  disk.onDurable = (path, length) => journal.durable(path, length);
  const reported = new Set<string>();
  const context: Context = {
    ...withoutCalm(options),
    alarms: {},
    nameOf: (member) =>
      node()
        .members()
        .find((each) => each.id === member)?.name || `member ${hexId(member)}`,
    report(stall, explanation) {
      if (!reported.has(stall)) journal.write({ kind: "stall", name: stall, explanation });
      reported.add(stall);
    },
  };
  // A disk that fails is for the node to notice.
  const files = { list: (directory: string) => unlessThrown(() => disk.list(directory)) ?? [] };
  let rules: NodeRules | undefined;
  let samples = 0;
  return {
    ofNode: {
      observer: journal,
      progress: observerOf(
        () => (rules ??= new NodeRules(context, name, node(), files)),
        (own) => {
          // A real timer may come between a step and the work that the step has caused.
          if (own.node.raft.hasReady()) return;
          own.sample([]);
          if (++samples % SAMPLES === 0) journal.write({ kind: "sampled", count: SAMPLES });
        },
      ),
    },
    trace: (kind, detail) => rules?.event({ time: 0, node: name, kind, detail }),
  };
}

/** A real node cannot know when no fault is active, so it goes only by the rules that count its own ticks. */
function withoutCalm(options: RaftKvOptions): Pick<Context, "options" | "calm" | "bounds"> {
  const tick = options.tickMs * MILLISECOND;
  return {
    options,
    calm: { now: () => 0, since: 0, group: () => [] },
    bounds: {
      tick,
      election: options.electionTicks * tick,
      reconnect: NEVER,
      replication: NEVER,
      leader: NEVER,
      request: () => NEVER,
      snapshot: () => NEVER,
    },
  };
}

/** Writes each record at once. A record that cannot be written leaves a gap, which the reader reports. */
function appender(file: string): JournalOptions["write"] {
  const descriptor = fs.openSync(file, "a");
  const start = crypto.randomUUID().slice(0, 8);
  let size = fs.fstatSync(descriptor).size;
  return (_, record, n) => {
    if (size >= JOURNAL_BYTES) return;
    const line = lineOf(record, start, n, Math.round(10 * (performance.timeOrigin + performance.now())) / 10);
    // The last process may have been killed in the middle of a line.
    size += unlessThrown(() => fs.writeSync(descriptor, n === 0 ? `\n${line}` : line)) ?? 0;
  };
}
