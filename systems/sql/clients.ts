/** The clients of any SQL database. */
import type { ClientContext } from "../../core/system.ts";
import type {
  BankClient,
  Clients,
  ListAppendClient,
  RwRegisterClient,
  SetClient,
  TransactionClient,
} from "../../workloads/clients.ts";
import type { Database } from "./database.ts";
import type { SqlOptions } from "./levels.ts";
import { Session } from "./session.ts";

const NAME = "varchar(64)";

/** What follows a `select` to make up for the level: invariants of `bank` and `set` hold at each. */
interface Locks {
  readonly beforeUpdate: string;
  readonly forReading: string;
}

export function sqlClients<Options extends SqlOptions>(database: Database<Options>): Clients<Options> {
  const over =
    <Client>(client: (session: Session<Options>, locks: Locks) => Client) =>
    async (context: ClientContext<Options>): Promise<Client> => {
      const { allow } = database.guarantee(context.options);
      const { forUpdate = allow.includes("lost update") } = context.options;
      const beforeUpdate = forUpdate ? "for update" : "";
      const session = await Session.open(database, context);
      const locks = { beforeUpdate, forReading: allow.includes("dirty read") ? beforeUpdate : "" };
      return { ...client(session, locks), close: () => session.close() };
    };
  return {
    "list-append": over(lists),
    "rw-register": over(registers),
    bank: over(bank),
    set: over(set),
    transaction: over(statements),
  };
}

function lists(sql: Session): ListAppendClient {
  return {
    setup: () => sql.create("lists", NAME, "text"),
    txn: (ops) =>
      sql.transaction(async () => {
        for (const op of ops) {
          if (op[0] === "r") op[2] = (await sql.get<string>("lists", op[1]))?.split(",").map(Number) ?? [];
          else
            await sql.put(
              "lists",
              op[1],
              String(op[2]),
              (offered) => `concat(${sql.name("lists")}.v, ',', ${offered})`,
            );
        }
        return ops;
      }),
  };
}

function registers(sql: Session): RwRegisterClient {
  return {
    setup: () => sql.create("registers", NAME, "integer"),
    txn: (ops) =>
      sql.transaction(async () => {
        for (const op of ops) {
          if (op[0] === "r") op[2] = await sql.get<number>("registers", op[1]);
          else await sql.put("registers", op[1], op[2]);
        }
        return ops;
      }),
  };
}

function bank(sql: Session, locks: Locks): BankClient {
  const table = sql.name("accounts");
  const balances = async (accounts: readonly string[], lock: string): Promise<Record<string, number>> => {
    const among = accounts.map(() => "?").join(", ");
    // Rows are locked in order, so that two transfers do not deadlock.
    const rows = await sql.query(
      `select k, v from ${table} where k in (${among}) order by k ${lock}`,
      ...accounts,
    );
    return Object.fromEntries(rows);
  };
  return {
    async setup(accounts, balance) {
      await sql.create("accounts", NAME, "integer");
      await sql.transaction(async () => {
        for (const account of accounts) await sql.put("accounts", account, balance, () => `${table}.v`);
      });
    },
    // Reads, then writes what it has computed, as an application would.
    transfer: (from, to, amount) =>
      sql.transaction(async () => {
        const { [from]: paying = 0, [to]: paid = 0 } = await balances([from, to], locks.beforeUpdate);
        if (paying < amount) return false;
        await sql.query(`update ${table} set v = ? where k = ?`, paying - amount, from);
        await sql.query(`update ${table} set v = ? where k = ?`, paid + amount, to);
        return true;
      }),
    read: (accounts) => balances(accounts, locks.forReading),
  };
}

function set(sql: Session, locks: Locks): SetClient {
  return {
    setup: () => sql.create("elements", "integer", "integer"),
    add: (element) => sql.transaction(() => sql.put("elements", element, element)),
    read: async () =>
      (await sql.query(`select k from ${sql.name("elements")} ${locks.forReading}`)).flat() as number[],
  };
}

function statements(sql: Session): TransactionClient {
  return {
    setup: () => sql.create("items", "integer", "integer"),
    begin: () => sql.query("begin"),
    read: (key) => sql.get<number>("items", key),
    write: (key, value) => sql.put("items", key, value),
    scan: async (from, to) =>
      (await sql.query(`select k, v from ${sql.name("items")} where k >= ? and k < ?`, from, to)) as [
        number,
        number,
      ][],
    commit: () => sql.query("commit"),
    rollback: () => sql.query("rollback"),
  };
}
