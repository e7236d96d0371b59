/** Why a cluster that had been healed took no writes: who led meanwhile, and what was refused, as the trace shows it. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import { fields, strings } from "../../../core/history/fault-spans.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import type { Scene } from "../../../reports/explain/scene.ts";
import { at, counted, listed } from "../../../reports/html/format.ts";
import { confirmations, memberName } from "./violations.ts";

type Event = FinishedRun["trace"][number];

type Stage = Pick<Scene, "nodes" | "reigns">;

/** From the heal until it was given up, among the nodes that were healed. */
interface Wait {
  readonly from: Nanos;
  readonly until: Nanos;
  readonly healed: readonly NodeId[];
  readonly events: readonly Event[];
}

/** A heartbeat is due more often than this: who answered one so shortly before the end was there until the end. */
const LATELY: Nanos = 2e9;

/** What was lost is sent again sooner than this. */
const SILENT: Nanos = 10e9;

/** Why a leader takes no proposals, by what it gives as the reason. */
const REFUSALS: { readonly [reason: string]: string } = {
  transferring: "it was handing over its office",
  "too-much-uncommitted": "too much of what it had accepted before was not committed yet",
  "not-member": "it was no member any more",
  "no-leader": "it knew no leader",
  "config-change-pending": "another change of the membership was under way",
  "invalid-config-change": "they would have made a membership that cannot be",
};

const VOTE_REFUSALS: { readonly [kind: string]: string } = {
  "vote-refused-log": "the candidate's log was behind the voter's",
  "vote-refused-taken": "the voter had given its vote of that term, or knew its leader",
  "vote-refused-lease": "the voter had lately heard from a leader",
};

/** `outcome` is what the nemesis was told when it gave up: which nodes had been healed. */
export function tellRecovery(
  run: Pick<FinishedRun, "trace" | "messages" | "plan">,
  scene: Stage,
  outcome: Json,
  from: Nanos,
  until: Nanos,
): string[] {
  const { core, nodes } = fields(outcome);
  const healed = strings(core ?? nodes);
  const events = run.trace.filter(({ time, node }) => time >= from && time <= until && healed.includes(node));
  const wait = { from, until, healed, events };
  return [...whoLed(run, scene, wait), ...behind(run, wait), ...refusals(run, scene, wait)];
}

const LIFE: ReadonlySet<string> = new Set(["process-started", "exit", "crash"]);

/** That some got on in the log and others did not: who is asked something can answer only with what it has. */
function behind({ trace }: Pick<FinishedRun, "trace">, { healed, until }: Wait): string[] {
  const reached = new Map<NodeId, number>(healed.map((node) => [node, 0]));
  for (const { kind, node, time, detail } of trace)
    if ((kind === "carried-out" || kind === "restored") && time <= until && reached.has(node))
      reached.set(node, Number(detail.index));
  const last = Math.max(...reached.values());
  const down = healed.flatMap((node) => {
    const end = trace.findLast((event) => event.node === node && event.time <= until && LIFE.has(event.kind));
    return end === undefined || end.kind === "process-started" ? [] : end;
  });
  const late = healed.filter(
    (node) => Number(reached.get(node)) < last - NEAR && !down.some((end) => end.node === node),
  );
  const told = late.map(
    (node) => `${node} ${reached.get(node) === 0 ? "not at all" : `only up to entry ${reached.get(node)}`}`,
  );
  return [
    ...down.map(
      ({ node, time }) =>
        `${node} was not running: it had ended by itself, last at ${at(time)}, and stayed down.`,
    ),
    ...(late.length === 0
      ? []
      : [
          `At the end the log had been carried out up to entry ${last}, but by ${listed(told)}: a node confirms a write only when it has carried it out itself.`,
        ]),
  ];
}

function whoLed(
  { messages, plan }: Pick<FinishedRun, "messages" | "plan">,
  { reigns }: Stage,
  wait: Wait,
): string[] {
  const { from, until, healed } = wait;
  const led = reigns.filter(
    (reign) => healed.includes(reign.node) && reign.from <= until && reign.until > from,
  );
  const changes = led.length > 1 ? [`Leaders changed ${counted(led.length - 1, "time")} meanwhile.`] : [];
  const last = led.at(-1);
  if (last === undefined || last.until < until) return [...changes, ...nobodyLed(wait, last)];
  const { node, term } = last;
  const answered = messages.filter(
    ({ from: follower, to, what, arrived }) =>
      healed.includes(follower) &&
      to === node &&
      what === `alive, term ${term}` &&
      arrived !== null &&
      arrived > until - LATELY,
  );
  const followers = [...new Set(answered.map((message) => message.from))].sort();
  const since = last.from <= from ? "all the time" : `from ${at(last.from)} on`;
  const obeyed =
    followers.length === 0 ? "" : `, and ${listed(followers)} answered its heartbeats to the end`;
  const unequal = neglected(messages, node, followers, Math.max(from, last.from));
  return [
    ...changes,
    `There was a leader: ${node} led term ${term} ${since}${obeyed}.`,
    ...(unequal.length > 0 ? unequal : silenced(messages, node, followers, wait)),
    ...followers.flatMap((follower) => stuck({ messages, plan }, last, follower, until)),
  ];
}

/** Why a follower gets no further: it lacks what it has confirmed, a snapshot was lost or is not taken, or the leader has as many appends under way as it may. */
function stuck(
  { messages, plan }: Pick<FinishedRun, "messages" | "plan">,
  { node: leader, term }: Reign,
  follower: NodeId,
  until: Nanos,
): string[] {
  const known = confirmations(messages)
    .filter((word) => word.from === follower && word.term === term && word.arrived !== null)
    .reduce((most, { index }) => Math.max(most, index), 0);
  const refusals = messages.filter(
    ({ from, what }) => from === follower && what === `refuses ${known}, term ${term}`,
  );
  if (refusals.some(({ sent }) => sent > until - SILENT))
    return [
      `${follower} had confirmed entry ${known} to ${leader}, but did not have it any more: ${counted(refusals.length, "time")}, to the end, it refused what was to follow on from there. A leader never sends again what a follower has confirmed.`,
    ];
  const last = messages.findLast(
    ({ from, to, what }) => from === leader && to === follower && /^(append|snapshot) /.test(what),
  );
  if (last?.what.startsWith("snapshot") && last.arrived === null && last.sent < until - SILENT)
    return [
      `A snapshot that ${leader} sent to ${follower} at ${at(last.sent)} did not arrive whole, and it never sent a snapshot or an entry there again: what fails has to be tried again.`,
    ];
  const offers = messages.filter(
    ({ from, to, what }) => from === leader && to === follower && what === "snapshot hello",
  );
  const isTaken = messages.some(({ from, what }) => from === follower && what.startsWith("snapshot"));
  if (!isTaken && offers.length > 1 && offers.some(({ arrived }) => Number(arrived) > until - SILENT))
    return [
      `${leader} had dropped from its log what ${follower} lacked, and offered it a snapshot instead, ${offers.length} times, first at ${at(offers[0]?.sent ?? 0)}; ${follower} took none of them.`,
    ];
  const appends = messages.filter(
    ({ from, to, what }) =>
      from === leader && to === follower && new RegExp(`^append .*, term ${term}$`).test(what),
  );
  const open = appends.filter(({ what }) => Number(/(\d+), term/.exec(what)?.[1]) > known);
  const most = plan.raftkv.maxInflightMessages;
  if (open.length < most || appends.some(({ sent }) => sent > until - SILENT)) return [];
  return [
    `${leader} had heard from ${follower} of no entry after ${known}, and its window of ${counted(most, "append")} that may be unconfirmed at a time was full. It waited for ever: when a follower answers heartbeats, a leader has to try again, since an append or its answer may have been lost.`,
  ];
}

/** Entries that may be on their way to a node that is not behind. */
const NEAR = 2;

/** Followers that are there, but get no entries while others do. */
function neglected(
  messages: FinishedRun["messages"],
  leader: NodeId,
  followers: readonly NodeId[],
  from: Nanos,
): string[] {
  // Only the latest messages are kept: of earlier ones nothing is known.
  if (!messages.some(({ sent }) => sent <= from)) return [];
  const appends = messages
    .filter((message) => message.from === leader && /^append \d/.test(message.what))
    .sort((a, b) => a.sent - b.sent);
  const served = [...new Set(appends.filter(({ sent }) => sent > from).map(({ to }) => to))].sort();
  if (served.length === 0) return [];
  return followers
    .filter((follower) => !served.includes(follower))
    .map((follower) => {
      const last = appends.findLast(({ to }) => to === follower);
      const lost =
        last?.arrived === null ? `; what it had sent there last, at ${at(last.sent)}, was lost` : "";
      return `From ${at(from)} on it sent entries to ${listed(served)}, but none to ${follower}${lost}.`;
    });
}

/** Followers to whom a leader sends nothing more after entries that were lost, though it refuses no proposal. */
function silenced(
  messages: FinishedRun["messages"],
  leader: NodeId,
  followers: readonly NodeId[],
  { events, until }: Wait,
): string[] {
  if (events.some(({ kind }) => kind === "proposal-dropped")) return [];
  return followers.flatMap((follower) => {
    const last = messages.findLast(
      ({ from, to, what }) => from === leader && to === follower && /^append \d/.test(what),
    );
    if (last === undefined || last.arrived !== null || last.sent > until - SILENT) return [];
    const [, first, more] = /^append (\d+)(?:\.\.(\d+))?/.exec(last.what) ?? [];
    const lost = more === undefined ? `Entry ${first}` : `Entries ${first} to ${more}`;
    return `${lost}, which it sent ${follower} at ${at(last.sent)}, ${more === undefined ? "was" : "were"} lost, and ${leader} never sent ${follower} an entry again.`;
  });
}

/** `last` is the leader that there was at first. A trace without elections may just not tell of them. */
function nobodyLed({ events }: Wait, last: Reign | undefined): string[] {
  const after = events.filter(({ time }) => last === undefined || time >= last.until);
  const asked = after.filter(({ kind }) => kind === "become-pre-candidate");
  const stood = asked.length > 0 ? asked : after.filter(({ kind }) => kind === "become-candidate");
  const nobody =
    last === undefined
      ? "Nobody led"
      : `${last.node} led term ${last.term} until ${at(last.until)}, and nobody after that`;
  if (stood.length === 0) return last === undefined ? [] : [`${nobody}.`];
  const candidates = [...new Set(stood.map(({ node }) => node))].sort();
  const refused = after.flatMap(({ kind }) => VOTE_REFUSALS[kind] ?? []);
  const [reason, times] = mostFrequent(refused);
  return [
    `${nobody}, though ${listed(candidates)} tried to be elected, ${counted(stood.length, "time")} in all.`,
    ...(reason === undefined
      ? []
      : [
          `Votes were refused ${counted(refused.length, "time")}, ${times === refused.length ? "always" : `${times} of them`} because ${reason}.`,
        ]),
  ];
}

/** What was refused most often, by one node for one reason; and since when that reason held. */
function refusals(
  run: Pick<FinishedRun, "trace" | "messages">,
  { nodes }: Stage,
  { events, until }: Wait,
): string[] {
  const dropped = events.filter(({ kind }) => kind === "proposal-dropped");
  const [most] = mostFrequent(dropped.map(nameOf));
  const same = dropped.filter((event) => nameOf(event) === most);
  const [first, last] = [same[0], same.at(-1)];
  if (first === undefined || last === undefined) return [];
  const reason = String(first.detail.reason);
  const when = same.length === 1 ? `at ${at(first.time)}` : `from ${at(first.time)} to ${at(last.time)}`;
  const refused = `refused ${counted(same.length, "proposal")} ${when}`;
  const begun = reason === "transferring" ? handover(run, nodes, first, until) : [];
  return begun.length > 0
    ? [...begun, `With that handover pending, ${first.node} ${refused}.`]
    : [`${first.node} ${refused}, because ${REFUSALS[reason] ?? reason}.`];
}

function nameOf({ node, detail }: Event): string {
  return `${node} ${String(detail.reason)}`;
}

/** The handover that was under way when a leader refused a proposal because of it; empty if none was seen to begin. */
function handover(
  { trace, messages }: Pick<FinishedRun, "trace" | "messages">,
  nodes: readonly NodeId[],
  refusal: Event,
  until: Nanos,
): string[] {
  const begun = trace.findLast(
    ({ kind, node, time }) => kind === "transfer-started" && node === refusal.node && time <= refusal.time,
  );
  if (begun === undefined) return [];
  const to = memberName(Number(begun.detail.to), nodes);
  const calls = messages.filter(
    ({ from, to: member, what, sent }) =>
      from === begun.node && member === to && what.startsWith("timeout-now") && sent >= begun.time,
  );
  const lost =
    calls.length > 0 && calls.every(({ arrived }) => arrived === null)
      ? `The message that tells ${to} to stand for election was lost, and the`
      : "The";
  const ended = trace.some(
    ({ kind, node, time }) =>
      node === begun.node &&
      time > begun.time &&
      time <= until &&
      (kind === "transfer-aborted" || kind === "become-follower"),
  );
  return [
    `At ${at(begun.time)} ${begun.node} had begun to hand over its office to ${to}.`,
    ...(ended
      ? []
      : [
          `${lost} handover was neither completed nor given up: a leader takes no proposals during one, and has to give it up after an election timeout.`,
        ]),
  ];
}

function mostFrequent(names: readonly string[]): [name: string | undefined, times: number] {
  const times = new Map<string, number>();
  for (const name of names) times.set(name, (times.get(name) ?? 0) + 1);
  return [...times].reduce<[string | undefined, number]>(
    (most, each) => (each[1] > most[1] ? each : most),
    [undefined, 0],
  );
}
