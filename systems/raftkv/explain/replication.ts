/** How a write came to be committed where that is not a matter of course, and what two logs held where they differ. */
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { ENDS } from "../../../reports/explain/scene.ts";
import { at, capital, listed, whose } from "../../../reports/html/format.ts";
import { counting, isFor, type LogEntry, stepOf } from "./logs.ts";
import type { Told } from "./told.ts";
import type { Confirmation } from "./violations.ts";

type Traced = Pick<Told["run"], "trace">;

/** An fsync that takes longer holds up more than the requests of that moment. */
const STALL: Nanos = 400e6;
const STALLS_TOLD = 5;

/** Of a write in a term that had several leaders, and of one that was reported as failed. */
export function tellReplication(
  { run, scene, log }: Pick<Told, "scene" | "log"> & { readonly run: Traced },
  operation: Operation,
): Deed[] {
  const entry = log.find((each) => each.commit !== undefined && isFor(each, operation));
  if (entry?.commit === undefined) return [];
  const { index, term, author, made, commit } = entry;
  const isDisputed =
    scene.reigns.filter((reign) => reign.term === term && reign.from <= commit.time).length > 1;
  if (!isDisputed && operation.type !== "fail") return [];
  const passed = author === operation.node ? "" : `, to which ${operation.node} had passed it on`;
  const elected = scene.reigns.find(
    (reign) => reign.node === author && reign.term === term && reign.from > operation.invokeTime,
  );
  const became = `At ${at(made)} ${whose(operation)} became entry ${index} in the log of ${author}, leader of term ${term}${passed}${elected === undefined ? "" : `; it had had to wait for a leader, which ${author} became at ${at(elected.from)}`}.`;
  const committed =
    commit.term === term
      ? `${author} committed it at ${at(commit.time)}, ${counting(commit)}.`
      : `It was not committed in that term, but ${commit.leader} had it when it came to lead term ${commit.term}, and committed it at ${at(commit.time)}.`;
  return [
    {
      time: made,
      sentence: [became, committed, ...unheard(run, entry, operation)].join(" "),
    },
  ];
}

/** The first time that a leader counted a node which had another entry of the same index and term. */
export function tellDoubleCount(log: readonly LogEntry[]): Deed[] {
  const twins = new Map<string, LogEntry[]>();
  for (const entry of log) {
    const place = `${entry.index} ${entry.term}`;
    twins.set(place, [...(twins.get(place) ?? []), entry]);
  }
  for (const { index, term, copies, commit } of log) {
    const others = twins.get(`${index} ${term}`) ?? [];
    const node = commit?.holders.find(
      (holder) => !copies.has(holder) && others.some((twin) => twin.copies.has(holder)),
    );
    if (commit === undefined || node === undefined) continue;
    const sentence = `At ${at(commit.time)} ${commit.leader} counted ${node} for its entry ${index}, though ${node} had that of the other leader. A follower answers any leader of its term, and cannot tell two entries apart that have one index and term: so each leader can find a majority, for writes and for reads.`;
    return [{ time: commit.time, sentence }];
  }
  return [];
}

/** Why the client of a write that was committed got no answer. */
function unheard({ trace }: Traced, entry: LogEntry, operation: Operation): string[] {
  const { type, node = "", invokeTime, completeTime } = operation;
  // The operation may have ended after the moment up to which the logs are known.
  const done = trace.find(
    ({ kind, node: by, detail }) =>
      kind === "carried-out" && by === node && detail.index === entry.index && detail.term === entry.term,
  );
  const end = trace.find(
    (event) =>
      ENDS.has(event.kind) && event.node === node && event.time > invokeTime && event.time <= completeTime,
  );
  if (type !== "fail" || Number(done?.time) <= (end?.time ?? completeTime)) return [];
  const when =
    end === undefined
      ? `${at(completeTime)}, when the operation ended`
      : `${at(end.time)}, when it went down`;
  return [`${capital(node)} answers a write when it has carried it out itself, and had not by ${when}.`];
}

/** That the node of an operation waited long for its disk meanwhile, with an entry that the others had committed. */
export function tellStall(
  log: readonly LogEntry[],
  { node = "", invokeTime, completeTime }: Operation,
): Deed[] {
  /** By the end of each fsync, the first entry that waited for it. */
  const stalls = new Map<Nanos, { readonly index: number; readonly since: Nanos }>();
  for (const { index, commit, copies } of log) {
    const [appended, durable] = copies.get(node) ?? [];
    if (commit === undefined || appended === undefined || durable?.did !== "durable") continue;
    const waited = Math.min(durable.time, completeTime) - Math.max(appended.time, commit.time, invokeTime);
    if (waited >= STALL && !stalls.has(durable.time))
      stalls.set(durable.time, { index, since: appended.time });
  }
  const [first] = stalls.values();
  if (first === undefined) return [];
  const each = [...stalls].map(([end, { index, since }]) => `entry ${index} from ${at(since)} to ${at(end)}`);
  const sentence = `${node} waited for its disk with entries that the others committed meanwhile: it was writing ${listed(each.slice(-STALLS_TOLD))}, and those behind them waited too. Meanwhile it carried out nothing from there on, and whatever needs it to be up to date had to wait: linearizable reads, the queue of a lock, and on a leader keepalives.`;
  return [{ time: first.since, sentence }];
}

/** Of an entry that a node committed in the place of another: whom it counted wrongly, or that it had cut it off before. */
export function tellUsurper(
  log: readonly LogEntry[],
  words: readonly Confirmation[],
  node: NodeId,
  index: number,
  term: number | undefined,
): string[] {
  const entry = log.find((each) => each.index === index && each.term === term && each.copies.has(node));
  if (entry === undefined) return [];
  const { commit, copies } = entry;
  const last = copies.get(node)?.findLast(({ did }) => did === "cut off" || did === "appended");
  if (last?.did === "cut off")
    return [
      `${node} had cut its entry ${index} of term ${term} off its log at ${at(last.time)}, yet that was what it found there now.`,
    ];
  const ousted = log.find(
    (each) => each !== entry && each.index === index && each.commit && stepOf(each, node, "cut off"),
  );
  if (ousted?.commit !== undefined) {
    const counted = ousted.commit.holders.includes(node)
      ? `, counting ${node} by its word from before that cut`
      : "";
    return [
      `${node} had had the entry of term ${ousted.term} until it cut that off at ${at(stepOf(ousted, node, "cut off")?.time ?? 0)}. ${ousted.commit.leader} committed it at ${at(ousted.commit.time)}${counted}. When ${node} was told that entry ${index} is committed, it took that to mean what it had there now.`,
    ];
  }
  return commit?.leader === node ? tellMiscount(log, words, entry) : [];
}

/** Whom a leader counted for an entry that they never had, unless they had its twin from another leader of that term. */
export function tellMiscount(
  log: readonly LogEntry[],
  words: readonly Confirmation[],
  { index, term, copies, commit }: LogEntry,
): string[] {
  if (commit === undefined) return [];
  const { leader, time, holders } = commit;
  const otherOf = (holder: NodeId) => log.findLast((each) => each.index === index && each.copies.has(holder));
  const lacking = holders.filter((holder) => !copies.has(holder) && (otherOf(holder)?.term ?? term) !== term);
  const heard = words.filter(
    (word) => word.to === leader && word.term === commit.term && word.index >= index && word.sent <= time,
  );
  // Of a leader that counts anybody without an answer, the answers that it did get explain nothing.
  const isHeedless = holders.some(
    (holder) => holder !== leader && !heard.some(({ from }) => from === holder),
  );
  const counted = (whom: string): string =>
    `At ${at(time)} ${leader} counted ${whom} towards a majority for its entry ${index} of term ${term}`;
  if (isHeedless && lacking.length > 0) return [`${counted(listed(lacking))}, which had not got there.`];
  return lacking.flatMap((holder) => {
    const other = otherOf(holder);
    if (other === undefined) return [];
    const isPast = Number(stepOf(other, holder, "carried out")?.time) <= time;
    return `${counted(holder)}; but the entry ${index} on ${holder} was of term ${other.term}.${isPast ? " A follower that accepts an append does not compare entries that it knows to be committed, and just answers that it has them; that shortcut is sound as long as the other rules are kept." : ""}`;
  });
}

/** Of different entries with the same index and term. */
export function tellTwins(
  log: readonly LogEntry[],
  { index, term }: Pick<LogEntry, "index" | "term">,
): string[] {
  const twins = log.filter((entry) => entry.index === index && entry.term === term);
  const each = twins.map(({ author, what }) => `${author} had "${what}"`);
  return new Set(twins.map(({ author }) => author)).size < 2 ? [] : [`As entry ${index}, ${listed(each)}.`];
}
