/** Reads that return no single, current state: a mix of two, or a cached one. */
import type { ConfigSignature, Part } from "../../../checkers/coordination/config.ts";
import { literal } from "../values.ts";
import { type Narrator, notesUpTo, operationStep, operationsOf, workloadOptionsOf } from "./narrative.ts";
import { changeStep } from "./watch.ts";

export const mixedConfiguration: Narrator = ({ run }, read) => {
  const views = (read.f === "follow" ? read.output : [read.output]) as readonly (readonly Part[])[];
  const view = views.find((parts) => parts.some(({ token }) => token !== parts[0]?.token)) ?? [];
  const [newest] = view.toSorted((a, b) => b.version - a.version);
  const other = view.find(({ token }) => token !== newest?.token);
  const update = operationsOf<ConfigSignature>(run).find(
    (each) => each.f === "update" && each.input.token === newest?.token,
  );
  if (newest === undefined || other === undefined || update === undefined) return undefined;
  const count = view.filter(({ token }) => token === newest.token).length;
  const isPiecewise = workloadOptionsOf(run).atomic === false;
  const write = operationStep(
    update,
    { call: `update to version ${newest.version}` },
    `Client ${update.process} updates ${view.length} keys to version ${newest.version}${isPiecewise ? ", one put at a time" : ""}`,
  );
  return {
    clause: `a client saw a configuration that mixes ${other.version === newest.version ? "two updates" : `versions ${other.version} and ${newest.version}`}`,
    steps: [
      { ...write, time: update.invokeTime },
      operationStep(
        read,
        {
          call: read.f,
          result: `versions ${view
            .slice(0, 6)
            .map(({ version }) => version)
            .join(",")}`,
        },
        `Client ${read.process} sees that update in only ${count} of the ${view.length} keys`,
      ),
    ],
    edges: [[update, read, "seen in part"]],
    isComplete: isPiecewise,
  };
};

export const mixedBackup: Narrator = ({ run, anomaly, window: { against } }, backup) => {
  const { key, revision, seenRevision, missedRevision } = anomaly.facts ?? {};
  if (backup.f !== "backup" || against === undefined || key === undefined) return undefined;
  const isUnpinned = workloadOptionsOf(run).pinned === false;
  const changed = Number(missedRevision ?? seenRevision);
  const flaw = `${missedRevision === undefined ? "holds" : "lacks"} ${literal(key)} of revision ${changed}`;
  const begins = `Client ${backup.process} starts a backup at revision ${revision}${isUnpinned ? ", but reads each page at the newest revision" : ""}.`;
  const change = changeStep(against, key, changed);
  return {
    title: "Inconsistent backup",
    clause: `the backup of revision ${revision} ${flaw}`,
    steps: [
      { text: begins, time: backup.invokeTime, rank: 0, marks: [{ operation: backup }] },
      { ...change, time: Math.min(change.time, backup.completeTime) },
      operationStep(
        backup,
        { call: `backup of rev ${revision}` },
        `The backup ${flaw}, so it is no snapshot of revision ${revision}`,
      ),
    ],
    edges: [[against, backup, missedRevision === undefined ? "included" : "missing"]],
    isComplete: isUnpinned,
  };
};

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
