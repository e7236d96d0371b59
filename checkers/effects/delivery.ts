/** Writes that must each lead to an effect on the outside world: jobs, and the rows of an outbox. */
import type { Checker } from "../../core/checker.ts";
import type { Nanos } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import { type Attempt, attemptsOf, decisive } from "../properties/retries.ts";
import { FINAL, lastRead, seconds, tooEarly } from "../properties/settling.ts";

export const GUARANTEES = ["exactly-once", "at-least-once", "at-most-once"] as const;
export type Guarantee = (typeof GUARANTEES)[number];

/** The result of the final read. */
export type Delivered = {
  /** For each effect, the id of the write that it names. */
  readonly effects: readonly string[];
  /** An id that several items of one batch have, which may be copies or parts of a message. */
  readonly unclear?: string;
  /** The ids in `effects` that a call only mentions, beside the id that the call is about. Such an id may be no effect. */
  readonly mentioned?: readonly string[];
  /** Of an outbox: the ids of the committed rows, read after the effects. */
  readonly rows?: readonly string[];
};

export interface Problem<A extends Attempt> {
  readonly name: string;
  readonly id: string;
  readonly attempts: readonly A[];
  /** How many effects name the id. */
  readonly count: number;
  /** Waiting cannot undo it. */
  readonly isPermanent: boolean;
  readonly explanation: string;
}

/**
 * The problems that exist whether or not a mention is an effect. `operations` are the writes, each with its id as input.
 * Operations with equal ids are attempts of one write.
 */
export function problemsOf<A extends Attempt>(
  operations: readonly A[],
  delivered: Delivered,
  guarantee: Guarantee,
): Problem<A>[] {
  const [counted, ignored] = readingsOf(operations, delivered, guarantee);
  const names = new Map(ignored.map(({ id, name }) => [id, name]));
  return counted.filter(({ id, name }) => names.get(id) === name);
}

/** An id whose problem depends on whether its mentions in other calls are effects. */
export function unproven(
  operations: readonly Attempt[],
  delivered: Delivered,
  guarantee: Guarantee,
): string | undefined {
  if (delivered.mentioned === undefined) return undefined;
  const certain = new Set(problemsOf(operations, delivered, guarantee).map(({ id }) => id));
  return readingsOf(operations, delivered, guarantee)
    .flat()
    .find(({ id }) => !certain.has(id))?.id;
}

function readingsOf<A extends Attempt>(
  operations: readonly A[],
  delivered: Delivered,
  guarantee: Guarantee,
): [counted: Problem<A>[], ignored: Problem<A>[]] {
  const counted = problemsIn(operations, { ...delivered, mentioned: [] }, guarantee);
  return [counted, delivered.mentioned ? problemsIn(operations, delivered, guarantee) : counted];
}

/** What is `mentioned` does not count. */
function problemsIn<A extends Attempt>(
  operations: readonly A[],
  { effects, mentioned = [], rows }: Delivered,
  guarantee: Guarantee,
): Problem<A>[] {
  const functions = [...new Set(operations.map(({ f }) => f))];
  const byId = new Map(
    attemptsOf(operations, functions).map((attempts) => [String(attempts[0]?.input), attempts]),
  );
  const counts = new Map<string, number>();
  for (const id of effects) counts.set(id, (counts.get(id) ?? 0) + 1);
  for (const id of mentioned) counts.set(id, Math.max(0, (counts.get(id) ?? 0) - 1));
  const committed = rows && new Set(rows);
  return [...new Set([...byId.keys(), ...counts.keys()])].flatMap((id) => {
    const [attempts, count] = [byId.get(id) ?? [], counts.get(id) ?? 0];
    const outcome = attempts.length === 0 ? "none" : decisive(attempts).type;
    const hasRow = committed?.has(id);
    const problem = (name: string, isPermanent: boolean, what: string) => [
      { name, id, attempts, count, isPermanent, explanation: `${id} ${what}` },
    ];
    if (count > 0 && outcome === "none")
      return problem("unexpected effect", true, "has an effect, but no client requested it");
    if (count > 0 && outcome === "fail")
      return problem("effect of a failed write", true, "has an effect, although its write failed");
    if (count > 1 && guarantee !== "at-least-once")
      return problem("duplicate effect", true, `has ${count} effects`);
    if (count > 0 && hasRow === false)
      return problem("effect without commit", false, "has an effect, but no committed row");
    if (outcome === "ok" && hasRow === false)
      return problem("lost row", false, "was acknowledged, but has no committed row");
    if (count === 0 && guarantee !== "at-most-once" && (outcome === "ok" || hasRow === true))
      return problem(
        "lost effect",
        false,
        `was ${outcome === "ok" ? "acknowledged" : "committed"}, but has no effect`,
      );
    return [];
  });
}

/** What is missing counts only once the system has made no progress for `within`. */
export function deliveryChecker(name: string, guarantee: Guarantee, within: Nanos): Checker {
  return {
    name,
    check(history) {
      const findings = new Findings();
      const writes = history.client.filter(({ f }) => f !== FINAL);
      const last = lastRead(history, (state) => problemsOf(writes, state as Delivered, guarantee).length > 0);
      if (typeof last === "string") return { ...findings.verdict(name, 0, "writes"), reason: last };
      const { read, since, quiet } = last;
      const delivered = read.output as Delivered;
      const problems = problemsOf(writes, delivered, guarantee);
      const checked = new Set(writes.map(({ input }) => input)).size;
      const affected = new Map<string, number>();
      for (const { name } of problems) affected.set(name, (affected.get(name) ?? 0) + 1);
      for (const { name: anomaly, id, attempts, count, isPermanent, explanation } of problems) {
        if (!isPermanent && quiet < within) continue;
        findings.add(
          anomaly,
          anomaly === "duplicate effect" || anomaly === "lost effect"
            ? `${guarantee} delivery`
            : "effects match writes",
          [...attempts, ...(isPermanent ? [] : [since]), read].flatMap(({ invokeIndex, completeIndex }) => [
            invokeIndex,
            completeIndex,
          ]),
          () => `${explanation}${isPermanent ? "" : `, with no progress for ${seconds(quiet)}`}.`,
          {
            id,
            count,
            affected: affected.get(anomaly),
            outOf: Math.max(checked, affected.get(anomaly) ?? 0),
            against: attempts[0]?.invokeIndex,
            ...(!isPermanent && { quietNs: quiet }),
          },
        );
      }
      const doubt = problems.length > 0 ? tooEarly(last, within) : doubtOf(writes, delivered, guarantee);
      return findings.verdict(name, checked, "writes", {
        doubt,
        evidence: { effects: delivered.effects.length },
      });
    },
  };
}

function doubtOf(writes: readonly Attempt[], delivered: Delivered, guarantee: Guarantee): string | undefined {
  const { effects, unclear } = delivered;
  if (effects.length === 0)
    return "no effect names a write, so nothing was tested; send the id in the path or the body of the call";
  const mentioned = unproven(writes, delivered, guarantee);
  if (mentioned !== undefined)
    return `a call about another id mentions ${mentioned}, which may or may not be an effect; send the ids of a call in one field, and leave other ids out`;
  if (unclear === undefined || guarantee === "at-least-once") return undefined;
  return `several items of one batch have ${unclear}; set workloadOptions.batchItems to messages if each item is a message, or to parts`;
}
