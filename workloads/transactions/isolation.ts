/** Two sessions run the textbook schedule of each anomaly, statement by statement: what the isolation level lets through. */

import { z } from "zod";
import { isolationChecker } from "../../checkers/isolation/checker.ts";
import { PHENOMENA, type Phenomenon } from "../../checkers/isolation/phenomena.ts";
import { probe } from "../../checkers/isolation/schedules.ts";
import type { Row, StatementSignature } from "../../checkers/isolation/statements.ts";
import type { Handlers } from "../../core/client.ts";
import type { Json, Outcome, Process } from "../../core/history/op.ts";
import { int, positive } from "../../core/plan/bounds.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SessionProbe, WorkloadFactory } from "../../core/workload.ts";
import { oneEach } from "../awaited-watches.ts";
import { type Expected, integerOrNull, isInteger, returned } from "../client-errors.ts";
import { completed, overClient } from "../client-workload.ts";
import type { TransactionClient } from "../clients.ts";
import type { Connection, Request, SystemConnection } from "../connection.ts";
import { whole, word } from "../functions.ts";
import { briefPatienceOf, settleOption } from "../generic/consistency.ts";
import { parseOptions } from "../options.ts";
import { interleaving } from "./interleaving.ts";
import { lastScans } from "./last-scan.ts";

const Options = z.strictObject({
  phenomena: z
    .array(z.enum(PHENOMENA))
    .min(1)
    .default([...PHENOMENA])
    .describe("the anomalies to provoke, in turn"),
  allow: z
    .array(z.enum(PHENOMENA))
    .default([])
    .describe("the anomalies that the isolation level allows: counted, but no failure"),
  rounds: int(0, 1_000_000)
    .default(0)
    .describe("attempts at each anomaly; 0 for as many as the duration allows"),
  blockedMs: positive(600_000)
    .default(200)
    .describe("a statement that takes longer counts as blocked; at most a quarter of `timeout`"),
  settleMs: settleOption,
});

/** Connecting and committing are slow by themselves, and seldom blocked. */
const SLOWER = 10;

const OWN_WRITES: Omission = {
  what: "whether a transaction sees its own writes",
  why: "no schedule reads a row after writing it",
  remedy: "Also run the workload `wr` or `append`.",
  isRoutine: true,
};

export const genericIsolation: WorkloadFactory<SystemConnection<TransactionClient>> = {
  name: "isolation",
  summary:
    "two transactions run the schedule of each anomaly: dirty read, phantom, lost update, write skew, …",
  client: "transaction",
  probe: (connection) =>
    connection.probe(async (client) => {
      await client.begin();
      await client.read(0);
      await client.rollback();
    }),
  create(run) {
    const { options, concurrency, timeout } = run;
    const { phenomena, allow, rounds, blockedMs, settleMs } = parseOptions("isolation", Options, options);
    if (concurrency < 2) throw new UsageError("workload isolation needs two clients; use --concurrency 2");
    const blocked = Math.min(blockedMs * MILLISECOND, timeout / 4);
    const open = new Set<Process>();
    return overClient<StatementSignature, TransactionClient>({
      name: "isolation",
      functions: () => {
        // The key of a statement names its schedule.
        const bare = { keys: word };
        const pair = { ...bare, argument: z.tuple([whole, whole]), example: [0, 1] } as const;
        const read = { ...bare, isRead: true, argument: whole, example: 0 };
        return {
          begin: bare,
          read,
          write: pair,
          scan: { ...pair, isRead: true },
          commit: bare,
          rollback: bare,
        };
      },
      generator: interleaving({
        stages: (number) =>
          rounds > 0 && number > rounds * phenomena.length
            ? undefined
            : probe(phenomena[(number - 1) % phenomena.length] as Phenomenon, number),
        patience: (f) =>
          Math.round(
            ["read", "write", "scan"].includes(f) ? blocked : Math.min(SLOWER * blocked, timeout / 2),
          ),
      }),
      // The load may end within a schedule.
      release: oneEach((process) => (open.has(process) ? { f: "rollback", value: null } : undefined)),
      ...lastScans(isolationChecker({ phenomena, allow }), run.nodes.length, briefPatienceOf(run, settleMs)),
      sessionProbes: [writeProbe("write", "rollback"), writeProbe("commit", "commit")],
      omissions: () => ({ notTried: [OWN_WRITES] }),
      setup: (client) => client.setup?.(),
      handlers: (connection, process) => handlers(connection, process, open),
    });
  },
};

/** The last scans only read. No schedule uses row 0. */
function writeProbe(f: "write" | "commit", end: "commit" | "rollback"): SessionProbe {
  return {
    f,
    isRead: false,
    async play(send, serial) {
      if ((await send({ f: "begin", value: null })).type !== "ok") return undefined;
      const written = await send({ f: "write", value: [0, serial()] });
      const ended = written.type === "ok" ? await send({ f: end, value: null }) : undefined;
      return f === "write" ? written : ended;
    },
  };
}

const rows: Expected<readonly Row[]> = {
  description: "an array of [key, value], both integers",
  matches: (value): value is readonly Row[] =>
    Array.isArray(value) &&
    value.every((row) => Array.isArray(row) && row.length === 2 && row.every(isInteger)),
};

/** `open` has the processes that are in a transaction. */
function handlers(
  connection: Connection<TransactionClient>,
  process: Process,
  open: Set<Process>,
): Handlers<StatementSignature> {
  open.delete(process);
  /** Reads are sent as writes are, so that `fail` means an abort, and a lost connection is `info`. */
  async function send<Out extends Json>(
    request: Request<TransactionClient, Out>,
    ends = false,
  ): Promise<Outcome<Out>> {
    // On a new connection it would be committed by itself.
    if (!open.has(process)) return { type: "fail", error: "no transaction is open" };
    const outcome = await connection.write(request);
    if (outcome.type !== "ok" || ends) open.delete(process);
    return outcome;
  }
  return {
    begin() {
      if (open.has(process)) connection.close();
      open.add(process);
      return send((client) => completed(client.begin()));
    },
    read: (key) => send(async (client) => returned("read", await client.read(key), integerOrNull)),
    write: ([key, value]) => send((client) => completed(client.write(key, value))),
    scan: ([from, to]) =>
      send(async (client) => returned("scan", await client.scan(from, to), rows).map((row): Row => [...row])),
    commit: () => send((client) => completed(client.commit()), true),
    rollback: () => send((client) => completed(client.rollback()), true),
  };
}
