/** How a write found a majority in a term that had several leaders. */
import type { Operation } from "../src/history/history.ts";
import { confirmations } from "./breaches.ts";
import type { Deed, Told } from "./scene.ts";
import { capital, listed, whose } from "./wording.ts";

export function tellReplication(
  { run: { messages }, scene, journeys }: Pick<Told, "run" | "scene" | "journeys">,
  operation: Operation,
): Deed[] {
  const { node, type, invokeTime, completeTime } = operation;
  const [entry] = journeys.entriesOf(operation);
  const leaders = scene.reigns
    .filter(({ term, from }) => term === entry?.term && from <= completeTime)
    .map((reign) => reign.node);
  if (entry === undefined || type !== "ok" || leaders.length < 2) return [];
  const meanwhile = messages.filter(
    ({ sent, arrived }) => sent >= invokeTime && arrived !== null && arrived <= completeTime,
  );
  const leader = meanwhile.find(({ from, what }) => from === node && what.startsWith("propose"))?.to ?? node;
  if (leader === undefined || !leaders.includes(leader)) return [];
  const words = confirmations(meanwhile).filter(
    ({ to, term, index }) => to === leader && term === entry.term && index >= entry.index,
  );
  const followers = [...new Set(words.map(({ from }) => from))].sort();
  const passed = leader === node ? "" : `, to which ${node} had passed it on`;
  const majority =
    followers.length === 0
      ? "No other node had confirmed it when it was answered."
      : `${listed(followers)} confirmed that to ${leader}: a follower answers any leader of its term, and takes entries of the same index and term for the same, so that each leader can find a majority.`;
  return [
    {
      time: Math.min(...entry.by.values()),
      sentence: `${capital(whose(operation))} became entry ${entry.index} in the log of ${leader}${passed}. ${majority}`,
    },
  ];
}
