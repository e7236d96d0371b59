/** A counter that is wrong after a client retried blindly, or paused under a lock. */
import type { ClientNote } from "../../../core/cluster/client-notes.ts";
import type { Operation } from "../../../core/history/history.ts";
import { lasting } from "../../html/format.ts";
import type { Recording } from "../incident.ts";
import { eventStep, type Narrator, notesOf, operationStep } from "./narrative.ts";

/** How many of the last notes before the wrong read are considered. */
const RECENT = 20;
const NO_SUM = ", which is no sum of the adds";

/** The adds in which a client noted something before the read completed. */
function notedAdds(run: Recording, read: Operation): { note: ClientNote; add: Operation }[] {
  return notesOf(run)
    .filter(({ time }) => time < read.completeTime)
    .slice(-RECENT)
    .flatMap((note) => {
      const add = run.history.client.findLast(
        ({ process, invokeTime }) => process === note.process && invokeTime < note.time,
      );
      return add?.f === "add" ? { note, add } : [];
    });
}

/** The values that a read may return if each add is applied at most once. */
function sumsFor(run: Recording, read: Operation): ReadonlySet<number> {
  let [certain, sums] = [0, new Set([0])];
  for (const { f, type, input, invokeIndex, completeIndex } of run.history.client) {
    if (f !== "add" || type === "fail" || invokeIndex > read.completeIndex) continue;
    if (type === "ok" && completeIndex < read.invokeIndex) certain += Number(input);
    else sums = new Set([...sums].flatMap((sum) => [sum, sum + Number(input)]));
  }
  return new Set([...sums].map((sum) => certain + sum));
}

/** No client can know which attempts were applied, so this shows the last retry that accounts for the excess. */
export const blindRetry: Narrator = ({ run, anomaly }, read) => {
  const [value, most] = [Number(read.output), anomaly.facts?.most];
  const excess = value - Number(most);
  const retried = notedAdds(run, read).filter(({ note }) => note.did === "retry");
  // Beside adds that are still running, a duplicate may stay within the bounds.
  const sums = most === undefined && retried.length > 0 ? sumsFor(run, read) : undefined;
  const found = sums
    ? retried.findLast(({ add }) => sums.has(value - Number(add.input)))
    : (retried.findLast(({ add }) => add.input === excess) ??
      retried.findLast(({ add }) => Number(add.input) > excess) ??
      retried.at(-1));
  if (found === undefined) return undefined;
  const { note, add } = found;
  const time = Math.min(add.completeTime, read.completeTime - 1);
  return {
    title: "Duplicate write",
    clause: `after a blind retry, the counter is ${value}${sums ? NO_SUM : ` instead of at most ${most}`}`,
    steps: [
      {
        ...eventStep(
          add,
          { time: add.invokeTime, until: note.time, label: `add ${add.input} → unknown` },
          `Client ${add.process} adds ${add.input}, but does not learn whether that was applied`,
        ),
        time: note.time,
      },
      operationStep(
        add,
        { call: `retry add ${add.input}`, time },
        `Client ${add.process} retries without an idempotency key`,
      ),
      operationStep(
        read,
        { call: "read", result: `${read.output}` },
        `Client ${read.process} reads ${value}${sums ? NO_SUM : `: ${excess} more than all adds together`}`,
      ),
    ],
    edges: [[add, read, sums ? "applied twice" : `${excess} too high`]],
    period: [add.invokeTime, note.time],
    isComplete: true,
  };
};

/** Another client added during a pause that outlasted the lock, and the paused one then wrote. */
export const pausedHolder: Narrator = ({ run, anomaly }, read) => {
  for (const { note, add } of notedAdds(run, read).toReversed()) {
    if (note.did !== "pause" || note.length <= note.ttl || add.type !== "ok") continue;
    const until = Math.min(note.time + note.length, add.completeTime);
    const other = run.history.client.findLast(
      ({ f, type, process, completeTime }) =>
        f === "add" &&
        type === "ok" &&
        process !== add.process &&
        completeTime > note.time &&
        completeTime < add.completeTime,
    );
    if (other === undefined || until > read.completeTime) continue;
    const written = note.read + Number(add.input);
    return {
      title: "Lost update",
      clause: "a lock holder paused beyond the lock's TTL, and overwrote another holder's update",
      steps: [
        eventStep(
          add,
          { time: note.time, until, label: "paused" },
          `Client ${add.process} takes the lock for ${lasting(note.ttl)}, reads ${note.read}, and pauses for ${lasting(note.length)}`,
        ),
        operationStep(
          other,
          { call: `add ${other.input}`, time: other.completeTime },
          `Meanwhile client ${other.process} adds ${other.input}`,
        ),
        operationStep(
          add,
          { call: `write ${written}`, time: add.completeTime },
          `Client ${add.process} writes ${written}, although its lock has expired`,
        ),
        operationStep(
          read,
          { call: "read", result: `${read.output}` },
          `Client ${read.process} reads ${read.output} instead of at least ${anomaly.facts?.least}`,
        ),
      ],
      edges: [[other, add, "overwritten"]],
      faults: [],
      isComplete: true,
    };
  }
  return undefined;
};
