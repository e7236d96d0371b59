/** Histories of a model system, whose outages are known. Times are in seconds. */

import { History } from "../../history/history.ts";
import { type Json, NEMESIS, type Op } from "../../history/op.ts";
import type { ProbeRecord } from "../../history/probe-records.ts";

export interface Request {
  readonly at: number;
  readonly f: string;
  readonly node: string;
  /** By default, each request has a client of its own. */
  readonly process?: number;
}

/** Without an `error`, the request succeeds. */
export interface Response {
  readonly took?: number;
  readonly error?: string;
  readonly type?: "fail" | "info";
}

type NemesisCall = readonly [at: number, f: string, evidence?: Json];

const LATENCY = 0.002;
export const TIMEOUT: Response = { took: 5, error: "timed out", type: "info" };

/** A request every `gap` seconds. The kinds take turns, and each kind goes to the nodes in turn. */
export function steady(until: number, gap: number, nodes = ["n1"], kinds = ["read", "write"]): Request[] {
  return Array.from({ length: Math.floor(until / gap) }, (_, i) => ({
    at: (i + 0.5) * gap,
    f: kinds[i % kinds.length] as string,
    node: nodes[Math.floor(i / kinds.length) % nodes.length] as string,
  }));
}

/** The records of a prober that sends a write and a read to each of three nodes every 0.1 s. */
export function probesOf(until: number, respond: (request: Request) => Response): ProbeRecord[] {
  return Array.from({ length: Math.round(30 * until) }, (_, turn) => turn).flatMap((turn) =>
    ["write", "read"].map((kind): ProbeRecord => {
      const [due, node] = [turn / 30, `n${1 + (turn % 3)}`];
      const { took = LATENCY, error, type } = respond({ at: due, f: kind, node });
      const isRefused = error !== undefined && type !== "info";
      return { kind, node, due, sent: due, end: due + took, ok: !error, ...(isRefused && { refused: true }) };
    }),
  );
}

export function killed(nodes: readonly string[], from: number, until: number, fault = "kill"): NemesisCall[] {
  return [
    [from, `start-${fault}`, { nodes, effects: {} }],
    [until, `heal-${fault}`],
  ];
}

/** The load goes on while requests hang. */
export function historyOf(
  requests: readonly Request[],
  respond: (request: Request) => Response,
  calls: readonly NemesisCall[] = [],
): History {
  const events = [
    ...calls.flatMap(([time, f, value = {}]) => [
      { time, process: NEMESIS, type: "invoke", f, value: null },
      { time, process: NEMESIS, type: "ok", f, value },
    ]),
    ...requests.flatMap((request, position) => {
      const { at, f, node, process = position } = request;
      const { took = LATENCY, error, type = "fail" } = respond(request);
      return [
        { time: at, process, type: "invoke", f, node, value: null },
        { time: at + took, process, f, node, value: null, ...(error ? { type, error } : { type: "ok" }) },
      ];
    }),
  ];
  return new History(
    events
      .sort((a, b) => a.time - b.time)
      .map((event, index) => ({ ...event, index, time: Math.round(event.time * 1e9) }) as Op),
  );
}
