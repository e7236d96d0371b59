/** What monitors request: /health, /livez, /readyz, /version and /metrics. */
import { type Exchange, respond } from "./exchange.ts";
import { answer, METHOD_NOT_ALLOWED } from "./gateway.ts";
import { API_VERSION } from "./maintenance.ts";
import type { MemberClient } from "./member.ts";
import type { EdgeMetrics } from "./metrics.ts";
import { health, PROBES, probe } from "./probes.ts";

type Serve = (exchange: Exchange) => void;

/** Requests for any other path go to `otherwise`. */
export function monitoring(
  member: MemberClient,
  metrics: Pick<EdgeMetrics, "contentType" | "text">,
  otherwise: Serve,
): Serve {
  const probing = async (exchange: Exchange): Promise<void> => {
    const { sound, text } = await probe(member, exchange.url);
    respond(exchange, sound ? 200 : 503, "text/plain; charset=utf-8", text);
  };
  const paths = new Map<string, (exchange: Exchange) => Promise<void>>([
    ...PROBES.map((path) => [path, probing] as const),
    [
      "/health",
      async (exchange) => {
        const reason = await health(member, exchange.url);
        answer(exchange, reason === "" ? 200 : 503, { health: String(reason === ""), reason });
      },
    ],
    [
      "/version",
      async (exchange) =>
        answer(exchange, 200, { etcdserver: API_VERSION, etcdcluster: API_VERSION.replace(/\d+$/, "0") }),
    ],
    ["/metrics", async (exchange) => respond(exchange, 200, metrics.contentType, await metrics.text())],
  ]);
  return (exchange) => {
    const serve = paths.get(exchange.url.pathname);
    if (serve === undefined) otherwise(exchange);
    else if (exchange.method !== "GET") answer(exchange, 405, METHOD_NOT_ALLOWED);
    else void serve(exchange);
  };
}
