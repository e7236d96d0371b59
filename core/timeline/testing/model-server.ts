/** Histories of a model system, whose outages are known. Times are in seconds. */
import { History } from "../../history/history.ts";
import { type Json, NEMESIS, type Op } from "../../history/op.ts";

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

export const LATENCY = 0.002;
export const TIMEOUT: Response = { took: 5, error: "timed out", type: "info" };

/** A request every `gap` seconds. The kinds take turns, and each kind goes to the nodes in turn. */
export function steady(until: number, gap: number, nodes = ["n1"], kinds = ["read", "write"]): Request[] {
  return Array.from({ length: Math.floor(until / gap) }, (_, i) => ({
    at: (i + 0.5) * gap,
    f: kinds[i % kinds.length] as string,
    node: nodes[Math.floor(i / kinds.length) % nodes.length] as string,
  }));
}

/** Each client waits for its response and then thinks, so the load stops while all requests hang. */
export function closedLoop(
  until: number,
  clients: readonly string[],
  next: () => { readonly f: string; readonly think: number },
  respond: (request: Request) => Response,
): Request[] {
  return clients.flatMap((node) => {
    const requests: Request[] = [];
    for (let at = next().think; at < until;) {
      const { f, think } = next();
      requests.push({ at, f, node });
      at += (respond({ at, f, node }).took ?? LATENCY) + think;
    }
    return requests;
  });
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
