/**
 * The commits of PostgreSQL's statements outside of a transaction. In the extended protocol, the Sync that follows a
 * statement commits it. A simple query commits by itself, so it is put between a BEGIN and a COMMIT.
 */
import { queryOf, typeOf } from "../errors/postgres-frames.ts";
import { type Commit, Frames, type Split } from "./commit.ts";

const WRITES = /^(with\b.*\b)?(insert into|update(?<!(for|key) update)|delete from|merge into) /;
/** A statement that only calls a function, which is how event stores append. The server's own functions write no rows. */
const CALLS =
  /^(select (\* from )?|call )(?!pg_|current_|txid_|(now|version|set_config|nextval|currval|lastval) ?\()[\w."]+ ?\((?!.*\bfrom\b)/;
/** These do the same within a transaction block as outside. A procedure may commit, which it cannot within a block. */
const FITS_BLOCK = /^(select|with|insert|update|delete|merge)\b/;
const NO_ROWS = /^(INSERT 0|UPDATE|DELETE|MERGE) 0\0/;

/** Whether the code of a statement may write rows. */
export function mayWrite(code: string): boolean {
  return WRITES.test(code) || CALLS.test(code);
}

/** `isIdle` says that the server has answered all that came before the request's last `frame`. */
export function autocommitOf(codes: readonly string[], frame: Buffer, isIdle: boolean): Commit | undefined {
  if (!codes.some(mayWrite)) return undefined;
  if (typeOf(frame) === "E") return "later";
  return isIdle && codes.every((code) => FITS_BLOCK.test(code)) ? () => new SplitQuery(frame) : undefined;
}

class SplitQuery implements Split {
  readonly statement: Buffer;
  readonly commit = queryOf("commit");
  isVoid = false;
  isOver = false;
  readonly #frames = new Frames(5, (header) => 1 + header.readUInt32BE(1));
  readonly #reply: Buffer[] = [];
  readonly #awaited = ["begin", "statement", "commit"];

  constructor(query: Buffer) {
    this.statement = Buffer.concat([queryOf("begin"), query]);
  }

  get isWaiting(): boolean {
    return this.#awaited[0] === "commit" && !this.isVoid;
  }

  join(written: Buffer): Buffer {
    const reply = this.#reply;
    for (const frame of this.#frames.of(written)) {
      const [type, part] = [typeOf(frame), this.#awaited[0]];
      if (type === "E") {
        this.isVoid = true;
        // A query is complete only after its commit, which a deferred constraint may fail.
        const completion = reply.findLastIndex((each) => typeOf(each) === "C");
        if (part === "commit" && completion >= 0) reply.splice(completion, 1);
      }
      if (type === "Z" && this.#awaited.shift() === "statement")
        this.isVoid ||= reply.every(
          (each) => typeOf(each) !== "C" || NO_ROWS.test(each.toString("latin1", 5)),
        );
      this.isOver = this.#awaited.length === 0 || (type === "E" && frame.includes("\0VFATAL\0"));
      if (this.isOver) return Buffer.concat([...reply, frame, this.#frames.rest]);
      if (type !== "Z" && (type !== "C" || part === "statement")) reply.push(frame);
    }
    return Buffer.alloc(0);
  }
}
