/** A read that its client has answered from a cache. */
import { literal } from "../values.ts";
import { type Narrator, notesUpTo, operationStep } from "./narrative.ts";

export const cachedRead: Narrator = ({ run, anomaly, window: { against } }, read) => {
  const note = notesUpTo(run, read).at(-1);
  const { value, newerValue } = anomaly.facts ?? {};
  if (note?.did !== "fall back" || note.time <= read.invokeTime) return undefined;
  if (against === undefined || value === undefined || newerValue === undefined) return undefined;
  const [old, current] = [literal(value), literal(newerValue)];
  return {
    clause: `a client fell back to its cache, and returned ${old} after the value had become ${current}`,
    steps: [
      operationStep(
        against,
        { call: `${against.f} ${current}` },
        `Client ${against.process} ${against.f === "read" ? "reads" : "writes"} ${current}`,
      ),
      operationStep(
        read,
        { call: "read", result: `${old}, cached` },
        `Client ${read.process}'s read fails on ${read.node}. Its client hides the error, and returns ${old} from its cache`,
      ),
    ],
    edges: [[against, read, `misses ${current}`]],
    period: [read.invokeTime, note.time],
  };
};
