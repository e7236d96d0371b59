import { describe, expect, it } from "vitest";
import { NEMESIS } from "../../history/op.ts";
import { MILLISECOND } from "../../runtime/runtime.ts";
import { InferredLeaders } from "./leaders.ts";

const NODES = ["n1", "n2", "n3"];

/** Times are in milliseconds. */
function cluster(boot = {}, converges = false) {
  const dead = new Set<string>();
  const leaders = new InferredLeaders(NODES, { boot, converges, isDead: (node) => dead.has(node) });
  const send = (from: string, to: string, at: number, over: object | null = {}) => {
    const connection = over ?? undefined;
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
  const fault = (at: number) =>
    leaders.record({ process: NEMESIS, type: "ok", f: "start-fault", time: at * MILLISECOND }, false);
  const roles = (trace = []) =>
    leaders.addedTo(trace).map(({ node, time, detail }) => [node, time / MILLISECOND, detail.leads]);
  return { leaders, dead, send, ask, every100, write, fault, roles };
}

describe("in the messages", () => {
  it("follows the heartbeats through a failover, beside gossip", () => {
    const { ask, every100, roles } = cluster();
    every100(0, 2_000, (at) => {
      ask("n2", ["n1", "n3"], at);
      if (at % 1_000 === 500) ask("n1", ["n3"], at + 50);
    });
    ask("n3", ["n1"], 2_200);
    every100(3_000, 4_000, (at) => ask("n3", ["n1"], at));
    expect(roles()).toEqual([
      ["n2", 0, true],
      ["n2", 3_000, false],
      ["n3", 3_000, true],
    ]);
  });

  it("dates a leader back to its election, and lets the old one lead while it serves", () => {
    const { leaders, ask, every100, write, roles } = cluster({ server: "n1" });
    every100(0, 2_000, (at) => ask("n1", ["n2", "n3"], at));
    every100(3_000, 3_300, (at) => ask("n3", ["n2"], at));
    write(3_200, "n3");
    for (const type of ["invoke", "ok"])
      leaders.record({ process: 1, type, f: "read", node: "n1", time: 3_400 * MILLISECOND }, false);
    expect(roles().slice(1)).toEqual([
      ["n3", 3_002, true],
      ["n1", 3_400, false],
    ]);
  });

  it("takes no gossip for heartbeats while there is no leader", () => {
    const { leaders, send, ask, every100 } = cluster();
    every100(0, 1_000, (at) => ask("n2", ["n1", "n3"], at));
    every100(1_000, 3_000, (at) => send("n1", "n3", at, null));
    expect(leaders.leader).toBe("n2");
  });

  it("takes no follower for the leader that works off a backlog", () => {
    const { leaders, send, ask, every100 } = cluster();
    every100(0, 1_000, (at) => ask("n2", ["n1", "n3"], at));
    for (let at = 1_000; at < 1_400; at += 20) {
      ask("n3", ["n2"], at);
      send("n2", "n1", at + 2);
      send("n1", "n2", at + 12);
      send("n2", "n1", at + 14);
    }
    expect(leaders.leader).toBe("n2");
  });

  it("does not add a later request for votes to the heartbeats of a brief term", () => {
    const { leaders, ask, every100 } = cluster();
    every100(0, 1_000, (at) => ask("n2", ["n1", "n3"], at));
    every100(2_000, 2_500, (at) => ask("n1", ["n3"], at));
    ask("n1", ["n3"], 20_000);
    expect(leaders.leader).toBe("n2");
  });

  it("finds heartbeats that are datagrams", () => {
    const { leaders, send, every100 } = cluster();
    every100(0, 1_000, (at) => {
      for (const to of ["n1", "n3"]) send("n2", to, at, null);
    });
    expect(leaders.leader).toBe("n2");
  });

  it("dates a takeover back over the heartbeats that a client's request has hidden", () => {
    const { send, ask, every100, roles } = cluster();
    every100(0, 1_000, (at) => ask("n2", ["n1", "n3"], at));
    send("clients", "n3", 1_900);
    every100(2_000, 4_000, (at) => ask("n3", ["n1"], at));
    expect(roles().at(-1)).toEqual(["n3", 2_000, true]);
  });

  it("counts a leader that is elected again after its restart as a new one", () => {
    const { leaders, dead, ask, every100, fault, roles } = cluster();
    every100(0, 1_000, (at) => ask("n2", ["n1", "n3"], at));
    dead.add("n2");
    fault(1_000);
    dead.clear();
    ask("n2", ["n1", "n3"], 1_500);
    expect(leaders.current()).toEqual([]);
    every100(2_000, 3_000, (at) => ask("n2", ["n1", "n3"], at));
    expect([leaders.current(), roles().at(-1)]).toEqual([["n2"], ["n2", 2_000, true]]);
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
      ["n1", 1, true],
      ["n2", 5, true],
      ["n1", 9, false],
    ]);
    expect(roles([{ kind: "role", node: "n3", time: 0, detail: { leads: true } }])).toEqual([
      ["n3", 0, true],
    ]);
  });
});

describe("after the leader was cut off", () => {
  const REFUSED = "PUT /a: 503";

  function cutOff(boot = {}) {
    const all = cluster(boot);
    all.every100(0, 1_000, (at) => all.ask("n1", ["n2", "n3"], at));
    all.fault(1_000);
    return all;
  }

  it("a write makes its node the leader at once, if followers have refused at the boot", () => {
    const { leaders, ask, every100, write, roles } = cutOff({ server: "n1" });
    ask("n3", ["n2"], 2_000);
    write(2_050, "n3");
    expect([leaders.current(), roles().at(-1)]).toEqual([["n3"], ["n3", 2_050, true]]);
    every100(2_100, 3_000, (at) => ask("n3", ["n2"], at));
    expect(roles().at(-1)).toEqual(["n3", 2_000, true]);
  });

  it("a node that polls its peer, and refuses every request, is not shown as a leader", () => {
    const { ask, every100, write, roles } = cutOff({ server: "n1" });
    every100(2_000, 3_000, (at) => ask("n2", ["n3"], at));
    expect(roles().at(-1)).toEqual(["n2", 2_000, true]);
    write(3_000, "n2", REFUSED);
    write(3_100, "n3");
    expect(roles().flatMap(([node, , leads]) => (leads ? node : []))).toEqual(["n1", "n3"]);
  });

  it("no fault is aimed at such a node, however long it goes on polling", () => {
    const { leaders, ask, every100, write } = cutOff({ server: "n1" });
    every100(2_000, 3_000, (at) => ask("n2", ["n3"], at));
    write(3_000, "n2", REFUSED);
    expect(leaders.current()).toEqual([]);
    write(3_100, "n3");
    leaders.record({ process: NEMESIS, type: "ok", f: "start-clock", time: 3_150 * MILLISECOND }, false);
    every100(3_200, 6_000, (at) => ask("n2", ["n3"], at));
    expect(leaders.current()).toEqual(["n3"]);
    write(6_000, "n2");
    expect(leaders.current()).toEqual(["n2"]);
  });

  it.each([
    ["leaders", REFUSED, ["pause"]],
    ["n2", REFUSED, ["pause"]],
    ["one", REFUSED, []],
    ["leaders", undefined, []],
  ])("a pause of %s, after which the node responds with %s, is misaimed: %j", (target, error, misaimed) => {
    const { leaders, ask, every100, write } = cutOff({ server: "n1" });
    every100(2_000, 3_000, (at) => ask("n2", ["n3"], at));
    expect(leaders.named()).toEqual(["n2"]);
    const pause = { process: NEMESIS, f: "start-pause", value: { target }, time: 3_000 * MILLISECOND };
    leaders.record({ ...pause, type: "invoke" }, false);
    write(4_000, "n2", error);
    expect(leaders.misaimedFaults).toEqual(misaimed);
  });

  it("the first write dates the takeover, once the other node is seen to refuse", () => {
    const { leaders, write, roles } = cutOff();
    write(2_000, "n3");
    expect(leaders.current()).toEqual([]);
    write(2_100, "n2", REFUSED);
    write(2_500, "n3");
    expect([leaders.current(), roles().at(-1)]).toEqual([["n3"], ["n3", 2_000, true]]);
  });

  it("a follower that forwards is no leader, although all refused during the election", () => {
    const { leaders, ask, every100, write } = cutOff();
    leaders.record({ process: 1, type: "invoke", f: "write", node: "n2", time: 0 }, true);
    leaders.record({ process: 1, type: "ok", f: "write", node: "n2", time: 1_001 * MILLISECOND }, true);
    for (const node of NODES) write(1_500, node, REFUSED);
    write(2_000, "n2");
    write(2_010, "n1", REFUSED);
    write(2_020, "n2");
    expect([leaders.current(), leaders.followersRefuse]).toEqual([[], false]);
    every100(2_100, 3_000, (at) => ask("n3", ["n2"], at));
    expect(leaders.current()).toEqual(["n3"]);
  });

  it("it does not go on leading by forwarding to its successor", () => {
    const { leaders, ask, every100, write, roles } = cutOff();
    write(1_500, "n2", REFUSED);
    every100(2_000, 3_000, (at) => ask("n3", ["n2"], at));
    const read = { process: 1, f: "read", node: "n1" };
    leaders.record({ ...read, type: "invoke", time: 3_000 * MILLISECOND }, false);
    ask("n1", ["n3"], 3_001);
    leaders.record({ ...read, type: "ok", time: 3_010 * MILLISECOND }, false);
    expect(roles()).toContainEqual(["n1", 2_000, false]);
  });

  it("its late acknowledgement does not bring it back", () => {
    const { leaders, write } = cutOff({ server: "n1" });
    const late = { process: 1, f: "write", node: "n1" };
    leaders.record({ ...late, type: "invoke", time: 999 * MILLISECOND }, true);
    write(2_000, "n3");
    leaders.record({ ...late, type: "ok", time: 3_000 * MILLISECOND }, true);
    expect(leaders.current()).toEqual(["n3"]);
  });
});

it("a follower's write leaves a leader alone that has taken part in it", () => {
  const { leaders, ask, every100 } = cluster();
  every100(0, 1_000, (at) => ask("n1", ["n2", "n3"], at));
  const write = { process: 0, f: "write", node: "n2" };
  leaders.record({ ...write, type: "invoke", time: 1_000 * MILLISECOND }, true);
  ask("n2", ["n1"], 1_001);
  leaders.record({ ...write, type: "ok", time: 1_010 * MILLISECOND }, true);
  expect(leaders.current()).toEqual(["n1"]);
});

describe("a node that polls both of its peers", () => {
  it("does not replace a leader that nothing has disturbed", () => {
    const { leaders, ask, every100 } = cluster({ server: "n1" });
    every100(0, 2_000, (at) => ask("n2", ["n1", "n3"], at));
    expect(leaders.current()).toEqual(["n1"]);
  });

  it.each([
    ["refuses", ["PUT /a: 503"]],
    ["redirects", [undefined, "n1"]],
  ])("does not lead if it %s, while a peer serves", (_, response) => {
    const { leaders, ask, every100, write, roles } = cluster();
    every100(0, 2_000, (at) => ask("n2", ["n1", "n3"], at));
    for (const at of [2_000, 2_200]) {
      write(at, "n2", ...response);
      ask("n2", ["n1", "n3"], at + 100);
      write(at + 100, "n1");
      expect(leaders.current()).not.toContain("n2");
    }
    expect(roles().map(([node]) => node)).not.toContain("n2");
  });
});

it("the node that served alone at the boot leads before any operation", () => {
  expect(cluster({ server: "n2" }).leaders.current()).toEqual(["n2"]);
});

describe("where every node accepts writes", () => {
  /** n2 talks to its peers as a leader would, and then some nodes acknowledge a write each. */
  function rolesAfter(writers: string[], { forwards = false, converges = false } = {}) {
    const { leaders, ask, every100, write, roles } = cluster({}, converges);
    every100(0, 2_000, (at) => ask("n2", ["n1", "n3"], at));
    for (const [i, node] of writers.entries()) {
      if (forwards) ask("n2", ["n1", "n3"], 2_000 + 100 * i);
      write(2_000 + 100 * i, node);
    }
    return [leaders.leader, roles().length];
  }

  it("infers no leader if they do so alone", () => {
    expect(rolesAfter(NODES)).toEqual([undefined, 0]);
    expect(rolesAfter(["n1", "n3"], { converges: true })).toEqual([undefined, 0]);
  });

  it.each([false, true])("keeps a leader to which they forward, or which alone takes writes", (converges) => {
    expect(rolesAfter(NODES, { forwards: true, converges })).toEqual(["n2", 1]);
    expect(rolesAfter(["n2", "n2", "n2"], { converges })).toEqual(["n2", 1]);
  });
});
