/** How what had gone wrong in the logs reached clients: the links from a broken rule to the answers that prove it. */
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { at, capital, listed, whose } from "../../../reports/html/format.ts";
import { isFor, type LogEntry, type Step, stepOf } from "./logs.ts";
import { tellMiscount } from "./replication.ts";
import type { Told } from "./told.ts";
import { confirmations, answered as whoAnswered } from "./violations.ts";

type Known = Pick<Told, "log" | "witness" | "answeredAt" | "placeOf">;

const dated = (operation: Operation): string => `${whose(operation)} of ${at(operation.invokeTime)}`;

/** Of each confirmed write of the proof in whose place another entry was committed: what became of it, and who missed it. */
export function tellOrphans({
  run,
  log,
  witness,
  answeredAt,
  placeOf,
}: Known & { readonly run: Pick<Told["run"], "messages"> }): Deed[] {
  const answered = witness.filter(({ type }) => type === "ok");
  return answered.flatMap((write) => {
    const { node = "" } = write;
    const entry = log.find((each) => isFor(each, write) && stepOf(each, node, "carried out"));
    if (entry === undefined) return [];
    const { index, term } = entry;
    const committed = log.filter((each) => each !== entry && each.commit !== undefined);
    // The log of a later leader need not have grown so far again.
    const rival =
      committed.find((each) => each.index === index) ??
      committed.findLast((each) => each.index < index && each.term > term);
    if (rival === undefined) return [];
    const place =
      rival.index === index ? "in that place" : `before that place: nothing of term ${term} can follow it`;
    const deeds = [entry, rival].flatMap((each) =>
      tellMiscount(log, confirmations(run.messages), each).map(
        (sentence): Deed => ({ time: each.commit?.time ?? 0, sentence }),
      ),
    );
    if (
      entry.commit === undefined &&
      rival.index === index &&
      Number(rival.commit?.time) <= answeredAt(write)
    )
      deeds.push({
        time: answeredAt(write),
        sentence: `No leader had committed ${dated(write)}, entry ${index} of term ${term}. But appends and heartbeats tell how far the log is committed by index alone: ${node} took the word about entry ${index} of term ${rival.term} for one about its own, carried that out at ${at(answeredAt(write))}, and confirmed it.`,
      });
    if (rival.term > term && Number(entry.commit?.time) < rival.made && !entry.copies.has(rival.author))
      deeds.push({
        time: rival.made,
        sentence: `${rival.author}, which had never got ${dated(write)}, led term ${rival.term}, and at ${at(rival.made)} put an entry ${rival.index} of its own ${place}.${wrongVotes(run, log, entry, rival)}`,
      });
    const loss = lossOf(entry, node);
    if (loss?.did === "replaced by a snapshot")
      deeds.push({
        time: loss.time + 1,
        sentence: `The snapshot of ${at(loss.time)} replaced the store of ${node}: that undid ${dated(write)} there, and the revision that it had made.`,
      });
    // Only a node that builds its store anew comes to an index a second time.
    const anew = loss === undefined ? stepOf(rival, node, "carried out") : undefined;
    if (anew !== undefined && anew.time > answeredAt(write))
      deeds.push({
        time: anew.time,
        sentence: `Since its restart, ${node} no longer knew entry ${index} to be committed, as it need not, and let it be replaced. It built its store anew from the log, and at ${at(anew.time)} carried out the other entry ${rival.index}: so ${dated(write)} was gone there, too.`,
      });
    for (const later of answered) {
      const [by, time] = [placeOf(later)?.node ?? "", answeredAt(later)];
      const isUndone = by === node && Number(anew?.time) > answeredAt(write);
      if (time <= answeredAt(write) || !hasEffect(rival, by, time)) continue;
      if (hasEffect(entry, by, time) && !isUndone) continue;
      deeds.push({
        time,
        sentence: `So ${by} answered ${dated(later)} from a store without ${dated(write)}: its entry ${rival.index} was "${rival.what}", of term ${rival.term}.`,
      });
    }
    return deeds;
  });
}

/** Of answers of the proof: that their node had carried out a write in whose place another entry was committed. */
export function tellDirtyReads({ log, witness, answeredAt, placeOf }: Known): Deed[] {
  const committed = new Map(log.flatMap((entry) => (entry.commit ? [[entry.index, entry] as const] : [])));
  // What became of a write of the proof is told with that, and entries of one term with its two leaders.
  const ousted = log.filter(
    (entry) =>
      entry.commit === undefined &&
      (committed.get(entry.index)?.term ?? entry.term) !== entry.term &&
      !witness.some((operation) => isFor(entry, operation)),
  );
  return witness.flatMap((operation) => {
    const [node, time] = [placeOf(operation)?.node ?? "", answeredAt(operation)];
    const entry = ousted.find(
      (each) => hasEffect(each, node, time) && stepOf(each, node, "carried out")?.isChange,
    );
    const rival = entry && committed.get(entry.index);
    if (operation.type !== "ok" || entry === undefined || rival === undefined) return [];
    const sentence = `So ${node} answered ${dated(operation)} from a store with a write that was never committed: "${entry.what}", its entry ${entry.index} of term ${entry.term}. Appends and heartbeats tell how far the log is committed by index alone, and ${node} had taken the word about entry ${rival.index} of term ${rival.term} for one about its own.`;
    return { time, sentence };
  });
}

/** Who elected the author of `rival`, though `entry` made their logs more complete than its own. */
function wrongVotes(
  { messages }: Pick<Told["run"], "messages">,
  log: Known["log"],
  entry: LogEntry,
  { author, term, made }: LogEntry,
): string {
  const isBehind = log.every(
    (each) =>
      each.term >= term ||
      !each.copies.has(author) ||
      (each.term - entry.term || each.index - entry.index) < 0,
  );
  const voters = whoAnswered(messages, { node: author, term }, "yes", made).filter((voter) => {
    const last = entry.copies.get(voter)?.findLast(({ time }) => time <= made);
    return last?.did === "durable" || last?.did.startsWith("carried out");
  });
  return isBehind && voters.length > 0
    ? ` It had been elected by ${listed(voters)}, who had that write, and so the more complete log, and should have refused.`
    : "";
}

/** Of operations of the proof: that nodes were at different revisions after the very same entry. */
export function tellDrift({ log, witness, answeredAt, placeOf }: Known): Deed[] {
  return witness.flatMap((operation) => {
    const { entries = [], reached = 0, node = "" } = placeOf(operation) ?? {};
    const time = answeredAt(operation);
    const index = entries.at(-1) ?? reached;
    const entry = log.findLast((each) => each.index <= index && revisionAt(each, node, time) !== undefined);
    const own = entry && revisionAt(entry, node, time);
    if (entry === undefined || operation.type !== "ok" || operation.f === "watch") return [];
    const others = [...entry.copies].flatMap(([other, steps]) => {
      const first = steps.find(({ revision }) => revision !== undefined);
      if (first === undefined || first.revision === own) return [];
      const isPast = (revisionAt(entry, other, time) ?? first.revision) !== first.revision;
      const when = isPast ? " (before a restart)" : first.time > time ? ` (later, at ${at(first.time)})` : "";
      return { other, done: first.time, where: `to revision ${first.revision}${when}` };
    });
    if (others.length === 0) return [];
    const groups = [...new Set(others.map(({ where }) => where))].map((where) => {
      const alike = others.flatMap((each) => (each.where === where ? each.other : []));
      return `${listed(alike.sort())} ${where}`;
    });
    const sentence = `${capital(dated(operation))} was answered by ${node}, which entry ${entry.index} had brought to revision ${own}; the same entry brought ${groups.sort().join(", and ")}.`;
    return { time: Math.max(time, ...others.map(({ done }) => done)), sentence };
  });
}

function revisionAt({ copies }: LogEntry, node: NodeId, by: Nanos): number | undefined {
  return copies.get(node)?.findLast(({ time, revision }) => time <= by && revision !== undefined)?.revision;
}

/** What is only cut off a log stays in the store. */
function lossOf(entry: LogEntry, node: NodeId): Step | undefined {
  return stepOf(entry, node, "replaced by a snapshot") ?? stepOf(entry, node, "gone after a restart");
}

/** Whether an entry had gone into a node's store by then, and had stayed there. */
function hasEffect(entry: LogEntry, node: NodeId, by: Nanos): boolean {
  const done =
    stepOf(entry, node, "carried out") ??
    stepOf(entry, node, "refused") ??
    stepOf(entry, node, "got in a snapshot");
  return done !== undefined && done.time <= by && !(Number(lossOf(entry, node)?.time) <= by);
}
