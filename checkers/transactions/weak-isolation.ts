/**
 * Read committed, read atomic and causal consistency, of transactions on registers whose values are written once:
 * levels below those that a lattice of dependencies can tell apart, and decided without guessing who overwrote whom.
 */
import type { Checker } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { Findings } from "../findings.ts";
import { CommitOrder, type Edge, type Level, levels } from "./commit-order.ts";
import { Discoveries } from "./discoveries.ts";
import { findRegisterAnomalies } from "./register-anomalies.ts";
import { Registers } from "./registers.ts";
import { NONE, OK } from "./table.ts";
import type { TransactionSignature } from "./transaction.ts";
import { capitalised, eventOf, show, theTransaction, whoRan } from "./wording.ts";

/** What a cycle is called that is there at this level, and not below. */
export const ANOMALY_OF_LEVEL = {
  "read-committed": "non-monotonic read",
  "read-atomic": "fractured read",
  causal: "causality violation",
};
/** Of those that show in one read: what no level allows. */
const ALWAYS = ["G1a", "G1b", "garbage-read", "future-read"];

/**
 * Makes a checker of a weak isolation `level`, which is causal consistency by default. Unless `sessions` is false, a
 * transaction must follow the earlier ones of its process. It throws RangeError for an unknown level.
 *
 * @example
 * const checker = weakIsolationChecker({ level: "read-atomic" });
 */
export function weakIsolationChecker({
  level = "causal",
  sessions = true,
}: {
  readonly level?: string;
  /** Whether a transaction follows the earlier ones of its process; true if not given. */
  readonly sessions?: boolean;
} = {}): Checker<TransactionSignature> {
  const asked = (levels as readonly string[]).indexOf(level);
  if (asked < 0) throw new RangeError(`there is no level ${level}; there are ${levels.join(", ")}`);
  return {
    name: "weak-isolation",
    check(history) {
      const findings = new Findings();
      const registers = new Registers(history);
      const { table } = registers;
      const discoveries = new Discoveries();
      findRegisterAnomalies(registers, discoveries);
      for (const { name, witness, explanation, facts } of discoveries.explained)
        if (ALWAYS.includes(name)) findings.add(name, "read-committed", witness, () => explanation, facts);
      addForgotten(registers, findings);
      const order = new CommitOrder(registers, sessions);
      const cycles: Json[] = [];
      const add = (name: string, guarantee: string, cycle: readonly Edge[]) => {
        const involved = new Set(cycle.flatMap(({ from, to, reader }) => [from, to, reader]));
        involved.delete(order.initial);
        const witness = [...involved].map((t) => eventOf(table, t));
        // The reader of an initial value has missed a write. Other cycles have no culprit.
        const missed = cycle.find(({ to, why }) => to === order.initial && why !== "session");
        findings.add(name, guarantee, witness, () => explain(cycle, registers, order.initial), {
          keys: keysOf(cycle, registers),
          against: missed && eventOf(table, missed.from),
          culprit: missed && eventOf(table, missed.reader),
        });
        if (missed === undefined) cycles.push({ name, cycle: described(cycle, registers) });
      };
      let strongest: Json = null;
      const basis = order.basis();
      if (basis !== undefined) add("cyclic reads", "read-committed", basis);
      let doubt =
        table.duplicate === undefined
          ? undefined
          : "a value was written twice: a read does not show which it saw";
      for (let i = 0; i <= asked && findings.none; i++) {
        const name = levels[i] as Level;
        if (name === "causal" && !order.isFeasible) {
          doubt ??= "there are too many sessions for causal consistency to be decided";
          break;
        }
        const cycle = order.broken(name);
        if (cycle === undefined) strongest = name;
        else add(ANOMALY_OF_LEVEL[name], name, cycle);
      }
      const committed = table.outcome.reduce((count, outcome) => count + (outcome === OK ? 1 : 0), 0);
      return findings.verdict("weak-isolation", committed, "committed transactions", {
        doubt,
        evidence: { strongest, ...(cycles.length > 0 && { cycles }) },
      });
    },
  };
}

/** A transaction sees what it wrote itself, until it writes again. */
function addForgotten({ table, read, external, previous }: Registers, findings: Findings): void {
  for (let t = 0; t < table.size; t++) {
    if (table.outcome[t] !== OK) continue;
    for (let at = table.first[t] as number; at < (table.first[t + 1] as number); at++) {
      const key = table.key[at] as number;
      if (table.writes[at] === 1 || external[at] === 1 || table.ambiguous[key] === 1) continue;
      const before = previous[at] as number;
      const known = (table.writes[before] === 1 ? table.value[before] : read[before]) as number;
      const shown = read[at] as number;
      if (known === shown || known === NONE || shown === NONE) continue;
      const [own, other] = [known, shown].map((value) => show(table.scalarOf(value)));
      findings.add(
        "internal",
        "read-committed",
        [eventOf(table, t)],
        () =>
          `${capitalised(theTransaction(table, t))} wrote ${show(table.keys[key] as Json)} = ${own} and then read ${other}.`,
        { key: table.keys[key], value: table.scalarOf(shown), expected: table.scalarOf(known) },
      );
    }
  }
}

function keysOf(cycle: readonly Edge[], { table }: Registers): Json[] {
  return [...new Set(cycle.flatMap(({ why, key }) => (why === "session" ? [] : [table.keys[key] as Json])))];
}

/** In the form of cycle-explanation.ts, which reports draw. What a level concludes is an order of two writes. */
function described(cycle: readonly Edge[], { table }: Registers): Json {
  const nameOf = (t: number): string => `T${cycle.findIndex(({ from }) => from === t) + 1}`;
  return {
    transactions: cycle.map(({ from }) => ({ name: nameOf(from), event: eventOf(table, from) })),
    steps: cycle.map((edge): Json => {
      const [from, to] = [nameOf(edge.from), nameOf(edge.to)];
      const step = (type: string, reason: string) => ({
        from,
        to,
        type,
        text: `${from} < ${to}, because ${reason}.`,
      });
      if (edge.why === "session")
        return step("process", `client ${table.process[edge.from]} ran ${from} first`);
      const key = table.keys[edge.key] as Json;
      if (edge.why === "read") return { ...step("wr", `${to} read key ${show(key)} from ${from}`), key };
      const reader = `client ${table.process[edge.reader]}`;
      return {
        ...step(
          "ww",
          `both wrote key ${show(key)}, and ${reader}, which depends on ${from}, read it from ${to}`,
        ),
        key,
      };
    }),
  };
}

function explain(cycle: readonly Edge[], { table }: Registers, initial: number): string {
  const name = (t: number) => (t === initial ? "the beginning" : `the transaction of ${whoRan(table, t)}`);
  const steps = cycle.map(({ from, to, why, key, reader }) => {
    if (from === initial && why === "session") return `${name(to)} comes after the beginning`;
    if (why === "session") return `${name(from)} comes before ${name(to)} in its session`;
    const k = show(table.keys[key] as Json);
    if (why === "read") return `${name(to)} read ${k} as ${name(from)} had written it`;
    return `${name(from)} must come before ${name(to)}, as ${name(reader)} follows the former and read ${k} as the latter had left it`;
  });
  return `No order of commits is possible: ${steps.join("; ")}.`;
}
