/**
 * The commits of MariaDB. To hold a statement in autocommit mode, it runs with autocommit switched off, and a
 * COMMIT follows. Only the server's own status says whether a session is in that mode, since a wrong guess would commit
 * the caller's transaction.
 */
import { queryOf } from "../errors/mysql-packets.ts";
import { type Commit, Frames, type Split } from "./commit.ts";

const [OK, EOF, ERROR] = [0, 0xfe, 0xff];
const [IN_TRANSACTION, AUTOCOMMIT] = [1, 2];
const PREPARE = 22;
const WRITES = /^(insert|update|delete|replace)\b/;
const ENDS = /^(commit|rollback(?!.* to )|begin|start transaction)\b/;
const ROW_COUNT = /\brow_count\b/i;

export class MysqlCommits {
  /** The server's last packet, unless that belongs to a prepared statement's description, which may have no status. */
  #last: Buffer | undefined;
  #isPreparing = false;
  #split: SplitCommand | undefined;
  #readsRowCount = false;
  /** Whether the next packet begins the reply to a write. */
  #awaitsWrite = false;
  /** Whether the server has reported rows that the open transaction has written. */
  #hasRows = false;

  replied(packet: Buffer): void {
    if (this.#awaitsWrite) this.#hasRows ||= packet[4] !== ERROR && endOf(packet)?.affected !== 0;
    this.#awaitsWrite = false;
    if (!this.#isPreparing) this.#last = packet;
  }

  /** To be called with every request, and the code of its statements. */
  request([code = "", second]: readonly string[], packet: Buffer, isAlone: boolean): Commit | undefined {
    const { status } = (isAlone && this.#last && endOf(this.#last)) || {};
    this.#isPreparing = packet[4] === PREPARE;
    if (!isAlone || !this.#isPreparing) this.#last = undefined;
    if (!this.#isPreparing) this.#split = undefined;
    if (status !== undefined && (status & IN_TRANSACTION) === 0) this.#hasRows = false;
    const commitsRows = isAlone && this.#hasRows && /^commit\b/.test(code);
    this.#awaitsWrite = isAlone && !this.#isPreparing && WRITES.test(code);
    if (!this.#isPreparing && ENDS.test(code)) this.#hasRows = false;
    if (commitsRows && !this.#isPreparing) return "itself";
    const autocommits = ((status ?? 0) & (IN_TRANSACTION | AUTOCOMMIT)) === AUTOCOMMIT;
    if (!autocommits || second !== undefined || !WRITES.test(code) || ROW_COUNT.test(code)) return undefined;
    return () => {
      this.#split = new SplitCommand(packet);
      return this.#split;
    };
  }

  /**
   * The added COMMIT has reset ROW_COUNT(). If the caller's next `packet` may read that, returns a query that sets it
   * again: a result set leaves -1, and a compound statement counts the rows of all its parts.
   */
  repair(packet: Buffer): Buffer | undefined {
    this.#readsRowCount ||= ROW_COUNT.test(packet.toString("latin1", 5));
    const count = this.#split?.rowCount ?? 0;
    if (!this.#readsRowCount || count === 0) return undefined;
    this.#split = undefined;
    if (count < 0) return queryOf("select 1");
    return queryOf(`begin not atomic declare n int; for i in 1..${count} do select 1 into n; end for; end`);
  }
}

/** The fields of an OK or EOF packet, and the position of its status. */
function endOf(packet: Buffer): { affected: number; at: number; status: number } | undefined {
  if (packet[4] !== OK && packet[4] !== EOF) return undefined;
  const sizeAt = (at: number): number => ({ 252: 3, 253: 4, 254: 9 })[packet[at] ?? 0] ?? 1;
  const size = sizeAt(5);
  // The status of a plain EOF follows two bytes.
  const at = packet.length === 9 ? 7 : 5 + size + sizeAt(5 + size);
  if (packet.length < at + 2) return undefined;
  const affected = size === 1 ? packet.readUInt8(5) : packet.readUIntLE(6, Math.min(6, size - 1));
  return { affected, at, status: packet.readUInt16LE(at) };
}

class SplitCommand implements Split {
  readonly statement: Buffer;
  readonly commit = Buffer.concat(["commit and no chain no release", "set autocommit = 1"].map(queryOf));
  isVoid = false;
  isOver = false;
  /** What ROW_COUNT() would be after the statement alone. */
  rowCount = 0;
  readonly #frames = new Frames(4, (header) => 4 + header.readUIntLE(0, 3));
  /** The packets of the replies to the four commands. */
  readonly #replies: Buffer[][] = [];

  constructor(command: Buffer) {
    this.statement = Buffer.concat([queryOf("set autocommit = 0"), command]);
  }

  get isWaiting(): boolean {
    return this.#replies.length === 2 && !this.isVoid;
  }

  join(written: Buffer): Buffer {
    const replies = this.#replies;
    for (const packet of this.#frames.of(written)) {
      const previous = replies.at(-1)?.at(-1);
      // Each reply numbers its packets from 1. Within a long result, 0 follows 255.
      const goesOn = previous && (packet[3] !== 1 || (previous[3] === 0 && previous.readUInt8(4) < EOF));
      if (goesOn) replies.at(-1)?.push(packet);
      else replies.push([packet]);
      if (replies.length === 2) {
        // A table without transactions, such as MyISAM's, opens none.
        const { status = IN_TRANSACTION, affected } = (!goesOn && endOf(packet)) || {};
        this.isVoid ||= packet[4] === ERROR || affected === 0 || (status & IN_TRANSACTION) === 0;
      }
      this.isOver = replies.length === 4;
      if (this.isOver) return Buffer.concat([...this.#joined(), this.#frames.rest]);
    }
    return Buffer.alloc(0);
  }

  #joined(): Buffer[] {
    const [, own = [], commit = []] = this.#replies;
    const reply = commit[0]?.[4] === ERROR ? commit : own;
    this.rowCount = -1;
    for (const packet of reply) {
      // A row may begin as an OK does.
      const end = reply.length === 1 || packet[4] === EOF ? endOf(packet) : undefined;
      if (end === undefined) continue;
      packet.writeUInt16LE((end.status & ~IN_TRANSACTION) | AUTOCOMMIT, end.at);
      if (reply.length === 1) this.rowCount = end.affected;
    }
    return reply;
  }
}
