/** How a write came to be committed where that is not a matter of course, and what two logs held where they differ. */
import type { Operation } from "../src/history/history.ts";
import { isFor, type LogEntry, stepOf } from "./logs.ts";
import type { Deed, Told } from "./scene.ts";
import { at, capital, listed, whose } from "./wording.ts";

/** Of a write in a term that had several leaders, and of one that was reported as failed. */
export function tellReplication({ scene, log }: Pick<Told, "scene" | "log">, operation: Operation): Deed[] {
  const entry = log.find((each) => each.commit !== undefined && isFor(each, operation));
  if (entry?.commit === undefined) return [];
  const { index, term, author, made, commit } = entry;
  const isDisputed =
    scene.reigns.filter((reign) => reign.term === term && reign.from <= commit.time).length > 1;
  if (!isDisputed && operation.type !== "fail") return [];
  const passed = author === operation.node ? "" : `, to which ${operation.node} had passed it on`;
  const became = `At ${at(made)} ${whose(operation)} became entry ${index} in the log of ${author}, leader of term ${term}${passed}.`;
  const committed =
    commit.term === term
      ? `${author} committed it at ${at(commit.time)}, taking ${listed(commit.holders)} to have it.`
      : `It was not committed in that term, but ${commit.leader} had it when it came to lead term ${commit.term}, and committed it at ${at(commit.time)}.`;
  return [
    {
      time: made,
      sentence: [became, committed, ...mistaken(log, entry), ...unheard(entry, operation)].join(" "),
    },
  ];
}

/** Who was counted for an entry, and had another of the same index and term. */
function mistaken(log: readonly LogEntry[], { index, term, copies, commit }: LogEntry): string[] {
  const others = (commit?.holders ?? []).filter(
    (node) =>
      !copies.has(node) &&
      log.some((twin) => twin.index === index && twin.term === term && twin.copies.has(node)),
  );
  return others.length === 0
    ? []
    : [
        `But ${listed(others)} had another entry ${index} of that term, from another leader, and took the two for the same.`,
      ];
}

/** Why the client of a write that was committed got no answer. */
function unheard(entry: LogEntry, { type, node = "", completeTime }: Operation): string[] {
  const done = stepOf(entry, node, "carried out") ?? stepOf(entry, node, "refused");
  return type !== "fail" || Number(done?.time) <= completeTime
    ? []
    : [
        `${capital(node)} answers a write when it has carried it out itself, and had not by ${at(completeTime)}, when the operation ended.`,
      ];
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
