/** Points a setting at one of the test's databases, in the form that the program expects. */
import { DATABASE, USER } from "../../../systems/postgres/names.ts";
import { type Database, leadsTo } from "./databases.ts";
import type { Setting } from "./server.ts";
import { type Code, joined, literal, type Word } from "./source.ts";
import type { Survey } from "./survey.ts";
import { schemeOf } from "./variables.ts";

export interface Connection {
  readonly value: Word;
  /** Whether it says where the database is, rather than how to log in. */
  readonly locates?: boolean;
}

const WHOLE = "(CONN(ECTION)?_?)?(UR[LI]S?|DSN|STRING|STR)|(DATA_?)?SOURCE";
const ADDRESS = "(CLIENT_)?(ADDR(ESS)?(E?S)?|END_?POINTS?|HOSTS|SERVERS?|NODES|CLUSTER)";
/** Databases that are not built in. */
const OTHER = /MONGO|INFLUX|CLICKHOUSE|DYNAMO|SQLITE/;

/** Undefined if the setting is not about this database. */
export function connectionOf(setting: Setting, database: Database, project: Survey): Connection | undefined {
  const { name, scheme, example = "", fallback = "", isListed } = setting;
  const { service, use, prefix } = database;
  if (OTHER.test(name) || (!isListed && /TEST|SHADOW/.test(name))) return undefined;
  if (leadsTo(setting, database)) return { value: locationOf(setting, database, project), locates: true };
  if (scheme !== undefined && !(use === "etcd" && scheme.startsWith("http"))) return undefined;
  const is = (part: string): boolean => new RegExp(`(^|_)(${prefix})_?(${part})$`).test(name);
  const isBare = new RegExp(`^(${prefix}${service === "db" ? "|DSN|DATA_?SOURCE" : ""})$`).test(name);
  const shown = example || fallback;
  if (is(`${WHOLE}|${ADDRESS}`) || (isBare && /^$|[:=]/.test(shown)) || (is("HOST") && /:\d/.test(shown)))
    return { value: locationOf(setting, database, project), locates: true };
  if (is("HOST(NAME)?|IP")) return { value: { code: `services.${service}.address` }, locates: true };
  if (is("PORT")) return { value: { code: `services.${service}.port` } };
  const value = loginOf(is, setting, database, project);
  return value === undefined ? undefined : { value };
}

/** A URL, `host:port`, or a DSN of Go's driver for MySQL. A cluster's members are joined by commas. */
export function locationOf(setting: Setting, { service, use, known }: Database, { language }: Survey): Code {
  const { name, example, fallback, isList } = setting;
  const shown = example || fallback || "";
  const own = setting.scheme ?? schemeOf(shown);
  const scheme = own !== undefined && (use === "etcd" || known.test(own)) ? own : undefined;
  const field = (path: string): Code => ({ code: `services.${service}.${path}` });
  const isHost = /^[\w.[\]-]+:\d+(,|$)/.test(shown) || (!scheme && /(ADDR\w*|HOSTS?|SERVERS?)$/.test(name));
  if (
    use === "etcd" &&
    (isList || shown.includes(",") || /(ETCD|S|CLUSTER)$/.test(name.replace(/ADDRESS$/, "")))
  )
    return field(`urls${isHost ? ".map((url) => new URL(url).host)" : ""}.join(",")`);
  // A bare name, such as that of a container, goes with a setting for the port.
  if (/^[\w.-]+$/.test(shown) && isHost) return field("address");
  if (isHost) return joined(field("address"), ":", field("port"));
  const url = field("url");
  if (use === "mariadb" && scheme === undefined && language === "Go")
    return joined(
      "root@tcp(",
      field("address"),
      ":",
      field("port"),
      ")",
      { code: `new URL(${url.code}).pathname` },
      /\?[\w=&%+-]*$/.exec(shown)?.[0] ?? "",
    );
  // SQLAlchemy takes its driver from the scheme, and refuses "postgres".
  const wanted =
    language === "Python" && service === "db"
      ? (scheme ?? { postgres: "postgresql" }[use as string])
      : undefined;
  return wanted === undefined || wanted === "postgres"
    ? url
    : { code: `${url.code}.replace(/^\\w+/, ${literal(wanted)})` };
}

function loginOf(
  is: (part: string) => boolean,
  { name, example = "", isListed }: Setting,
  { service, use }: Database,
  { packages, code }: Survey,
): Word | undefined {
  // A program that only tests whether the variable is set would take "false" for true.
  if (is("(USE_)?(SSL|TLS)(_ENABLED)?")) {
    const part = /(USE_)?(SSL|TLS)(_ENABLED)?$/.exec(name)?.[0];
    const isCompared = new RegExp(`${part} *[!=]==? *(null|undefined|["']false)`).test(code);
    return example !== "" || isCompared ? "false" : isListed ? "" : undefined;
  }
  if (is("SSL_?MODE")) return "disable";
  if (is("ENABLED")) return "true";
  const isPostgres = use === "postgres";
  if (is("PASS(WORD|WD)?|PWD")) return isPostgres ? "password" : "";
  if (service !== "db") return is("USER(_?NAME)?") ? "" : undefined;
  const url = "new URL(services.db.url)";
  if (is("USER(_?NAME)?")) return isPostgres ? USER : { code: `${url}.username` };
  if (is("NAME|DATABASE|DB|DB_?NAME")) return isPostgres ? DATABASE : { code: `${url}.pathname.slice(1)` };
  if (isPostgres && is("CLIENT|TYPE|DIALECT|CONNECTION") && /sqlite|mysql/.test(example))
    return packages.includes("knex") ? "pg" : "postgres";
  return undefined;
}
