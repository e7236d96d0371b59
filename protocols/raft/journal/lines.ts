/** Reads the lines of one node's journal, and passes on only the records that follow a start without a gap. */
import { z } from "zod";
import { unlessThrown } from "../../../core/attempt.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { JournalRecord, type MemberId } from "./records.ts";

/** What each line has beside its record. `process` differs between the starts of a node, and `n` counts the lines of one. */
const Envelope = z.object({ process: z.union([z.string(), z.number()]), n: z.int(), time: z.number() });

/** A stretch of a node's journal. No process goes on from one stretch into the next. */
export interface Stretch {
  readonly text: string;
  /** Whether the node's disk is wiped at its end. */
  readonly endsInWipe?: boolean;
}

export interface Line {
  readonly node: NodeId;
  readonly member: MemberId;
  readonly record: JournalRecord | { readonly kind: "wiped" };
  readonly n: number;
  /** In milliseconds since 1970, by the node's clock. */
  readonly time: number;
}

/** `report` gets a sentence for each reason why lines are passed over. */
export function* linesOf(
  node: NodeId,
  stretches: readonly Stretch[],
  report: (problem: string) => void,
): Generator<Line, undefined> {
  let last: Line | undefined;
  for (const { text, endsInWipe } of stretches) {
    let process: string | number | undefined;
    for (const [row] of text.matchAll(/.+/g)) {
      // A process may be killed in the middle of a line. Any other such line leaves a gap.
      const json: unknown = unlessThrown(() => JSON.parse(row));
      if (json === undefined) continue;
      const [envelope, parsed] = [Envelope.safeParse(json), JournalRecord.safeParse(json)];
      if (!envelope.success || !parsed.success) {
        const [issue] = (envelope.error ?? parsed.error)?.issues ?? [];
        report(`a line of ${node}'s journal is no record (${issue?.path.join(".")}: ${issue?.message})`);
        continue;
      }
      const [{ process: own, n, time }, record] = [envelope.data, parsed.data];
      if (record.kind === "start") {
        process = own;
        last = { node, member: record.member, record, n, time };
      } else if (last !== undefined && own === process && n === last.n + 1)
        last = { node, member: last.member, record, n, time };
      else {
        report(`lines are missing from ${node}'s journal before n = ${n}`);
        process = undefined;
        continue;
      }
      yield last;
    }
    if (endsInWipe && last !== undefined) yield { ...last, record: { kind: "wiped" } };
  }
  if (last === undefined) report(`${node} has written no record "start" to its journal`);
}
