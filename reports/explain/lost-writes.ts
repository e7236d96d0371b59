/** All acknowledged writes that a run has lost, as the checker of durability lists them. A story explains only one. */
import type { LostWrite } from "../../checkers/durability/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { counted, listed } from "../html/format.ts";
import { shown } from "../html/html.ts";

type Write = LostWrite & { readonly operation: Operation };

export interface LostWrites {
  /** How many writes are lost. Of a long run, `writes` has only a part. */
  readonly count: number;
  /** In the order of their invocation. */
  readonly writes: readonly Write[];
}

/** Undefined if no write was lost, or if the verdict does not list the lost writes. */
export function lostWritesOf({
  history,
  result,
}: Pick<FinishedRun, "history" | "result">): LostWrites | undefined {
  const verdict = result?.verdicts.find(({ checker }) => checker === DURABILITY);
  const { lostWrites, anomalies = null } = fields(verdict?.evidence ?? null);
  if (!Array.isArray(lostWrites)) return undefined;
  const byEvent = new Map(history.client.map((operation) => [operation.invokeIndex, operation]));
  const writes = (lostWrites as readonly LostWrite[])
    .flatMap((write) => {
      const operation = byEvent.get(write.event);
      return operation === undefined ? [] : { ...write, operation };
    })
    .sort((a, b) => a.event - b.event);
  const count = Object.values(fields(anomalies)).reduce((sum: number, each) => sum + Number(each), 0);
  return writes.length === 0 ? undefined : { count, writes };
}

/** For example "19 writes that n3 and n4 had acknowledged are gone". */
export function describeLoss({ count, writes }: LostWrites): string {
  const nodes = [...new Set(writes.map(({ operation }) => operation.node))].sort();
  const verb = count === 1 ? "is" : "are";
  return count === writes.length && nodes.every((node): node is string => node !== undefined)
    ? `${counted(count, "write")} that ${listed(nodes)} had acknowledged ${verb} gone`
    : `${counted(count, "acknowledged write")} ${verb} gone`;
}

/** For example "r12=13". */
export function assignmentOf({ key, value }: LostWrite): string {
  return key === "" ? shown(value, 40) : `${shown(key, 40)}=${shown(value, 40)}`;
}
