import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { MessageRecord, RunResult } from "../../../core/result.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { tellShown } from "../../etcd/explain/revisions.ts";
import { parsePlan } from "../../plan.ts";
import { Exchanges } from "./exchanges.ts";
import { Beliefs } from "./leadership.ts";
import { Journeys, placeInLog } from "./operation-traces.ts";
import { goneAfterRestart, tellKnown, tellOperations, tellPassedOn } from "./operations.ts";
import type { Told } from "./told.ts";

interface Inside {
  readonly trace?: readonly ClusterEvent[];
  readonly messages?: readonly MessageRecord[];
  readonly plan?: PlanInput;
}

/** All operations of the history prove the anomaly. */
function told(name: string, text: string, { trace = [], messages = [], plan = {} }: Inside = {}): Told {
  const history = parseHistory(text);
  const run = { plan: parsePlan(plan), history, torn: false, trace, messages, result: undefined };
  const [journeys, exchanges] = [new Journeys(run), new Exchanges(run)];
  const anomaly = { name, guarantee: "a promise", explanation: "", witness: [] };
  const answeredAt: Told["answeredAt"] = (operation) =>
    exchanges.lastAnswerTo(operation)?.sent ?? operation.completeTime;
  return {
    log: [],
    run,
    scene: { nodes: ["n1", "n2", "n3"], spans: [], reigns: [] },
    beliefs: new Beliefs(run, []),
    journeys,
    exchanges,
    placeOf: (operation) =>
      placeInLog(journeys, operation, {
        node: operation.node,
        time: answeredAt(operation),
        what: exchanges.lastAnswerTo(operation)?.what,
      }),
    answeredAt,
    forbidden: [],
    anomaly,
    verdict: { checker: "any", validity: "invalid", reason: "", checked: 1, anomalies: [anomaly] },
    witness: history.client,
    from: 0,
    until: history.end,
  };
}

/** An entry that process 0 asked for at 1 s, unless said otherwise. */
function done(
  seconds: number,
  node: string,
  index: number,
  more: { [field: string]: Json } = {},
): ClusterEvent {
  return event(seconds, node, "carried-out", { index, term: 2, process: 0, asked: 1e9, ...more });
}

/** Of process 1 at n1: asked at 3 s, there at 3.1 s, back at 4 s. */
function exchange(request: string, response: string, answered: number): MessageRecord[] {
  const [asked, process] = [3e9, 1];
  return [
    { from: "clients", to: "n1", what: request, process, sent: asked, arrived: 3.1e9 },
    { from: "n1", to: "clients", what: response, process, asked, sent: answered * 1e9, arrived: 4e9 },
  ];
}

const write = `
  1s 0@n1 invoke write(x) 1
  2s 0@n1 ok     write(x)`;

describe("a write that was confirmed", () => {
  const disk = (seconds: number, node: string, kind: "written" | "synced"): ClusterEvent =>
    event(seconds, node, kind, { first: 7, last: 7, of: 2 });
  const tell = (trace: readonly ClusterEvent[], history = write, plan: PlanInput = {}): readonly Deed[] => {
    const all = told("lost write", history, { plan, trace: trace.toSorted((a, b) => a.time - b.time) });
    return tellOperations(all, all.witness);
  };
  const begun = [disk(1.1, "n1", "written"), disk(1.2, "n2", "written"), done(1.5, "n1", 7)];
  const few = [...begun, disk(1.3, "n1", "synced"), disk(1.6, "n2", "synced")];

  it("had to be on the disks of a majority by the time it was carried out", () => {
    expect(tell(few)).toEqual([
      {
        time: 1.5e9,
        sentence:
          "When n1 carried out process 0's write, entry 7, at 1.500 s, only n1 had that entry on its disk; an entry may be carried out and confirmed only once 2 of 3 nodes have it.",
      },
    ]);
    expect(tell(begun)[0]?.sentence).toContain("at 1.500 s, no node had that entry on its disk");
    expect(tell([...few, disk(1.4, "n2", "synced")])).toEqual([]);
  });

  it("is not said to lack disks where these are not seen, members change, or nothing was confirmed", () => {
    expect(tell([done(1.5, "n1", 7)])).toEqual([]);
    expect(tell(few, write, { faults: ["membership"] })).toEqual([]);
    expect(tell(few, write.replace("ok     write(x)", "info write(x) 1 ! timeout"))).toEqual([]);
  });
});

describe("a write that is gone after a restart", () => {
  const gone = (
    recovered: ClusterEvent,
    history = `${write}\n9s 1@n1 invoke read(x)`,
  ): string | undefined => {
    const all = told("lost write", history, { trace: [done(1.5, "n1", 7), recovered] });
    const [operation] = all.witness;
    const [entry] = all.journeys.entriesOf(operation!);
    return goneAfterRestart(all, operation!, entry!)?.[0]?.sentence;
  };
  const recovered = (seconds: number, last: number, node = "n1"): ClusterEvent =>
    event(seconds, node, "recovered", { last });

  it("lies beyond the end of the log of a node that had carried it out", () => {
    expect(gone(recovered(5, 6))).toBe(
      "When n1 had been started again, at 5.000 s, its log ended at entry 6: process 0's write, entry 7, was gone there.",
    );
    expect(gone(recovered(5, 7))).toBeUndefined();
  });

  it("had been there before, had been confirmed, and went before the violation showed", () => {
    expect(gone(recovered(1.2, 6))).toBeUndefined();
    expect(gone(recovered(5, 6, "n2"))).toBeUndefined();
    expect(gone(recovered(10, 6))).toBeUndefined();
    const unknown = "1s 0@n1 invoke write(x) 1\n9s 0@n1 info write(x) 1 ! timeout";
    expect(gone(recovered(5, 6), unknown)).toBeUndefined();
  });
});

describe("a lease that was renewed", () => {
  const history = `
    1s 0@n2 invoke revoke {"lease":"77"}
    2s 0@n2 ok     revoke
    3s 1@n1 invoke keepalive {"lease":"77"}
    4s 1@n1 ok     keepalive {"ttl":5}`;
  const tell = (
    answered: number,
    more: readonly MessageRecord[] = [],
    trace: readonly ClusterEvent[] = [],
  ) => {
    const messages = [...exchange("lease-keep-alive", "lease-keep-alive: revision 1", answered), ...more];
    const all = told("renewed after its end", history, { messages, trace });
    return [...tellPassedOn(all), ...tellOperations(all, all.witness)].map(({ sentence }) => sentence);
  };

  it("must not be so in the moment in which the leader is asked", () => {
    const hasty = (node: string, time: string): string =>
      `${node}, acting as the leader, answered for the lease as soon as the request arrived, at ${time}: it should have heard from a majority first that it still leads, and carried out all that had been committed when it was asked.`;
    expect(tell(3.1)).toEqual([hasty("n1", "3.100 s")]);
    expect(tell(3.3)).toEqual([]);
    const leader = (answered: number): MessageRecord[] => [
      { from: "n1", to: "n3", what: "ask-leader", sent: 3.1e9, arrived: 3.2e9 },
      { from: "n3", to: "n1", what: "leader-answer", sent: answered * 1e9, arrived: 3.5e9, asked: 3.1e9 },
    ];
    const passed = expect.stringMatching(/^n1 passed .* on to the leader, n3/);
    expect(tell(3.5, leader(3.2))).toEqual([passed, hasty("n3", "3.200 s")]);
    expect(tell(3.5, leader(3.4))).toEqual([passed]);
  });

  it("may have been ended before, as its leader knew", () => {
    const revoked = (seconds: number) => [done(seconds, "n1", 9, { did: "lease-revoke" })];
    expect(tell(3.3, [], revoked(2))).toEqual([
      "When n1 renewed the lease, it had carried out process 0's revoke, entry 9, already: it renewed a lease that did not exist any more.",
    ]);
    expect(tell(3.3, [], revoked(3.8))).toEqual([]);
  });
});

describe("a wrong answer of a node that was not behind", () => {
  const tell = (history: string, ...trace: readonly ClusterEvent[]): string[] =>
    tellKnown(
      told("stale read", `${write}\n${history}`, {
        trace,
        messages: exchange("any", "txn: revision 4", 3.5),
      }),
    ).map(({ sentence }) => sentence);
  const read = "3s 1@n1 invoke read(x)\n4s 1@n1 ok read(x) 0";

  it("came though it had carried out what was missed", () => {
    expect(tell(read, done(1.5, "n1", 7))).toEqual([
      "When n1 answered process 1's read of 3.000 s, it had carried out process 0's write of 1.000 s (entry 7): the node was not behind, so lag does not explain its answer.",
    ]);
    expect(tell(read, done(1.5, "n2", 7), done(1.5, "n1", 6, { process: 5 }))).toEqual([]);
  });

  it("may be an entry itself, behind what was missed", () => {
    const cas = "3s 1@n1 invoke cas(x) [0,2]\n4s 1@n1 ok cas(x) true";
    const own = (index: number) => done(3.5, "n1", index, { process: 1, asked: 3e9 });
    expect(tell(cas, done(1.5, "n1", 7), own(8))).toEqual([
      "Process 1's cas of 3.000 s is entry 8 of the log, after process 0's write of 1.000 s (entry 7): the node was not behind, so lag does not explain its answer.",
    ]);
    expect(tell(cas, own(8), done(3.8, "n1", 9))).toEqual([]);
  });
});

it("a read of a revision may have been shown the one after it", () => {
  const tell = (shown: number, newest: number, name = "read from the future"): string | undefined =>
    tellShown(
      told(
        name,
        `1s 0@n1 invoke read(x) {"revision":5}
         2s 0@n1 ok     read(x) {"revision":${newest},"entries":[{"modRevision":2},{"modRevision":${shown}}]}`,
      ),
    )[0]?.sentence;
  const next =
    "Process 0's read had asked for the state of revision 5. n1 showed that of revision 6, the one after it";
  expect(tell(6, 9)).toBe(`${next}.`);
  expect(tell(6, 6)).toContain(`${next}, which was the newest as well`);
  expect(tell(7, 9)).toBeUndefined();
  expect(tell(6, 9, "stale read")).toBeUndefined();
});

it("a request that the log does not hold as it was sent may have been judged when it arrived", () => {
  /** n1 carries out the write at `caughtUp`; the request that was changed had been sent at `changed`. */
  const tell = (caughtUp: number, changed = 3): string => {
    const all = told("lost update", `${write}\n3s 1@n1 invoke cas(x) [0,2]\n4s 1@n1 ok cas(x) true`, {
      trace: [
        done(0.5, "n1", 6, { process: 5 }),
        done(caughtUp, "n1", 7),
        done(3.5, "n1", 8, { process: 1, asked: 3e9 }),
      ],
      messages: exchange("txn", "txn: revision 4", 3.5),
    });
    const anomalies = [{ name: "acknowledged, not carried out as sent", time: changed * 1e9 }];
    const result = { verdicts: [{ anomalies }] } as unknown as RunResult;
    return tellOperations({ ...all, run: { ...all.run, result } }, all.witness)
      .map(({ sentence }) => sentence)
      .join(" ");
  };
  expect(tell(3.2)).toMatch(
    /cas reached n1, at 3\.100 s, .* entry 6 only, .* write, entry 7: its answer fits that state, .* entry 8/,
  );
  for (const other of [tell(1.5), tell(3.2, 2)]) expect(other).not.toContain("fits that state");
});
