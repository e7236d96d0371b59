/** What a reader has to know of a run to follow its story, and could not guess. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { faultSpans } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Plan } from "../../../core/plan.ts";
import { at, counted, listed } from "../../../reports/html/format.ts";
import { tellPreparations, tellRequests } from "../../etcd/explain/requests.ts";
import { parsePlan } from "../../plan.ts";
import type { LogEntry } from "./logs.ts";

/** `operations` and `entries` are those that the report shows. */
export function tellSetting(
  { plan, trace, history }: Pick<FinishedRun, "plan" | "trace" | "history">,
  operations: readonly Operation[],
  entries: readonly Pick<LogEntry, "request">[],
): string[] {
  const settings = plan.place === "simulated" ? unusual(plan) : [];
  const isCut =
    faultSpans(history).some(({ cut }) => cut.length > 0) || trace.some(({ kind }) => kind === "fault-cut");
  return [
    ...tellRequests(plan, operations),
    ...(entries.some(({ request }) => request === undefined) ? probes(trace) : []),
    ...tellPreparations(plan),
    ...(plan.place === "simulated" && isCut && plan.raftkv.peerTransport === "stream"
      ? [
          "Members speak over streams, as with TCP: what is sent while a link is cut may arrive when it is healed, at the next retransmission.",
        ]
      : []),
    ...(settings.length === 0 ? [] : [`Unlike by default, ${listed(settings)}.`]),
  ];
}

/** Why the log has entries that no operation accounts for. */
function probes(trace: FinishedRun["trace"]): string[] {
  const begun = trace.find(({ kind }) => kind === "phase-load");
  return [
    `Not every entry of the log is an operation: each leader begins with an empty one, and to see whether a node takes writes, the tester grants and revokes a lease through it, at the start${begun === undefined ? ", which this run never got beyond" : ` (until ${at(begun.time)}) and when it tests recovery`}.`,
  ];
}

const percent = (share: number): string => `${Number((100 * share).toPrecision(3))} %`;

/** Settings that decide what can happen at all, in words. */
const SETTINGS: readonly ((plan: Plan) => string)[] = [
  ({ raftkv }) =>
    `members speak over ${raftkv.peerTransport === "datagram" ? "datagrams (which may overtake each other or arrive twice, and are not sent again if lost)" : "streams"}`,
  ({ network }) =>
    `a message takes about ${network.latencyMs} ms (one in a thousand some twenty times as long)`,
  ({ network }) => `the network loses ${percent(network.loss)} of all packets`,
  ({ network, raftkv }) =>
    `a client counts as slow once more than ${network.window + raftkv.watchBuffer} messages are on their way to it (network.window, ${network.window}, plus raftkv.watchBuffer, ${raftkv.watchBuffer})`,
  ({ disk }) => `an fsync takes about ${disk.syncMs} ms`,
  ({ raftkv }) => `the election timeout is ${raftkv.electionTicks * raftkv.tickMs} ms`,
  ({ raftkv }) => `pre-vote is ${raftkv.preVote ? "on" : "off"}`,
  ({ raftkv }) => `check-quorum is ${raftkv.checkQuorum ? "on" : "off"}`,
  ({ raftkv }) => `leaders answer reads by ${raftkv.readMode === "lease" ? "a lease" : "asking a majority"}`,
  ({ raftkv }) => `a node takes a snapshot every ${raftkv.snapshotEvery} entries`,
  ({ raftkv }) => `a node keeps ${counted(raftkv.catchUpEntries, "entry", "entries")} from before a snapshot`,
  ({ raftkv }) =>
    `a leader has at most ${counted(raftkv.maxInflightMessages, "append")} under way to a follower`,
  ({ raftkv }) => `a node gives up waiting for a request after ${raftkv.requestTimeoutMs} ms`,
  ({ raftkv }) =>
    `the leader writes into the log every ${raftkv.leaseCheckpointMs} ms how long a lease has left (a checkpoint)`,
];

function unusual(plan: Plan): string[] {
  const usual = parsePlan({});
  return SETTINGS.flatMap((words) => (words(plan) === words(usual) ? [] : words(plan)));
}
