/**
 * PostgreSQL's conflicts between transactions. Which of them a statement can meet depends on its isolation level and on
 * the locks that its transaction holds, so both are followed from the statements.
 */
import type { Commit } from "../commits/commit.ts";
import { autocommitOf, hasRowsAfter, hidesWrites, mayWrite, probedCommitOf } from "../commits/postgres.ts";
import type { Side } from "../parser.ts";
import { Asides, frameOf, queryOf, statementsIn, typeOf } from "./postgres-frames.ts";
import { type Refusal, refusalOf, SERIALIZABLE, Standby } from "./postgres-standby.ts";
import {
  type Failure,
  type Failures,
  INJECTED,
  type SentRequest,
  type Session,
  STANDBY,
  substituted,
} from "./session.ts";

const LEVEL = /isolation(?: level| to|\s?=)\s?["']?(serializable|repeatable|read)/;
const SETS_DEFAULT =
  /^(reset|discard) all|^(connect |set (?!local )|reset |.*\bset_config ?\().*(default_transaction_isolation|session characteristics.*isolation)/;
const BEGIN = /^(begin|start transaction)\b/;
const COMMIT = /^((commit|end)( work| transaction)?( and( no)? chain)?|prepare transaction)$/;
const END = /^(commit|end|abort|prepare transaction|rollback(?!.* to ))\b/;
const READS = /^(select|with)\b.*\bfrom (?!pg_|information_schema)/;
/** Statements that lock rows which exist, and those that lock anything else. */
const CHANGES = /^(with\b.*\b)?(update|delete|merge) |\bfor (no key |key )?(update|share)\b|\bon conflict\b/;
const LOCKS = /^(with\b.*\b)?insert |^lock |\bpg_advisory(_xact)?_lock\b/;
const NEVER_WAITS = /\b(skip locked|nowait)\b/;
/** One that may lock several rows can deadlock by itself. */
const SEVERAL_ROWS = /^(update|delete|merge) (?!.*\bwhere \(?[\w".]*\b(id|key)"? ?= ?(?! ?any))/;

const UNKNOWN_PORTAL = frameOf("E", `${INJECTED}\0\0\0\0\0`);

export class PostgresSession implements Session {
  commit: Commit | undefined;
  readonly #asides = new Asides();
  readonly #standby = new Standby();
  /** The default level. A server may have a stricter one, which only allows more conflicts than are injected. */
  #level = "read";
  /** The level that the caller gave when it connected, to which a reset returns. */
  #firstLevel = "read";
  /** A default that was set in the open transaction, and holds only if that commits. */
  #nextLevel: string | undefined;
  #transaction:
    | { level: string; hasLocks: boolean; mayWrite?: boolean; hidesWrites?: boolean; isAborted?: boolean }
    | undefined;
  /** Whether the server has reported rows that the open transaction has written. */
  #hasRows = false;
  /** How many ReadyForQuery are to come. The first ends the start of the session. */
  #awaited = 1;
  /** Whether the caller's last frame was a query or a Sync. */
  #isBetweenBatches = true;

  /** Sync, and ReadyForQuery, which also says in which state an error has left the transaction. */
  isTrailer(side: Side, frame: Buffer): boolean {
    const type = typeOf(frame);
    if (side === "client") {
      if (type !== "\0" && type !== "p") this.#isBetweenBatches = type === "Q" || type === "S";
      if (type === "Q" || type === "S") this.#awaited++;
      return type === "S";
    }
    this.#hasRows = hasRowsAfter(this.#hasRows, frame);
    if (type !== "Z") return false;
    this.#awaited = Math.max(0, this.#awaited - 1);
    if (this.#awaited > 0 || !this.#isBetweenBatches) return true;
    const state = frame.toString("latin1", 5);
    const open = this.#transaction ?? { level: this.#level, hasLocks: false };
    this.#transaction = state === "I" ? undefined : { ...open, isAborted: state === "E" };
    return true;
  }

  /** Of several statements in a query, a standby refuses the first that it must, and a conflict hits the last that it can. */
  request({ source, frame, isAlone }: SentRequest): Failures {
    const failures: { [error: string]: () => Failure } = {};
    // What an earlier statement has committed would stay applied.
    let hasEnded = false;
    const statements = statementsIn(source);
    this.commit = this.#commitOf(
      statements.map(({ code }) => code),
      frame,
      isAlone,
    );
    for (const { code, start } of statements) {
      const earlier = typeOf(frame) === "Q" ? source.slice(0, start) : undefined;
      const refusal = this.#refusal(code);
      if (refusal !== undefined) return { [STANDBY]: () => this.#failure(refusal, false, earlier) };
      for (const conflict of hasEnded ? [] : this.#conflicts(code))
        failures[conflict[0]] = () => this.#failure(conflict, COMMIT.test(code), earlier);
      hasEnded ||= END.test(code);
      this.#follow(code);
    }
    return failures;
  }

  get loophole(): string | undefined {
    return this.#standby.loophole;
  }

  demote(): void {
    this.#standby.demote();
  }

  aside(frame: Buffer): Buffer | undefined {
    // A query would replace the unnamed statement, which a Bind may be about to use.
    const begins = /^([QP]|B.{4}[^\0]*\0[^\0])/s.test(frame.toString("latin1", 0, 80));
    if (!begins || !this.#isBetweenBatches || this.#transaction !== undefined) return undefined;
    const due = this.#standby.takeDue();
    return due.length === 0 ? undefined : this.#asides.of(...due);
  }

  hide(bytes: Buffer): Buffer {
    return this.#asides.hide(bytes, (frame) =>
      "AS".includes(typeOf(frame)) ? (this.#standby.report(frame) ?? frame) : undefined,
    );
  }

  rewrite(side: Side, frame: Buffer): Buffer | undefined {
    return side === "client" ? this.#standby.rewrite(frame) : undefined;
  }

  #commitOf(codes: readonly string[], frame: Buffer, isAlone: boolean): Commit | undefined {
    const [transaction, awaited] = [this.#transaction, this.#awaited];
    if (transaction === undefined)
      return autocommitOf(codes, frame, awaited, awaited === 0 && this.#isBetweenBatches);
    if (!transaction.mayWrite || transaction.isAborted || !COMMIT.test(codes[0] ?? "")) return undefined;
    if (isAlone && this.#hasRows) return "itself";
    // If an earlier batch aborted the transaction, the probe would fail, and the server would skip the COMMIT.
    return awaited === 0 && (transaction.hidesWrites || !isAlone) ? probedCommitOf(frame) : undefined;
  }

  #refusal(sql: string): Refusal | undefined {
    const { level = this.#level, isAborted = false } = this.#transaction ?? {};
    if (!this.#standby.isDemoted || isAborted) return undefined;
    const takesSnapshot = /^(select|with|insert|update|delete|merge)\b/.test(sql);
    return level === "serializable" && takesSnapshot && this.#level === level ? SERIALIZABLE : refusalOf(sql);
  }

  #conflicts(sql: string): Refusal[] {
    const { level = this.#level, hasLocks = false, isAborted = false } = this.#transaction ?? {};
    // A standby has no writers to conflict with.
    if (isAborted || this.#standby.isDemoted) return [];
    const changes = CHANGES.test(sql);
    const locks = changes || LOCKS.test(sql);
    const usesRows = changes || /\binsert into /.test(sql) || READS.test(sql);
    const cause = changes ? "concurrent update" : "read/write dependencies among transactions";
    const conflicts: Refusal[] = [];
    if (
      level === "serializable"
        ? usesRows || (hasLocks && COMMIT.test(sql))
        : level === "repeatable" && changes
    )
      conflicts.push(["40001", `could not serialize access due to ${cause}`]);
    if (locks && !NEVER_WAITS.test(sql) && (hasLocks || SEVERAL_ROWS.test(sql)))
      conflicts.push(["40P01", "deadlock detected"]);
    return conflicts;
  }

  /**
   * A commit that fails ends its transaction, and any other statement leaves it aborted. `earlier` has the statements
   * before it in a simple query, and is undefined in the extended protocol.
   */
  #failure([code, message]: Refusal, isCommit: boolean, earlier: string | undefined): Failure {
    const reply = frameOf("E", `SERROR\0VERROR\0C${code}\0M${message}\0\0`);
    if (earlier !== undefined)
      return isCommit
        ? substituted(queryOf(`${earlier}rollback`), "ROLLBACK\0", reply)
        : substituted(queryOf(`${earlier}execute ${INJECTED}`), INJECTED, reply);
    // Only an error makes the server skip the rest of a pipeline.
    const end = isCommit ? [this.#asides.of(queryOf("rollback"))] : [];
    return substituted(Buffer.concat([...end, UNKNOWN_PORTAL]), INJECTED, reply);
  }

  /** A level that is in doubt counts as the weakest, under which no conflict is injected that the server could not have. */
  #followDefault(sql: string, level: string | undefined): void {
    if (/^(commit|end|rollback|abort)\b/.test(sql)) {
      if (COMMIT.test(sql) && !this.#transaction?.isAborted) this.#level = this.#nextLevel ?? this.#level;
      this.#nextLevel = undefined;
    } else if (SETS_DEFAULT.test(sql)) {
      const next = /^(reset|discard)|default$/.test(sql) ? this.#firstLevel : (level ?? "read");
      if (sql.startsWith("connect")) this.#firstLevel = next;
      if (this.#transaction === undefined) this.#level = next;
      else [this.#level, this.#nextLevel] = ["read", next];
    }
  }

  #follow(sql: string): void {
    this.#standby.follow(sql);
    const level = /^(connect|set|begin|start) /.test(sql) ? LEVEL.exec(sql)?.[1] : undefined;
    this.#followDefault(sql, level);
    if (BEGIN.test(sql)) this.#transaction ??= { level: this.#level, hasLocks: false };
    else if (END.test(sql))
      this.#transaction = sql.endsWith("and chain")
        ? { level: this.#transaction?.level ?? this.#level, hasLocks: false }
        : undefined;
    const transaction = this.#transaction;
    if (transaction !== undefined && !/default_transaction|session characteristics/.test(sql)) {
      transaction.level = level ?? transaction.level;
      transaction.hasLocks ||= CHANGES.test(sql) || LOCKS.test(sql);
      transaction.mayWrite ||= mayWrite(sql);
      transaction.hidesWrites ||= hidesWrites(sql);
    }
  }
}
