/** The client/server protocol of MySQL and MariaDB. Results are worded like PostgreSQL's: "UPDATE 1", "SELECT 0". */

import { unlessSecret } from "../../core/cluster/traffic/text.ts";
import type { Output, Parser, Request, Side } from "./parser.ts";
import { Cursor, hexadecimal, literalOf, MOST_ROWS, resultText, STRINGS, sqlRequest } from "./sql.ts";

/** Before each packet: its length (3 bytes), and its position in the exchange. */
const HEADER = 4;
const [OK, NULL, EOF, ERROR] = [0, 0xfb, 0xfe, 0xff];
const Command = { quit: 1, query: 3, prepare: 22, execute: 23, longData: 24, close: 25, bulk: 250 };
/** The commands that get a plain acknowledgement. */
const ROUTINE: { readonly [command: number]: string } = {
  2: "use database",
  14: "ping",
  17: "change user",
  26: "reset statement",
  27: "set option",
  31: "reset connection",
};
/** What drivers send on a new connection. */
const SETS_UP =
  /^(?:\/\*[^*]*\*\/)?(?:select +@@|show variables|set (?:names|.*\b(?:sql_mode|character_set_)))[^;]*$/i;
/** Strings, quoted names and comments, each of which may hold the others' delimiters. */
const NOT_CODE = new RegExp(
  `${STRINGS.mysql.source}|${/`[^`]*`|\/\*.*?\*\/|(?:--(?=\s)|#)[^\n]*/.source}`,
  "gs",
);
const Capability = { compress: 1 << 5, tls: 1 << 11, noEof: 1 << 24, attributes: 1 << 27 };
/** Among MariaDB's own capabilities. */
const CACHES_COLUMNS = 1 << 4;
const MORE_RESULTS = 8;
/** In place of an id, for the statement that was prepared last. */
const LATEST = 0xff_ff_ff_ff;
const Type = { float: 4, double: 5, time: 11, dates: [7, 10, 12], unsigned: 0x80_00 };
const INTEGER_BYTES: { readonly [type: number]: number } = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };

interface Column {
  readonly name: string;
  readonly type: number;
}

interface Statement {
  readonly sql: string;
  /** Those of its parameters. */
  types: readonly number[];
  columns: readonly Column[];
  /** Some parameters of its next execution were sent ahead. */
  hasLongData?: boolean;
}

/** Reads a reply: each `yield` returns the server's next packet. */
type Reading<Result = void> = Generator<undefined, Result, Packet>;

export class MysqlParser implements Parser {
  readonly #output: Output;
  #state: "greeting" | "login" | "open" = "greeting";
  #capabilities = 0;
  #cachesColumns = false;
  readonly #statements = new Map<number, Statement>();
  readonly #pending: { readonly request: Request; readonly reading: Reading }[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  read(side: Side, bytes: Buffer): number {
    const end = bytes.length < HEADER ? Infinity : HEADER + bytes.readUIntLE(0, 3);
    if (bytes.length < end) return 0;
    const packet = new Packet(bytes.subarray(HEADER, end));
    if (this.#state === "greeting") this.#greeting(packet);
    else if (side === "server") this.#reply(packet);
    else if (this.#state === "login") this.#login(packet);
    // The later packets of an exchange hold passwords.
    else if (bytes[3] === 0) this.#command(packet);
    return end;
  }

  #greeting(packet: Packet): void {
    packet.text();
    this.#capabilities = packet.rest.readUInt16LE(13) | (packet.rest.readUInt16LE(18) << 16);
    this.#cachesColumns = (packet.rest.readUInt32LE(27) & CACHES_COLUMNS) !== 0;
    this.#state = "login";
  }

  #login(packet: Packet): void {
    const fixed = packet.skip(32);
    this.#capabilities &= fixed.readUInt32LE(0);
    this.#cachesColumns &&= (fixed.readUInt32LE(28) & CACHES_COLUMNS) !== 0;
    if (this.#capabilities & (Capability.tls | Capability.compress)) throw new Error("not plain");
    this.#state = "open";
    const request = this.#routine("connect", `connect user=${packet.text()}`);
    this.#expect(request, this.#acknowledgement(request));
  }

  #command(packet: Packet): void {
    const command = packet.int(1);
    const routine = ROUTINE[command];
    const hasAttributes = (this.#capabilities & Capability.attributes) !== 0;
    if (routine !== undefined) {
      const request = this.#routine(routine, routine);
      this.#expect(request, this.#acknowledgement(request));
    } else if (command === Command.query) {
      if (hasAttributes && packet.skip(2)[0] !== 0) throw new Error("query attributes");
      this.#run(statementOf(packet), undefined);
    } else if (command === Command.prepare) {
      const statement = statementOf(packet);
      const request = this.#routine("prepare", `prepare ${sqlRequest("mysql", statement.sql, []).text}`);
      this.#statements.set(LATEST, statement);
      this.#expect(request, this.#preparation(request, statement));
    } else if (command === Command.execute) {
      const statement = this.#statement(packet);
      this.#run(statement, parametersOf(packet, statement, hasAttributes));
      statement.hasLongData = false;
    } else if (command === Command.bulk) this.#run(this.#statement(packet), []);
    else if (command === Command.longData) this.#statement(packet).hasLongData = true;
    else if (command === Command.close) this.#statements.delete(packet.int(4));
    else if (command !== Command.quit) throw new Error("an unknown command");
  }

  #statement(packet: Packet): Statement {
    const id = packet.int(4);
    return this.#statements.get(id) ?? { sql: `execute ${id}`, types: [], columns: [] };
  }

  #routine(operation: string, text: string): Request {
    return this.#output.request({ protocol: "mysql", operation, text, isRoutine: true });
  }

  /** Only a prepared statement has `values`, and its rows are binary. */
  #run(statement: Statement, values: readonly string[] | undefined): void {
    const isRoutine = SETS_UP.test(statement.sql);
    const request = this.#output.request({ ...sqlRequest("mysql", statement.sql, values ?? []), isRoutine });
    this.#expect(request, this.#results(request, statement, values !== undefined));
  }

  #expect(request: Request, reading: Reading): void {
    reading.next();
    this.#pending.push({ request, reading });
  }

  #reply(packet: Packet): void {
    if (packet.rest[0] !== ERROR) {
      if (this.#pending[0]?.reading.next(packet).done) this.#pending.shift();
      return;
    }
    const code = packet.skip(3).readInt16LE(1);
    // MariaDB reports progress as the error -1.
    if (code === -1) return;
    const text = `ERROR ${code}: ${packet.rest.toString().replace(/^#.{5}/, "")}`;
    this.#output.response(this.#pending.shift()?.request ?? "mysql", text, true);
  }

  /** Skips the turns of an authentication. */
  *#acknowledgement(request: Request): Reading {
    let { rest } = yield;
    while (rest[0] !== OK && !(rest[0] === EOF && rest.length < 9)) ({ rest } = yield);
    this.#output.response(request, "OK");
  }

  *#preparation(request: Request, statement: Statement): Reading {
    const { rest } = yield;
    this.#statements.set(rest.readUInt32LE(1), statement);
    const [columns, parameters] = [rest.readUInt16LE(5), rest.readUInt16LE(7)];
    if (parameters > 0) yield* this.#columns(parameters);
    if (columns > 0) statement.columns = yield* this.#columns(columns);
    if (parameters !== statement.types.length) statement.types = Array(parameters).fill(0);
    this.#output.response(request, "OK");
  }

  *#columns(count: number): Reading<Column[]> {
    const columns: Column[] = [];
    while (columns.length < count) {
      const packet = yield;
      const [type = 0, flags = 0] = packet.rest.subarray(-6);
      // The catalogue, the schema and two names of the table come first.
      const name = String(Array.from({ length: 5 }, () => packet.bytes()).at(-1));
      columns.push({ name, type: flags & 32 ? type | Type.unsigned : type });
    }
    if (!(this.#capabilities & Capability.noEof)) yield;
    return columns;
  }

  *#results(request: Request, statement: Statement, isBinary: boolean): Reading {
    const statements = statementsIn(statement.sql);
    for (let status = MORE_RESULTS; status & MORE_RESULTS;) {
      const verb = /^(insert|update|delete|replace)\b/.exec(statements.shift() ?? "")?.[1]?.toUpperCase();
      let packet = yield;
      if (packet.rest[0] === OK) {
        const end = packet.ok();
        status = end.status;
        this.#output.response(request, verb === undefined ? "OK" : `${verb} ${end.affected}`);
        continue;
      }
      const width = packet.length();
      const isCached = this.#cachesColumns && packet.int(1) === 0;
      const columns = yield* this.#columns(isCached ? 0 : width);
      if (!isCached) statement.columns = columns;
      const rows: string[] = [];
      let count = 0;
      for (packet = yield; packet.rest[0] !== EOF; packet = yield)
        if (count++ <= MOST_ROWS) rows.push(rowOf(packet, statement.columns, isBinary));
      status = this.#capabilities & Capability.noEof ? packet.ok().status : packet.rest.readUInt16LE(3);
      this.#output.response(request, resultText(`SELECT ${count}`, rows));
    }
  }
}

/** The code of each statement, in lower case. */
export function statementsIn(sql: string): string[] {
  const code = sql.replace(NOT_CODE, " ").replace(/\s+/g, " ").toLowerCase();
  return code.split(";").flatMap((each) => each.trim() || []);
}

/** A client may execute a statement before the server has said how many parameters it has. */
function statementOf({ rest }: Packet): Statement {
  const sql = rest.toString();
  const marks = sql.replace(NOT_CODE, "").match(/\?/g) ?? [];
  return { sql, types: marks.map(() => 0), columns: [] };
}

function parametersOf(packet: Packet, statement: Statement, areNamed: boolean): string[] {
  if (packet.skip(5).readUInt8() & 1) throw new Error("a cursor");
  if (statement.types.length === 0) return [];
  const length = areNamed ? packet.length() : statement.types.length;
  const isNull = packet.bitmap(length);
  if (packet.int(1) === 1)
    statement.types = Array.from({ length }, () => {
      const type = packet.int(2);
      if (areNamed) packet.bytes();
      return type;
    });
  if (statement.hasLongData) return [];
  return statement.types.map((type, i) => (isNull(i) ? "null" : packet.binary(type)));
}

function rowOf(packet: Packet, columns: readonly Column[], isBinary: boolean): string {
  // A byte of header and two unused bits come first.
  const isNull = isBinary && packet.bitmap(10 + columns.length);
  const cells = columns.map(({ name, type }, i) => {
    const value = !isNull ? packet.literal() : isNull(10 + i) ? "null" : packet.binary(type);
    return `${name} = ${unlessSecret(name, value)}`;
  });
  return `(${cells.join(", ")})`;
}

class Packet extends Cursor {
  int(length: number): number {
    return this.skip(length).readUIntLE(0, Math.min(length, 6));
  }

  /** A length-encoded integer. */
  length(): number {
    const first = this.int(1);
    return first < NULL ? first : this.int({ 252: 2, 253: 3, 254: 8 }[first] ?? -1);
  }

  bytes(): Buffer {
    return this.skip(this.length());
  }

  bitmap(bits: number): (bit: number) => boolean {
    const bytes = this.skip(Math.ceil(bits / 8));
    return (bit) => (bytes.readUInt8(bit >> 3) & (1 << (bit & 7))) !== 0;
  }

  ok(): { readonly affected: number; readonly status: number } {
    const [, affected, , status] = [this.int(1), this.length(), this.length(), this.int(2)];
    return { affected, status };
  }

  literal(): string {
    if (this.rest[0] !== NULL) return literalOf(this.bytes());
    this.skip(1);
    return "null";
  }

  binary(flagged: number): string {
    const type = flagged & 0xff;
    const size = INTEGER_BYTES[type];
    if (size !== undefined) {
      const value = Buffer.concat([this.skip(size)], 8).readBigUInt64LE();
      return String(flagged & Type.unsigned ? value : BigInt.asIntN(8 * size, value));
    }
    if (type === Type.float) return String(this.skip(4).readFloatLE());
    if (type === Type.double) return String(this.skip(8).readDoubleLE());
    if (type === Type.time) return hexadecimal(this.bytes());
    if (!Type.dates.includes(type)) return literalOf(this.bytes());
    const date = Buffer.concat([this.bytes()], 11);
    const [month, day, ...time] = [...date.subarray(2, 7)].map((part) => String(part).padStart(2, "0"));
    const fraction = `.${String(date.readUInt32LE(7)).padStart(6, "0")}`.replace(/\.?0+$/, "");
    return `'${date.readUInt16LE()}-${month}-${day} ${time.join(":")}${fraction}'`;
  }
}
