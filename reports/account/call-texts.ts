/** Requests and replies, shortened to what fits in a row. */

import type { MessageRecord } from "../../core/result.ts";
import { STRINGS } from "../../protocols/wire/sql.ts";
import { etcdReplyText, etcdRequestText } from "./etcd/texts.ts";
import { routeWithin } from "./focus.ts";

const PLACEHOLDERS = new RegExp(`${STRINGS.mysql.source}|\\?`, "g");
/** In a row, a longer method and path would lose their end, which names the object. */
const ROUTE_LENGTH = { longest: 40, shortened: 24 };

export function requestText(request: MessageRecord): string {
  const { what, decoded, to } = request;
  const ofEtcd = etcdRequestText(request);
  if (ofEtcd !== undefined) return ofEtcd;
  if (decoded?.protocol === "http") return what.replace(/^\S+ [^\s?]+/, withShortPath);
  if (decoded?.protocol !== "postgres" && decoded?.protocol !== "mysql") return what;
  return decoded.operation === "connect" ? `connect to ${to}` : statementOf(what, decoded.protocol);
}

function withShortPath(route: string): string {
  return route.length > ROUTE_LENGTH.longest ? routeWithin(route, ROUTE_LENGTH.shortened) : route;
}

export function replyText(reply: MessageRecord, request: MessageRecord): string {
  return (
    etcdReplyText(reply, request) ??
    reply.what.replace(/^SELECT 1 \((.*)\)$/, "$1").replace(/^SELECT 0$/, "no rows")
  );
}

/** A statement gets its parameters in place, and loses the quotes, prefixes and columns that an ORM spells out. */
function statementOf(what: string, protocol: keyof typeof STRINGS): string {
  const [whole = "", parameters] = what.split(/ \[\$1 = (.*?)\]?$/);
  const statement = / join /i.test(whole) ? whole : whole.replace(/(["`])\w+\1\.(?=\1)/g, "");
  const values = parameters?.split(/, \$\d+ = /) ?? [];
  const short = (sql: string): string => sql.replace(/^(select) (?:(?! from ).){30,} (from) /i, "$1 … $2 ");
  if (protocol === "mysql")
    return short(
      statement
        .replace(/`(\w+)`/g, "$1")
        .replace(PLACEHOLDERS, (text) => (text === "?" && values.shift()) || text),
    );
  return short(statement.replace(/(?<![{,:[])"(\w+)"(?!:)/g, "$1")).replace(
    /\$(\d+)/g,
    (name, number) => values[number - 1] ?? name,
  );
}
