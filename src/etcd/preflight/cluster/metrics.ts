/** What a member shows over HTTP on its client port: its metrics, and its command line. */
import http from "node:http";
import https from "node:https";
import { tlsFor } from "../../../../cluster/attached/certificates.ts";
import { type Access, addressOf, type Endpoint } from "../options.ts";

const MAX_BYTES = 16 << 20;

/** Undefined unless it is served. Follows no redirect. */
export function fetchText(endpoint: Endpoint, access: Access, path: string): Promise<string | undefined> {
  const { host, secure } = endpoint;
  const options = {
    ...addressOf(endpoint),
    path,
    agent: false,
    signal: AbortSignal.timeout(access.commandTimeout),
  };
  return new Promise((resolve) => {
    const request = secure ? https.get({ ...options, ...tlsFor(host, access) }) : http.get(options);
    request.on("error", () => resolve(undefined));
    request.on("response", (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (piece: string) => {
        text += piece;
        if (text.length > MAX_BYTES) request.destroy();
      });
      response.on("error", () => {});
      response.on("close", () =>
        resolve(response.complete && response.statusCode === 200 ? text : undefined),
      );
    });
  });
}

/** Of a series without labels. */
export function gauge(metrics: string, name: string): number | undefined {
  const value = Number(new RegExp(`^${name} (\\S+)$`, "m").exec(metrics)?.[1]);
  return Number.isFinite(value) ? value : undefined;
}

/** The upper bound of the bucket that holds the quantile; undefined if the histogram is missing or empty. */
export function histogramQuantile(metrics: string, name: string, share: number): number | undefined {
  const total = gauge(metrics, `${name}_count`) ?? 0;
  if (total === 0) return undefined;
  const buckets = [...metrics.matchAll(new RegExp(`^${name}_bucket\\{le="([\\d.e-]+)"\\} (\\S+)$`, "gm"))];
  const found = buckets.find(([, , count]) => Number(count) >= share * total) ?? buckets.at(-1);
  return found && Number(found[1]);
}

/** The number that a flag has in etcd's /debug/vars. Nothing else of the command line is kept. */
export function numericFlag(variables: string, flag: string): number | undefined {
  const line = /^"cmdline": (.*)$/m.exec(variables)?.[1] ?? "";
  // With a configuration file, etcd ignores its flags.
  if (/"--?config-file(?:=[^"]|",\s*"[^"])/.test(line)) return undefined;
  const given = [...line.matchAll(new RegExp(`"--?${flag}(?:=|",\\s*")(\\d+)"`, "g"))].at(-1);
  return given && Number(given[1]);
}
