/**
 * InnoDB's deadlock, which rolls the whole transaction back, so that later statements succeed; and a server with
 * `read_only`.
 */
import type { Commit } from "../commits/commit.ts";
import { MysqlCommits } from "../commits/mysql.ts";
import { statementsIn } from "../mysql.ts";
import type { Side } from "../parser.ts";
import { packetOf, queryOf } from "./mysql-packets.ts";
import {
  type Failures,
  failuresOf,
  type SentRequest,
  type Session,
  STANDBY,
  substituted,
} from "./session.ts";

const BEGIN = /^(begin( work)?$|start transaction\b)/;
/** With the statements that commit implicitly. */
const END =
  /^(commit|rollback(?!.* to )|create|alter|drop|truncate|rename|(un)?lock|reset connection|change user)\b/;
const AUTOCOMMIT = /^set\b.*\bautocommit ?= ?(\w+)/;
const LOCKS = /^(insert|update|delete|replace) |\b(for update|for share|lock in share mode)\b/;
const NEVER_WAITS = /\b(skip locked|nowait)\b/;

const [PREPARE, EXECUTE] = [22, 23];
const DEADLOCK = "\xff\xbd\x04#40001Deadlock found when trying to get lock; try restarting transaction";
/** The error 1290 of a server with `read_only`, and the start of 1792, which is that of a read-only transaction. */
const READ_ONLY =
  "\xff\x0a\x05#HY000The MariaDB server is running with the --read-only option so it cannot execute this statement";
const READ_ONLY_TRANSACTION = "\xff\x00\x07#25006";
/** After these, the session may no longer be read-only. */
const LIFTS = /^(set\b.*(transaction|read_only)|reset connection|change user)/;
/** Variables of a demoted session, each with one that has a name as long, and the value that a replica would show. */
const STAND_INS = [
  ["read_only", "sql_notes"],
  ["tx_read_only", "sql_warnings"],
] as const;
/** A query, or a statement to be prepared, that reads variables. */
const READS_VARIABLES = /^.{3}\0[\cC\cV](?:\s|\/\*.*?\*\/)*(?:select\b.*@@|show\b.*\bvariables\b)/is;

/**
 * `read_only` holds for a whole server, and spares users with SUPER. So a demoted session is made read-only by itself:
 * the server then decides what is a write, for any user, and only the error differs.
 */
export class MysqlSession implements Session {
  commit: Commit | undefined;
  loophole: string | undefined;
  readonly #commits = new MysqlCommits();
  #autocommits = true;
  #hasBegun = false;
  #hasLocks = false;
  #demotion: "due" | "done" | undefined;
  #isHiding = false;
  #hasStandIns = false;
  /** The statements about `read_only` that were prepared before the demotion, and so have no stand-ins. */
  readonly #unchanged = new Set<string>();

  isTrailer(side: Side, frame: Buffer): boolean {
    if (side === "server") this.#commits.replied(frame);
    return false;
  }

  request({ source, frame, isAlone }: SentRequest): Failures {
    const statements = statementsIn(source);
    const [sql = "", second] = statements;
    const isDemoted = this.#demotion !== undefined;
    if (isDemoted && frame[4] === EXECUTE && this.#unchanged.has(source))
      this.loophole = "a statement that was prepared before the fault";
    else if (
      isDemoted &&
      /^call\b|^select (?!(?:version|now|database|last_insert_id|get_lock|release_lock)\b)[\w.]+ ?\((?!.*\bfrom )/.test(
        sql,
      )
    )
      this.loophole ??= "a stored routine";
    const commit = this.#commits.request(statements, frame, isAlone);
    // A deadlock that is injected has rolled the rows back.
    this.commit = commit === "itself" && !this.#hasLocks ? undefined : commit;
    const mayDeadlock = second === undefined && this.#hasLocks && LOCKS.test(sql) && !NEVER_WAITS.test(sql);
    for (const each of statements) this.#follow(each);
    const isRefused = isDemoted && /^start transaction\b.*\bread write\b/.test(sql);
    return failuresOf({ "1213": mayDeadlock && !isDemoted, [STANDBY]: isRefused }, () => {
      this.#follow("rollback");
      // A transaction that is open is committed before the next one is refused.
      const [end, error] = isRefused ? ["commit", READ_ONLY] : ["rollback", DEADLOCK];
      return substituted(queryOf(end), "", packetOf(1, error));
    });
  }

  demote(): void {
    this.#demotion ??= "due";
  }

  aside(frame: Buffer, isAlone: boolean): Buffer | undefined {
    if (frame[3] !== 0) return undefined;
    const repair = this.#commits.repair(frame);
    if (!isAlone || this.#isHiding) return undefined;
    this.#isHiding = repair !== undefined;
    if (this.#isHiding || this.#demotion !== "due") return repair;
    this.#demotion = "done";
    this.#isHiding = true;
    return queryOf("set session transaction read only");
  }

  hide(bytes: Buffer): Buffer {
    if (!this.#isHiding) return bytes;
    this.#isHiding = false;
    // The short reply is written at once, and the next reply numbers its packets from 1 again.
    let rest = bytes;
    do rest = rest.subarray(4 + rest.readUIntLE(0, 3));
    while (rest.length >= 4 && rest[3] !== 1);
    return rest;
  }

  rewrite(side: Side, frame: Buffer): Buffer | undefined {
    if (this.#demotion === undefined) {
      const prepared =
        side === "client" && frame[3] === 0 && frame[4] === PREPARE ? frame.toString("utf8", 5) : "";
      if (/read_only/i.test(prepared)) this.#unchanged.add(prepared);
      return undefined;
    }
    const text = frame.toString("latin1");
    if (side === "server" && text.startsWith(READ_ONLY_TRANSACTION, 4))
      return packetOf(frame.readUInt8(3), READ_ONLY);
    if (side === "client" ? !READS_VARIABLES.test(text) : !this.#hasStandIns) return undefined;
    let renamed = text;
    // The server repeats the name: as that of a column, or in a row after its length.
    for (const [name, standIn] of STAND_INS)
      renamed =
        side === "client"
          ? rename(renamed, "(?:@@(?:\\w+\\.)?|['\"])", name, standIn)
          : rename(renamed, `(?:@@(?:\\w+\\.)?|${String.fromCharCode(name.length)})`, standIn, name);
    if (renamed === text) return undefined;
    this.#hasStandIns = true;
    return Buffer.from(renamed, "latin1");
  }

  #follow(sql: string): void {
    if (this.#demotion !== undefined && LIFTS.test(sql)) this.#demotion = "due";
    const setting = /^(reset connection|change user)$/.test(sql) ? "on" : AUTOCOMMIT.exec(sql)?.[1];
    if (setting !== undefined) this.#autocommits = !/^(0|off|false)$/.test(setting);
    if (BEGIN.test(sql) || END.test(sql) || setting !== undefined) {
      this.#hasBegun = BEGIN.test(sql);
      this.#hasLocks = false;
    } else this.#hasLocks ||= (this.#hasBegun || !this.#autocommits) && LOCKS.test(sql);
  }
}

/** Replaces a name where it follows the pattern `after`, and keeps it in upper case if it was. */
function rename(text: string, after: string, from: string, to: string): string {
  return text.replace(new RegExp(`(?<=${after})${from}`, "gi"), (name) =>
    name === from.toUpperCase() ? to.toUpperCase() : to,
  );
}
