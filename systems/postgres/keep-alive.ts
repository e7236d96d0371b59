/**
 * When the server probes a silent client. In the simulator it listens on a Unix socket, where it ignores these
 * settings, so they are read from the text that sets them and applied to the simulated connection.
 */
import type { Filter } from "../../cluster/simulator/lockstep/definition.ts";

/** After `idle` seconds of silence, `count` probes are sent, `interval` seconds apart. */
type KeepAlive = ReturnType<NonNullable<Filter["keepAlive"]>>;

/** Linux's defaults: the transaction of a client that has lost power keeps its locks for over two hours. */
const STOCK: KeepAlive = { idle: 7_200, interval: 75, count: 9 };
const SECONDS: { readonly [unit: string]: number } = { ms: 0.001, s: 1, min: 60, h: 3_600, d: 86_400 };
/** As a flag, a parameter of the startup message, `SET` or `set_config` writes it. */
const ASSIGNMENT =
  /tcp[_-](?:keepalives[_-](idle|interval|count)|user[_-]timeout)["']?\s*(?:[=,\0]|to\b)\s*'?(\d+|default) ?(?:(ms|s|min|h|d)\b)?/gi;

/** The file in the node's directory that holds the result of `STORED`. */
export const STORED_FILE = "keepalives.json";

/** The settings that migrations have stored, whichever tool ran them. Later rows override earlier ones. */
export const STORED = `select coalesce(json_agg(json_build_object('user', rolname, 'database', datname, 'text', text) order by rank), '[]')
from (
  select 0 as rank, null::name as rolname, null::name as datname, name || '=' || setting as text from pg_file_settings
    where sourcefile like '%.auto.conf'
  union all
  select 1 + 2 * (setrole <> 0)::int + (setdatabase <> 0)::int, rolname, datname, unnest(setconfig) from pg_db_role_setting
    left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase
) as settings where text like 'tcp%'`;

/** A row of `STORED`. Null stands for every user, or every database. */
export interface Stored {
  readonly user: string | null;
  readonly database: string | null;
  readonly text: string;
}

/** The settings of a session that begins with this startup message. */
export function keepAliveOfSession(startup: string, stored: readonly Stored[], flags: string): KeepAlive {
  const parameter = (name: string): string | undefined =>
    new RegExp(`(?:^|\0)${name}\0([^\0]+)`).exec(startup)?.[1];
  const user = parameter("user");
  const database = parameter("database") ?? user;
  const own = stored.filter((row) => (row.user ?? user) === user && (row.database ?? database) === database);
  const isGeneral = (row: Stored): boolean => row.user === null && row.database === null;
  const textsOf = (rows: readonly Stored[]): string[] => rows.map(({ text }) => text);
  const specific = own.filter((row) => !isGeneral(row));
  return keepAliveAfter([...textsOf(own.filter(isGeneral)), flags, ...textsOf(specific), startup].join(" "));
}

/** Returns `before` itself if `text` sets nothing. */
export function keepAliveAfter(text: string, before = STOCK): KeepAlive {
  let after = before;
  for (const [, word, value, unit = word ? "s" : "ms"] of text.matchAll(ASSIGNMENT)) {
    const name = word?.toLowerCase() as keyof KeepAlive | undefined;
    const seconds = Number(value) * (SECONDS[unit] ?? 1);
    after = {
      ...after,
      ...(name ? { [name]: Math.round(seconds) || STOCK[name] } : { userTimeout: seconds || 0 }),
    };
  }
  return after;
}
