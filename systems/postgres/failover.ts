/**
 * PostgreSQL leaves failover to others. This does what a proxy with a failover manager would, once in a run: when the
 * standby has lost its primary, it drops all connections to the primary for good, and then promotes the standby. So the
 * two never serve at the same time, and what is lost is lost by replication alone.
 */
import type { NodeId } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import type { Connection } from "../sql/database.ts";
import { connect } from "./connection.ts";
import type { PostgresOptions } from "./options.ts";

type Context = ClientContext<PostgresOptions>;

const POLL_MS = 100;
/** The timeout of a poll. A standby that does not respond says nothing about its primary. */
const TIMEOUT_MS = 2_000;

const IS_STREAMING = "select exists (select from pg_stat_wal_receiver where status = 'streaming')";
/** A commit that writes to the log and to no table. */
const BARRIER = "select pg_logical_emit_message(true, 'faultline', '')";

const byRun = new WeakMap<Runtime, Failover>();

export function failoverOf({ runtime }: Context): Failover {
  const failover = byRun.get(runtime) ?? new Failover();
  byRun.set(runtime, failover);
  return failover;
}

class Failover {
  /** Where clients are sent. */
  primary: NodeId = "n1";
  readonly #toFirst = new Set<Connection>();
  #watching = false;

  /** Rejects until the standby streams. The watch ends with the run's timers. */
  async watch(context: Context): Promise<void> {
    const standby = await connect(context.addressOf("n2"), TIMEOUT_MS);
    if (!(await isStreaming(standby, context).finally(standby.close)))
      throw new Error("the standby does not stream yet");
    if (!this.#watching) void this.#watch(context);
    this.#watching = true;
  }

  async connect(context: Context): Promise<Connection> {
    const node = this.primary;
    context.servedBy?.(node);
    const connection = await connect(context.addressOf(node), context.timeoutMs);
    const close = (): void => {
      this.#toFirst.delete(connection);
      connection.close();
    };
    try {
      if (node !== this.primary) throw new Error(`${node} is no longer the primary`);
      if (node === "n1") this.#toFirst.add(connection);
      // It fails on a standby. And a primary that has restarted shows commits that were still waiting for its
      // synchronous standby: once this one is through, they are there too.
      if (context.nodes.length > 1) await connection.query(BARRIER);
    } catch (error) {
      close();
      throw error;
    }
    return { query: connection.query, close };
  }

  async #watch(context: Context): Promise<void> {
    // Polls are counted instead of time, which passes for a starved standby too.
    const limit = Math.ceil(context.options.failoverMs / 2 / POLL_MS);
    let standby: Connection | undefined;
    for (let misses = 0; ; await wait(context.runtime, POLL_MS * MILLISECOND)) {
      try {
        standby ??= await connect(context.addressOf("n2"), TIMEOUT_MS);
        if (this.primary === "n1") misses = (await isStreaming(standby, context)) ? 0 : misses + 1;
        if (this.primary === "n1" && misses <= limit) continue;
        this.primary = "n2";
        for (const connection of this.#toFirst) connection.close();
        // Asked again until it is done: the standby may be killed meanwhile.
        if (!(await holds(standby, "select pg_is_in_recovery()", context))) return standby.close();
        await holds(standby, "select pg_promote(false)", context);
      } catch {
        standby?.close();
        standby = undefined;
        misses = 0;
      }
    }
  }
}

function isStreaming(standby: Connection, context: Context): Promise<boolean> {
  return holds(standby, IS_STREAMING, context);
}

async function holds(connection: Connection, sql: string, { runtime }: Context): Promise<boolean> {
  const timer = runtime.timer(TIMEOUT_MS * MILLISECOND, connection.close);
  const [row] = await connection.query(sql).finally(() => timer.cancel());
  return row?.[0] === true;
}
