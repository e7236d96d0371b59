import { describe, expect, it } from "vitest";
import { NEMESIS } from "../../history/op.ts";
import { MILLISECOND } from "../../runtime/runtime.ts";
import { InferredLeaders } from "./leaders.ts";

const NODES = ["n1", "n2", "n3"];

/** Times are in milliseconds. */
function cluster() {
  const leaders = new InferredLeaders(NODES);
  const send = (from: string, to: string, at: number, connection = {}) => {
    const [sentAt, deliveredAt] = [at * MILLISECOND, (at + 1) * MILLISECOND];
    leaders.hear({ from, to, connection, message: { data: Buffer.alloc(99) }, sentAt, deliveredAt });
  };
  const ask = (from: string, peers: string[], at: number) => {
    for (const to of peers) send(from, to, at);
    for (const to of peers) send(to, from, at + 2);
  };
  const every100 = (from: number, until: number, act: (at: number) => void) => {
    for (let at = from; at < until; at += 100) act(at);
  };
  const write = (at: number, node: string, error?: string, server = node) => {
    const event = { process: 0, f: "write", time: at * MILLISECOND, node };
    leaders.record({ ...event, type: "invoke" }, true);
    leaders.record({ ...event, node: server, ...(error ? { type: "info", error } : { type: "ok" }) }, true);
  };
  const roles = (trace = []) =>
    leaders.addedTo(trace).map(({ node, time, detail }) => [node, time / MILLISECOND, detail.leads]);
  return { leaders, send, ask, every100, write, roles };
}

describe("in the messages", () => {
  it("follows the heartbeats through a failover, beside gossip", () => {
    const { ask, every100, roles } = cluster();
    every100(0, 2_000, (at) => {
      ask("n2", ["n1", "n3"], at);
      if (at % 1_000 === 500) ask("n1", ["n3"], at + 50);
    });
    every100(3_000, 4_000, (at) => ask("n3", ["n1"], at));
    expect(roles()).toEqual([
      ["n2", 0, true],
      ["n2", 3_000, false],
      ["n3", 3_000, true],
    ]);
  });

  it("takes no coordinator of a client's requests for a leader", () => {
    const { leaders, send, ask, every100 } = cluster();
    const connection = {};
    every100(0, 2_000, (at) => {
      send("clients", "n1", at, connection);
      ask("n1", ["n2", "n3"], at + 30);
      send("n1", "clients", at + 40, connection);
    });
    expect(leaders.leader).toBeUndefined();
  });

  it.each([
    ["all nodes gossip", NODES, (node: string) => NODES.filter((other) => other !== node)],
    ["a replica polls", ["n2"], () => ["n1"]],
  ])("finds none if %s", (_name, senders, peersOf) => {
    const { leaders, ask, every100 } = cluster();
    every100(0, 3_000, (at) => {
      for (const [i, node] of senders.entries()) ask(node, peersOf(node), at + 30 * i);
    });
    expect(leaders.leader).toBeUndefined();
  });
});

describe("in the responses", () => {
  it.each([
    ["PUT /a: 503 not the leader", "n1"],
    ["9 FAILED_PRECONDITION: not the leader", "n1"],
    ["14 UNAVAILABLE: No connection established", undefined],
    ["PUT /a: timed out", undefined],
  ])("the others fail with %s", (error, leader) => {
    const { leaders, write } = cluster();
    for (const [at, node] of [...NODES, "n1"].entries()) write(at, node, node === "n1" ? undefined : error);
    expect(leaders.leader).toBe(leader);
  });

  it("counts a redirect as a refusal", () => {
    const { leaders, write } = cluster();
    for (const [at, node] of NODES.entries()) write(at, node, undefined, "n1");
    expect(leaders.leader).toBe("n1");
  });

  it("does not count the errors of an outage", () => {
    const { leaders, write } = cluster();
    write(0, "n1");
    leaders.record({ process: NEMESIS, type: "invoke", f: "start-kill", time: 0 }, false);
    for (const node of NODES) write(1, node, "PUT /a: 503");
    write(2, "n1");
    expect(leaders.leader).toBeUndefined();
  });

  it("lets a former leader lead for as long as it serves, and leaves a trace with logged roles alone", () => {
    const { leaders, write, roles } = cluster();
    for (const [at, node] of NODES.entries()) write(at, node, undefined, "n1");
    write(5, "n2");
    leaders.record({ process: 1, type: "ok", f: "read", node: "n1", time: 9 * MILLISECOND }, false);
    expect(roles()).toEqual([
      ["n1", 2, true],
      ["n2", 5, true],
      ["n1", 9, false],
    ]);
    expect(roles([{ kind: "role", node: "n3", time: 0, detail: { leads: true } }])).toEqual([
      ["n3", 0, true],
    ]);
  });
});
