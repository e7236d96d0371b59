/** The recorded messages of a service, made by hand. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { MessageRecord } from "../../core/result.ts";

let exchanges = 0;

export function site(file: string, line: number, ...callers: CallSite[]): CallSite {
  return { file, line, text: `line ${line}`, callers };
}

/** A request at `ms`, and its response, which arrives at `end`. */
export function exchange(
  from: string,
  to: string,
  ms: number,
  what: string,
  reply: string,
  end: number | null,
  more: Partial<MessageRecord> = {},
): MessageRecord[] {
  const protocol = from === "clients" ? "http" : "postgres";
  const decoded = { protocol, operation: what, exchange: ++exchanges } as const;
  const [connection, sent] = [exchanges, ms * 1e6];
  return [
    { from, to, what, sent, arrived: sent + 1e6, connection, decoded: { ...decoded, role: "request" }, ...more },
    {
      from: to,
      to: from,
      what: reply,
      sent: end ? (end - 1) * 1e6 : sent + 2e6,
      arrived: end && end * 1e6,
      connection,
      decoded: { ...decoded, role: "response" },
    },
  ];
}

type Query = [ms: number, statement: string, reply: string, isLost?: boolean];

/** The messages of a client's request, and of the queries that it causes. */
export function served(ms: number, end: number, ...queries: Query[]): MessageRecord[] {
  const request = exchange("clients", "api-1", ms, "POST /", "200", end);
  const more = { serves: exchanges, site: site("db.ts", 5, site("db.ts", 9), site("posts.ts", 34)) };
  return [
    request,
    ...queries.map(([at, what, reply, isLost]) =>
      exchange("api-1", "db-1", at, what, reply, isLost ? null : at + 3, more),
    ),
  ].flat();
}
