/** What only the router knows of a run: whether nodes kept to the protocol, and how many messages they sent. */
import { Findings } from "../../checkers/findings.ts";
import type { Verdict } from "../../core/checker.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { quoted } from "./protocol.ts";
import type { SequentialKv } from "./services.ts";

export const PROTOCOL = "protocol";
export const NETWORK = "network";

export interface Violation {
  readonly node: NodeId;
  readonly name: string;
  readonly explanation: string;
  readonly time: Nanos;
  /** A stall of the tester may have caused it. */
  readonly isExcused: boolean;
}

export function protocolVerdict(
  lines: number,
  violation: Violation | undefined,
  stderr: readonly string[],
): Verdict {
  const findings = new Findings();
  if (violation === undefined) return findings.verdict(PROTOCOL, lines, "lines");
  const { node, name, explanation, time, isExcused } = violation;
  const evidence = { node, time, stderr };
  const doubt = `Faultline was stalled just before this, so run it again: ${explanation}`;
  if (isExcused) return findings.verdict(PROTOCOL, lines, "lines", { evidence, doubt });
  findings.addLazily(name, "Maelstrom's protocol", () => ({
    explanation,
    witness: [],
    time,
    facts: { node },
  }));
  return findings.verdict(PROTOCOL, lines, "lines", { evidence });
}

export interface Traffic {
  readonly clients: number;
  readonly servers: number;
  readonly afterStalls: number;
  readonly lost: number;
  readonly operations: number;
  /** On `servers` per operation. */
  readonly limit: number | undefined;
  readonly stale: SequentialKv["stale"];
}

export function networkVerdict({
  clients,
  servers,
  lost,
  operations,
  limit,
  afterStalls,
  stale,
}: Traffic): Verdict {
  const perOperation = (count: number): number => Math.round((100 * count) / operations) / 100;
  const measured = `${perOperation(servers)} messages between servers per operation`;
  const isOver = limit !== undefined && servers / operations > limit;
  const findings = new Findings();
  if (isOver && (servers - afterStalls) / operations > limit)
    findings.add(
      "too many messages",
      "limit on messages",
      [],
      () => `There were ${measured}; the limit is ${limit}.`,
    );
  const verdict = findings.verdict(NETWORK, clients + servers, "messages", {
    evidence: {
      operations,
      lost,
      msgs: { all: clients + servers, clients, servers },
      msgsPerOp: {
        all: perOperation(clients + servers),
        clients: perOperation(clients),
        servers: perOperation(servers),
      },
      ...(stale && { staleSeqKv: { count: stale.count, last: quoted(stale.last) } }),
    },
  });
  const reason = limit === undefined ? measured : `${measured}, limit ${limit}`;
  // Nodes go on gossiping, and send again, while the tester stands still.
  return isOver && findings.none
    ? {
        ...verdict,
        validity: "unknown",
        reason: `${reason}, but Faultline was stalled for a while; run it again`,
      }
    : { ...verdict, reason };
}
