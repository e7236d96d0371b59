/** Which state a node showed in place of the revision that it was asked for. */
import { fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json } from "../../../core/history/op.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import type { Violation } from "../../../reports/explain/violation.ts";
import { capital, whose } from "../../../reports/html/format.ts";

/** The deletion that made the revision after the one that was asked for, if what it deleted was missing in the answer. */
export function deletedAfter({ run, anomaly, witness }: Violation): Operation | undefined {
  const asked = Number(fields(witness.at(-1)?.input ?? null).revision);
  if (!(asked > 0) || !anomaly.explanation.includes("as missing")) return undefined;
  return run.history.client.find(
    ({ f, input, output, type }) =>
      f.startsWith("delete") &&
      type === "ok" &&
      fields(output).revision === asked + 1 &&
      anomaly.explanation.includes(` ${String(fields(input).key)} as missing`),
  );
}

/** Which state a node showed of a key instead of the one that it was asked for. */
export function tellShown(violation: Violation): Deed[] {
  const { anomaly, witness } = violation;
  const deletion = deletedAfter(violation);
  const last = witness.at(-1);
  if (deletion !== undefined && last !== undefined) {
    const revision = Number(fields(last.input).revision);
    return [
      {
        time: last.completeTime,
        sentence: `${capital(whose(deletion))} had deleted that key at revision ${revision + 1}. ${capital(whose(last))} had asked for the state of revision ${revision}, and was shown the one after it.`,
      },
    ];
  }
  const read = witness.findLast(({ input, type }) => type === "ok" && Number(fields(input).revision) > 0);
  if (anomaly.name !== "read from the future" || read === undefined) return [];
  const asked = Number(fields(read.input).revision);
  const { revision, shown } = newestIn(read.output ?? null);
  if (shown !== asked + 1) return [];
  const isRepeated = violation.run.history.client.every(
    ({ completeTime }) => completeTime <= read.completeTime,
  );
  const later = newestIn(violation.run.result?.contrasts?.experiments?.[0]?.answer ?? null);
  const which =
    isRepeated && later.revision > shown && later.shown >= shown
      ? `. Asked the same in another run, with the store at revision ${later.revision}, it showed that of revision ${later.shown}: so it ${later.shown === shown ? "goes one too far" : "ignores what is asked"}`
      : ": this run alone does not tell whether it went one too far or ignored what was asked";
  const newest = revision === shown ? `, which was the newest as well${which}` : "";
  return [
    {
      time: read.completeTime,
      sentence: `${capital(whose(read))} had asked for the state of revision ${asked}. ${read.node} showed that of revision ${shown}, the one after it${newest}.`,
    },
  ];
}

/** Of the answer to a range: the revision of the store, and that of the newest change that it shows. */
function newestIn(answer: Json): { readonly revision: number; readonly shown: number } {
  const { revision, entries } = fields(answer);
  const changes = (Array.isArray(entries) ? entries : []).map((entry) => Number(fields(entry).modRevision));
  return { revision: Number(revision), shown: Math.max(...changes) };
}
