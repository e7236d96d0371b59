/** PostgreSQL's frontend/backend protocol, version 3. A request is a statement with its parameters. */

import { namesSecret, unlessSecret } from "../../core/cluster/traffic/text.ts";
import { MASK } from "../../core/secrets/secrets.ts";
import type { Output, Parser, Request, Side } from "./parser.ts";
import { Cursor, hexadecimal, literalOf, MOST_ROWS, resultText, sqlRequest } from "./sql.ts";

/** The first message has this code in place of a version if it cancels a query. */
const CANCEL = 80_877_102;
const ENCRYPTION = [80_877_103, 80_877_104];
/** Readers of the binary format, by the OID of the type. Most drivers outside Node use it. */
const BINARY: { readonly [type: number]: (bytes: Buffer) => unknown } = {
  16: (bytes) => bytes[0] === 1,
  20: (bytes) => bytes.readBigInt64BE(),
  21: (bytes) => bytes.readInt16BE(),
  23: (bytes) => bytes.readInt32BE(),
  25: literalOf,
  114: literalOf,
  700: (bytes) => bytes.readFloatBE(),
  701: (bytes) => bytes.readDoubleBE(),
  1042: literalOf,
  1043: literalOf,
  2950: (bytes) => `'${bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}'`,
  3802: (bytes) => literalOf(bytes.subarray(1)),
};

/** A client may have a statement described once, and execute it many times. */
interface Statement {
  readonly sql: string;
  /** Those of its parameters. */
  types?: readonly number[];
  columns?: readonly { readonly name: string; readonly type: number }[];
}

interface Portal {
  readonly statement: Statement;
  readonly values?: readonly string[];
  /** Those of the result's columns. */
  readonly formats?: readonly number[];
}

/** What the server has yet to complete. ReadyForQuery completes a "query" or a "sync", and all before it. */
interface Pending extends Partial<Portal> {
  readonly kind: "query" | "execute" | "describe" | "sync";
  readonly request?: Request;
}

export class PostgresParser implements Parser {
  isOver = false;
  readonly #output: Output;
  #state: "startup" | "negotiating" | "open" = "startup";
  readonly #statements = new Map<string, Statement>();
  readonly #portals = new Map<string, Portal>();
  readonly #pending: Pending[] = [];
  #rows: string[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  read(side: Side, bytes: Buffer): number {
    if (side === "server" && this.#state === "negotiating") {
      this.isOver = bytes.toString("latin1", 0, 1) !== "N";
      this.#state = "startup";
      return 1;
    }
    const typed = side === "server" || this.#state === "open" ? 1 : 0;
    const end = bytes.length < typed + 4 ? Infinity : typed + bytes.readInt32BE(typed);
    if (end < typed + 4) throw new Error("no length");
    if (bytes.length < end) return 0;
    const type = bytes.toString("latin1", 0, typed);
    const fields = new Fields(bytes.subarray(typed + 4, end));
    if (side === "server") this.#fromServer(type, fields);
    else if (typed === 1) this.#fromClient(type, fields);
    else this.#startup(fields);
    return end;
  }

  #startup(fields: Fields): void {
    const version = fields.int(4);
    if (version === CANCEL) return void this.#output.note("cancel request");
    this.#state = ENCRYPTION.includes(version) ? "negotiating" : "open";
    if (this.#state === "negotiating") return;
    const settings: string[] = [];
    for (let name = fields.text(); name !== ""; name = fields.text())
      settings.push(`${name}=${fields.text()}`);
    const text = `connect ${settings.filter((each) => /^(user|database)=/.test(each)).join(" ")}`;
    const request = this.#output.request({
      protocol: "postgres",
      operation: "connect",
      text,
      source: `connect ${settings.join(" ")}`,
      isRoutine: true,
    });
    this.#pending.push({ kind: "query", request });
  }

  /** Messages with passwords are skipped. */
  #fromClient(type: string, fields: Fields): void {
    if (type === "Q") this.#request("query", { statement: { sql: fields.text() } });
    else if (type === "P") this.#statements.set(fields.text(), { sql: fields.text(), types: fields.ints(4) });
    else if (type === "S") this.#pending.push({ kind: "sync" });
    else if (type === "B") {
      const [portal, statement, formats] = [fields.text(), this.#statement(fields), fields.ints(2)];
      const values = fields.list((i) => fields.value(formats[i] ?? formats[0], statement.types?.[i]));
      this.#portals.set(portal, { statement, values, formats: fields.ints(2) });
    } else if (type === "D") {
      const statement =
        String(fields.skip(1)) === "S" ? this.#statement(fields) : this.#portal(fields).statement;
      this.#pending.push({ kind: "describe", statement });
    } else if (type === "E") this.#request("execute", this.#portal(fields));
  }

  #statement(fields: Fields): Statement {
    const name = fields.text();
    return this.#statements.get(name) ?? { sql: `execute ${name}` };
  }

  #portal(fields: Fields): Portal {
    const name = fields.text();
    return this.#portals.get(name) ?? { statement: { sql: `fetch ${name}` } };
  }

  #request(kind: "query" | "execute", portal: Portal): void {
    const request = this.#output.request(sqlRequest("postgres", portal.statement.sql, portal.values ?? []));
    this.#pending.push({ ...portal, kind, request });
  }

  #describe(type: string, fields: Fields): void {
    const { kind, statement } = this.#pending[0] ?? {};
    if (statement === undefined) return;
    if (type === "t") statement.types = fields.ints(4);
    else if (kind === "describe") this.#pending.shift();
    if (type === "T")
      statement.columns = fields.list(() => ({ name: fields.text(), type: fields.skip(18).readInt32BE(6) }));
  }

  #fromServer(type: string, fields: Fields): void {
    const next = this.#pending.find(({ kind }) => kind !== "describe");
    const request = next?.request ?? "postgres";
    if (type === "t" || type === "T" || type === "n") this.#describe(type, fields);
    else if (type === "D" && this.#rows.length <= MOST_ROWS) this.#rows.push(rowOf(fields, next ?? {}));
    else if (type === "C" || type === "I" || type === "s") {
      const tag = type === "C" ? fields.text() : type === "I" ? "empty query" : "suspended";
      this.#output.response(request, resultText(tag, this.#rows));
      this.#rows = [];
      if (next?.kind === "execute") this.#pending.shift();
    } else if (type === "E") {
      const parts = new Map<string, string>();
      for (let part = fields.text(); part !== ""; part = fields.text())
        parts.set(part.charAt(0), part.slice(1));
      this.#output.response(request, `${parts.get("S")} ${parts.get("C")}: ${parts.get("M")}`, true);
      this.#rows = [];
    } else if (type === "A") {
      fields.skip(4);
      this.#output.response("postgres", `NOTIFY ${fields.text()} ${fields.text()}`);
    } else if (type === "Z") {
      if (next?.request?.isRoutine) this.#output.response(request, "ready");
      this.#pending.splice(0, this.#pending.findIndex(({ kind }) => kind === "query" || kind === "sync") + 1);
    }
  }
}

function rowOf(fields: Fields, { statement, formats = [] }: Partial<Portal>): string {
  const { sql = "", columns } = statement ?? {};
  if (columns === undefined && namesSecret(sql)) return `(${MASK})`;
  const cells = fields.list((i) => {
    const { name, type } = columns?.[i] ?? {};
    const value = fields.value(formats[i] ?? formats[0], type);
    return name === undefined ? value : `${name} = ${unlessSecret(name, value)}`;
  });
  return `(${cells.join(", ")})`;
}

class Fields extends Cursor {
  int(length: 2 | 4): number {
    return this.skip(length).readIntBE(0, length);
  }

  ints(length: 2 | 4): number[] {
    return this.list(() => this.int(length));
  }

  list<Item>(item: (index: number) => Item): Item[] {
    return Array.from({ length: this.skip(2).readUInt16BE() }, (_, i) => item(i));
  }

  /** The next value, as an SQL literal. */
  value(format = 0, type = 0): string {
    const length = this.int(4);
    if (length < 0) return "null";
    const bytes = this.skip(length);
    return format === 0 ? literalOf(bytes) : String((BINARY[type] ?? hexadecimal)(bytes));
  }
}
