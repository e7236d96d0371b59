/**
 * The commits of PostgreSQL. In the extended protocol, the Sync that follows a statement outside of a transaction commits
 * it. A simple query commits by itself, so it is put between a BEGIN and a COMMIT. Only the server can say whether rows
 * were written: by the tag of its reply, or else in reply to a probe.
 */
import { frameOf, queryOf, typeOf } from "../errors/postgres-frames.ts";
import { type Commit, Frames, type Split } from "./commit.ts";

const WRITES = /^(with\b.*\b)?(insert into|update(?<!(for|key) update)|delete from|merge into) /;
/** A statement that only calls a function, which is how event stores append. The server's own functions write no rows. */
const CALLS =
  /^(select (\* from )?|call )(?!pg_|current_|txid_|(now|version|set_config|nextval|currval|lastval) ?\()[\w."]+ ?\((?!.*\bfrom\b)/;
/** These do the same within a transaction block as outside. A procedure may commit, which it cannot within a block. */
const FITS_BLOCK = /^(select|with|insert|update|delete|merge)\b/;
const COUNTS_ROWS = /^(insert|update|delete|merge) /;

const PROBE = "probe_by_faultline";
/**
 * A transaction that has written has an id, and a lock for writing on a table whose counters show written rows. A row
 * lock gives it only the id, and a write that matches no row only the lock. The counters alone prove nothing, since they
 * include the session's earlier transactions for about a second.
 */
const HAS_WRITTEN = `(select count(distinct locktype) = 2 from pg_catalog.pg_locks left join pg_catalog.pg_class c
  on c.oid = relation where pid = pg_backend_pid()
  and (locktype = 'transactionid' or mode = 'RowExclusiveLock' and relkind = 'r' and 0 < pg_stat_get_xact_tuples_inserted(c.oid)
  + pg_stat_get_xact_tuples_updated(c.oid) + pg_stat_get_xact_tuples_deleted(c.oid)))`;

function probeOf(asks: boolean): string {
  return `select '${PROBE} ' || ${asks ? HAS_WRITTEN : "false"}::text`;
}

/** Whether the code of a statement may write rows. */
export function mayWrite(code: string): boolean {
  return WRITES.test(code) || CALLS.test(code);
}

/** Whether the tags of the replies cannot tell, after this statement, if the transaction has written rows. */
export function hidesWrites(code: string): boolean {
  return (mayWrite(code) && !COUNTS_ROWS.test(code)) || /^rollback\b.* to /.test(code);
}

/** Whether the server's tags prove, after its `frame`, that the open transaction has written rows. */
export function hasRowsAfter(hadRows: boolean, frame: Buffer): boolean {
  if (typeOf(frame) === "Z") return hadRows && frame.toString("latin1", 5) !== "I";
  const tag = typeOf(frame) === "C" ? frame.toString("latin1", 5) : "";
  return /^(INSERT 0|UPDATE|DELETE|MERGE) [1-9]/.test(tag) || (hadRows && !/^(COMMIT|ROLLBACK)/.test(tag));
}

/** `awaited` counts the earlier batches that have no complete reply yet. `isIdle` says that no batch is open either. */
export function autocommitOf(
  codes: readonly string[],
  frame: Buffer,
  awaited: number,
  isIdle: boolean,
): Commit | undefined {
  if (!codes.some(mayWrite)) return undefined;
  const asks = codes.some(hidesWrites);
  if (typeOf(frame) === "E") {
    // With a limit on its rows, a statement may be suspended without a tag.
    const isLimited = frame.readUInt32BE(frame.length - 4) > 0;
    return () => new SplitBatch([frame], [], asks || isLimited, awaited);
  }
  return isIdle && codes.every((code) => FITS_BLOCK.test(code))
    ? () => new SplitQuery(frame, asks)
    : undefined;
}

/** The `frame` of a COMMIT, which is held only if a probe finds writes. All earlier batches must have their replies. */
export function probedCommitOf(frame: Buffer): Commit {
  return () => new SplitBatch([], [frame], true, 0);
}

function serverFrames(): Frames {
  return new Frames(5, (header) => 1 + header.readUInt32BE(1));
}

/**
 * Puts a probe between the caller's frames, without ending their batch. The probe's statement and portal have a name, so
 * the caller's unnamed ones stay.
 */
class SplitBatch implements Split {
  readonly statement: Buffer;
  readonly commit: Buffer;
  isVoid = false;
  isOver = false;
  readonly #frames = serverFrames();
  readonly #reply: Buffer[] = [];
  #earlierBatches: number;
  #hasRows = false;
  /** How many CloseComplete are to come, once the probe's row has. The last one shows that the hold is over. */
  #closes: number | undefined;

  constructor(before: readonly Buffer[], after: readonly Buffer[], asks: boolean, earlierBatches: number) {
    const close = frameOf("C", `S${PROBE}\0`);
    this.statement = Buffer.concat([
      ...before,
      close,
      frameOf("P", `${PROBE}\0${probeOf(asks)}\0\0\0`),
      frameOf("B", `${PROBE}\0${PROBE}\0\0\0\0\0\0\0`),
      frameOf("E", `${PROBE}\0\0\0\0\0`),
      frameOf("C", `P${PROBE}\0`),
      frameOf("H"),
    ]);
    this.commit = Buffer.concat([close, ...after]);
    this.#earlierBatches = earlierBatches;
  }

  get isWaiting(): boolean {
    return this.#closes === 1 && !this.isVoid;
  }

  join(written: Buffer): Buffer {
    const passed: Buffer[] = [];
    for (const frame of this.#frames.of(written)) {
      if (this.#earlierBatches === 0 && !this.isOver) {
        this.#take(frame);
        if (this.isOver) passed.push(Buffer.concat(this.#reply));
        continue;
      }
      // The commit follows the statement's own reply, and a deferred constraint may fail it.
      this.isVoid ||= this.#earlierBatches === 0 && typeOf(frame) === "E";
      if (typeOf(frame) === "Z") this.#earlierBatches--;
      passed.push(frame);
    }
    return Buffer.concat(this.isOver ? [...passed, this.#frames.rest] : passed);
  }

  #take(frame: Buffer): void {
    const type = typeOf(frame);
    if (this.#closes !== undefined && "3C".includes(type)) this.isOver = type === "3" && --this.#closes === 0;
    else if (type === "D" && frame.includes(`${PROBE} `)) {
      // The last three frames are the replies to the probe's Close, Parse and Bind.
      this.#reply.splice(-3);
      this.#closes = 2;
      this.isVoid = !this.#hasRows && !frame.includes(`${PROBE} true`);
    } else {
      this.#reply.push(frame);
      this.#hasRows = hasRowsAfter(this.#hasRows, frame);
      // After an error, the server skips the rest of the batch.
      if (type === "E") this.isVoid = this.isOver = true;
    }
  }
}

class SplitQuery implements Split {
  readonly statement: Buffer;
  readonly commit = queryOf("commit");
  isVoid = false;
  isOver = false;
  readonly #frames = serverFrames();
  readonly #reply: Buffer[] = [];
  readonly #awaited = ["begin", "statement", "probe", "commit"];
  #hasRows = false;

  constructor(query: Buffer, asks: boolean) {
    this.statement = Buffer.concat([queryOf("begin"), query, queryOf(probeOf(asks))]);
  }

  get isWaiting(): boolean {
    return this.#awaited[0] === "commit" && !this.isVoid;
  }

  join(written: Buffer): Buffer {
    const reply = this.#reply;
    for (const frame of this.#frames.of(written)) {
      const [type, part] = [typeOf(frame), this.#awaited[0]];
      // The probe fails if the statement has failed.
      const isHidden =
        part === "probe" ? "TDC".includes(type) || this.isVoid : type === "C" && part !== "statement";
      if (type === "E") {
        this.isVoid = true;
        // A query is complete only after its commit, which a deferred constraint may fail.
        const completion = reply.findLastIndex((each) => typeOf(each) === "C");
        if (part === "commit" && completion >= 0) reply.splice(completion, 1);
      }
      this.#hasRows =
        hasRowsAfter(this.#hasRows, frame) || (part === "probe" && frame.includes(`${PROBE} true`));
      if (type === "Z" && this.#awaited.shift() === "probe") this.isVoid ||= !this.#hasRows;
      this.isOver = this.#awaited.length === 0 || (type === "E" && frame.includes("\0VFATAL\0"));
      if (this.isOver) return Buffer.concat([...reply, frame, this.#frames.rest]);
      if (type !== "Z" && !isHidden) reply.push(frame);
    }
    return Buffer.alloc(0);
  }
}
