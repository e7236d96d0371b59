/** A connection at the plan's isolation level, on tables of keys `k` and values `v`. */
import { DefiniteError } from "../../core/client.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import type { ClientContext } from "../../core/system.ts";
import type { Connection, Database, Value } from "./database.ts";
import type { SqlOptions } from "./levels.ts";
import { type Table, tableName } from "./tenancy.ts";

export class Session<Options extends SqlOptions = SqlOptions> {
  readonly #connection: Connection;
  readonly #database: Database<Options>;
  readonly #endpoint: Endpoint | undefined;

  private constructor(connection: Connection, database: Database<Options>, endpoint: Endpoint | undefined) {
    this.#endpoint = endpoint;
    this.#connection = connection;
    this.#database = database;
  }

  static async open<Options extends SqlOptions>(
    database: Database<Options>,
    context: ClientContext<Options>,
  ): Promise<Session<Options>> {
    const connection = await database.connect(context);
    try {
      await connection.query(database.setLevel(context.options.isolation.replace("-", " ")));
    } catch (error) {
      connection.close();
      throw error;
    }
    return new Session(connection, database, context.endpoint);
  }

  /** A definite error ends the transaction, and leaves the session ready for the next. */
  async query(sql: string, ...values: Value[]): ReturnType<Connection["query"]> {
    try {
      return await this.#connection.query(sql, values);
    } catch (error) {
      const definite = this.#database.definite(error);
      if (definite === undefined) throw error;
      // Some errors undo only their statement, and some leave the transaction open until it is ended explicitly.
      await this.#connection.query("rollback");
      throw new DefiniteError(definite);
    }
  }

  async transaction<Result>(body: () => Promise<Result>): Promise<Result> {
    await this.query("begin");
    const result = await body();
    await this.query("commit");
    return result;
  }

  /** What a table is called in statements. */
  name(table: Table): string {
    return tableName(table, this.#endpoint);
  }

  create(table: Table, key: string, value: string): Promise<unknown> {
    return this.query(
      `create table if not exists ${this.name(table)} (k ${key} primary key, v ${value} not null)`,
    );
  }

  /** Null if there is no such row. */
  async get<Type extends Value>(table: Table, key: Value): Promise<Type | null> {
    const [row] = await this.query(`select v from ${this.name(table)} where k = ?`, key);
    return row === undefined ? null : (row[0] as Type);
  }

  /** `merged` gives the expression for a row that exists, from that of the offered value. */
  put(
    table: Table,
    key: Value,
    value: Value,
    merged = (offered: string): string => offered,
  ): Promise<unknown> {
    return this.query(
      `insert into ${this.name(table)} values (?, ?) ${this.#database.onDuplicate(merged)}`,
      key,
      value,
    );
  }

  close(): void {
    this.#connection.close();
  }
}
