/** Database × level × anomaly, as the trials of a suite's cells with the workload `isolation` measured it. */

import { z } from "zod";
import type { Tally } from "../../../checkers/isolation/checker.ts";
import { PHENOMENA, type Phenomenon } from "../../../checkers/isolation/phenomena.ts";
import { byName } from "../../../core/result/schemas.ts";
import type { Section, Span } from "../output/summary.ts";
import { PROBES } from "./phenomena.ts";
import type { Cell } from "./suite.ts";
import type { Trial } from "./trial.ts";

/** "violation" means that the anomaly occurred although the level rules it out. */
const Measured = z.enum(["occurs", "violation", "prevented", "not exercised"]);
type Measured = z.infer<typeof Measured>;

const IsolationRowFields = z.object({
  cell: z.string(),
  /** The name of the cell's matrix. */
  database: z.string(),
  /** What is special about the cell. */
  level: z.string(),
  /** With how many probes ended in each way. */
  anomalies: byName(PHENOMENA, z.object({ result: Measured, ...PROBES }).readonly()),
});
export interface IsolationRow extends Readonly<z.infer<typeof IsolationRowFields>> {}
export const IsolationRow: z.ZodType<IsolationRow> = IsolationRowFields;

export function isolationTable(cells: readonly Cell[], trials: readonly Trial[]): readonly IsolationRow[] {
  return cells
    .filter(({ plan }) => plan.workload === "isolation")
    .map(({ id, matrix }) => {
      const own = trials.filter(({ cell }) => cell === id);
      const tallies = (name: Phenomenon): Tally[] => own.flatMap(({ phenomena }) => phenomena?.[name] ?? []);
      const anomalies = Object.fromEntries(PHENOMENA.map((name) => [name, measured(tallies(name))]));
      const level = id.slice(matrix.length + 2).replace(/\S+\.isolation=/, "") || "default";
      return { cell: id, database: matrix, level, anomalies: anomalies as IsolationRow["anomalies"] };
    });
}

function measured(tallies: readonly Tally[]): IsolationRow["anomalies"][Phenomenon] {
  const sum = (outcome: Exclude<keyof Tally, "allowed">): number =>
    tallies.reduce((total, tally) => total + tally[outcome], 0);
  const counts = {
    occurred: sum("occurred"),
    aborted: sum("aborted"),
    blocked: sum("blocked"),
    isolated: sum("isolated"),
  };
  const result = (): Measured => {
    if (tallies.some(({ occurred, allowed }) => occurred > 0 && !allowed)) return "violation";
    if (counts.occurred > 0) return "occurs";
    return counts.aborted + counts.blocked + counts.isolated > 0 ? "prevented" : "not exercised";
  };
  return { result: result(), ...counts };
}

const MARKS: { readonly [result in Measured]: Span & { readonly meaning: string } } = {
  occurs: { text: "yes", look: "unknown", meaning: "it occurred, as the level allows" },
  prevented: { text: "no", meaning: "it was provoked, and prevented" },
  violation: { text: "YES!", look: "invalid", meaning: "it occurred, although the level rules it out" },
  "not exercised": { text: "?", meaning: "not exercised" },
};
const WAYS =
  "The database aborted one of the two transactions, blocked one until the other ended, or ran both and kept them isolated.";

export function isolationSection(rows: readonly IsolationRow[]): Section {
  const shown = rows.flatMap(({ anomalies }) => PHENOMENA.map((name): string => anomalies[name].result));
  const legend = Object.entries(MARKS).flatMap(([result, { text, meaning }]) =>
    shown.includes(result) ? `${text}: ${meaning}` : [],
  );
  const cell = ({ result, ...counts }: IsolationRow["anomalies"][Phenomenon]): Span => {
    const ways = Object.entries(counts).flatMap(([way, count]) => (count > 0 ? way : []));
    return { ...MARKS[result], detail: result === "prevented" ? ways.join(", ") : undefined };
  };
  return {
    title: "Anomalies by isolation level",
    from: "terminal",
    columns: ["Database", "Level", ...PHENOMENA],
    rows: rows.map(({ database, level, anomalies }) => [
      database,
      level,
      ...PHENOMENA.map((name) => cell(anomalies[name])),
    ]),
    isGrouped: true,
    notes: rows.length === 0 ? [] : [{ text: `${legend.join("; ")}.`, detail: WAYS }],
  };
}
