/** What led a node to break a rule of raft, as the trace and the messages show it. */
import type { Anomaly } from "../../../core/checker.ts";
import type { Json } from "../../../core/history/op.ts";
import { CRASH } from "../../../core/result.ts";
import { at, listed } from "../../../reports/html/format.ts";
import { tellLastHeard } from "./circumstances.ts";
import { tellUnread } from "./crashes.ts";
import { tellForgottenVote, tellStored, tellUnreadable, tellUnsynced } from "./disks.ts";
import { tellState } from "./divergence.ts";
import { logEntries } from "./logs.ts";
import { author, change, holders, learners, tooEarly, unconfirmed } from "./raft/commits.ts";
import {
  alike,
  alone,
  belowCommit,
  mismatched,
  outages,
  promised,
  recut,
  reread,
  returned,
  twoAuthors,
} from "./raft/entries.ts";
import { type Moment, momentOf, type Seen, STEPS, type Stage, type Watched } from "./raft/moment.ts";
import {
  askedAgain,
  beforeOwnCommit,
  byLease,
  confirmedByFew,
  harmless,
  unasked,
  whichRead,
} from "./raft/reads.ts";
import { droppedVote, elected, falseClaim, newerLeader, tellLoss, voters } from "./raft/votes.ts";
import { tellTwins, tellUsurper } from "./replication.ts";
import { arrival, confirmations } from "./violations.ts";

/** Rules about what a node has to remember: there it matters that it did not forget by a restart. */
const MEMORIES: ReadonlySet<string> = new Set(["vote-kept", "one-vote-per-term", "monotone-state"]);

/** Faults that take from a disk what was written, or keep it from getting there. */
const DAMAGING: ReadonlySet<string> = new Set([
  "bit-flip",
  "truncate",
  "disk-error",
  "disk-full",
  "sync-error",
]);

/** Rules about who may lead: there it matters who had voted. */
const ELECTIONS: ReadonlySet<string> = new Set(["election-safety", "leader-completeness"]);

/** Rules about what nodes hold, which are looked at whenever one has carried something out: no message is to blame. */
const STATES: ReadonlySet<string> = new Set(["equal-state", "equal-configuration"]);

/** Rules about when a leader may commit: it goes by what others tell it. */
const COMMITS: ReadonlySet<string> = new Set(["commit-durable", "commit-own-term"]);

/** At which step of the protocol it was seen, and how it came to that. */
export function tellMoment(
  run: Watched,
  scene: Stage,
  evidence: Json,
  anomaly: Pick<Anomaly, "name"> & Partial<Pick<Anomaly, "explanation">>,
): string[] {
  const moment = momentOf(evidence);
  return moment === undefined
    ? []
    : [
        `It was seen at ${at(moment.time)}${where(run, scene, moment, anomaly.name)}.`,
        ...reasons(run, scene, moment, anomaly),
        ...(COMMITS.has(anomaly.name) ? learners(anomaly.explanation ?? "") : []),
      ];
}

/** The same of a violation that is not the headline, whose time is told already; `about` says what the headline is about. */
export function tellReasons(
  run: Watched,
  scene: Stage,
  evidence: Json,
  anomaly: Pick<Anomaly, "name">,
  about: string,
): string[] {
  const moment = momentOf(evidence);
  if (moment === undefined) return [];
  const isByMessage =
    !STATES.has(anomaly.name) &&
    anomaly.name !== "read-linearizable" &&
    twoAuthors(scene, moment).length === 0;
  const cause = isByMessage ? arrival(run.messages, moment.node, moment.time) : undefined;
  return [
    ...(cause === undefined ? [] : [`That was when ${cause}.`]),
    ...reasons(run, scene, moment, anomaly, about),
  ];
}

function reasons(
  run: Watched,
  scene: Stage,
  moment: Moment,
  { name, explanation = "" }: Pick<Anomaly, "name"> & Partial<Pick<Anomaly, "explanation">>,
  about = "",
): string[] {
  const { node, time } = moment;
  const unreadable = tellUnreadable(run, node, time);
  return [
    ...(name === "vote-kept" ? droppedVote(run, moment) : []),
    ...((name === "monotone-state" && belowCommit(run, moment)) || restarts(run, moment, name)),
    ...(name === "acknowledge-durable"
      ? [...(recut(run, moment) ?? tellUnsynced(run, moment)), ...alike(run, moment), ...alone(scene, moment)]
      : []),
    ...(name === "match-durable" && explanation.includes("its own disk") ? tellUnsynced(run, moment) : []),
    ...(name === "match-durable"
      ? ["What a leader counts is checked only now and then: it may have been wrong since earlier."]
      : []),
    ...(name === "promise-survives-restart" && !isDamaging(run) ? tellForgottenVote(run, node, time) : []),
    ...(name === "log-matching"
      ? [
          ...twoAuthors(scene, moment),
          ...tellTwins(logEntries(run, time), moment),
          ...reread(run, moment),
          ...mismatched(run, scene, moment),
        ]
      : []),
    ...(name === "log-terms-monotone" ? returned(run, moment) : []),
    ...(name === "durable-survives-restart"
      ? [
          ...promised(run, moment),
          ...(unreadable.length > 0 ? unreadable : [...tellStored(run, node, time), ...outages(run, moment)]),
        ]
      : []),
    ...(name === "leader-completeness" ? [...tellLoss(run, moment), ...falseClaim(run, moment)] : []),
    ...(name === CRASH ? crashed(run, moment) : []),
    ...(name === "state-machine-safety" ? unconfirmed(run, moment) : []),
    ...(name === "vote-up-to-date" ? elected(run, scene, moment) : []),
    ...(STATES.has(name) ? tellState(run, moment, about) : []),
    ...(name === "read-linearizable"
      ? [
          ...(about === "" ? whichRead(run, moment) : []),
          ...unasked(run, moment),
          ...confirmedByFew(run, scene, moment),
          ...beforeOwnCommit(run, scene, moment),
        ]
      : []),
    ...(name.endsWith("-survives-restart") || STATES.has(name) ? [] : newerLeader(run, scene, moment)),
    ...(name === "read-linearizable" && about === ""
      ? explanation.endsWith("once more")
        ? askedAgain(moment)
        : harmless(run, moment)
      : []),
    ...(name === "read-linearizable" && about === "" && run.plan.raftkv.readMode === "lease"
      ? byLease(run, scene, moment)
      : []),
    ...(ELECTIONS.has(name) ? voters(run, scene, moment) : []),
    ...author(run, scene, moment, name),
    ...(name === "state-machine-safety"
      ? tellUsurper(logEntries(run, time), confirmations(run.messages), node, moment.index, moment.written)
      : []),
    ...(COMMITS.has(name) ? [...holders(run, scene, moment), ...change(run, moment)] : []),
    ...(name === "commit-own-term" ? tooEarly(run, moment) : []),
  ];
}

function where(
  { trace, messages }: Seen,
  { nodes, reigns }: Stage,
  { time, node, term }: Moment,
  rule: string,
): string {
  // What had been held up arrives all at once, and then a node takes many steps in one moment.
  const isBurst = messages.filter(({ to, arrived }) => to === node && arrived === time).length > 1;
  const step = trace.findLast(
    (event) =>
      event.time === time &&
      event.node === node &&
      event.kind in STEPS &&
      (!isBurst || event.kind === "become-leader"),
  );
  const cause = STATES.has(rule) ? undefined : arrival(messages, node, time);
  if (step !== undefined)
    return `, when ${node} ${STEPS[step.kind]?.(step, nodes)}${cause === undefined ? "" : `, as ${cause}`}`;
  if (trace.some((event) => event.time === time && event.node === node && event.kind === "recovered"))
    return `, when ${node} had been started again and had read its disk`;
  const on = cause === undefined ? "" : `, when ${cause}`;
  const leaders = reigns.filter((reign) => reign.term === term && reign.from <= time && reign.until >= time);
  const own = leaders.find((reign) => reign.node === node);
  if (own !== undefined) return ` on ${node}, leader of term ${term} since ${at(own.from)}${on}`;
  // Others may have elected the candidate meanwhile, but the voter did not know of a leader.
  const led =
    leaders.length === 0 || rule === "vote-up-to-date"
      ? ""
      : `, led by ${listed(leaders.map((reign) => reign.node))}`;
  return ` on ${node}, in term ${term}${led}${on}`;
}

/** A node that forgot something may have lost it with its process, or not. */
function restarts({ trace }: Seen, { time, node }: Moment, rule: string): string[] {
  const starts = trace.filter(
    (event) => event.node === node && event.kind === "process-started" && event.time <= time,
  );
  const last = starts.at(-1);
  if (last === undefined || !MEMORIES.has(rule)) return [];
  return [
    starts.length === 1
      ? `${node} had never been restarted, so no disk is to blame: the running node disregarded or dropped what it had in its memory.`
      : `${node} had been started again at ${at(last.time)}.`,
  ];
}

/** Whether a fault may have taken from a disk what had been written. */
function isDamaging({ plan }: Watched): boolean {
  return plan.faults.some((fault) => DAMAGING.has(fault));
}

/** What a node was at when it crashed. */
function crashed(run: Seen, moment: Moment): string[] {
  const unread = tellUnread(run, moment);
  return unread.length > 0 ? unread : tellLastHeard(run, moment.node, moment.time);
}
