/** Accounts of recorded calls, which are encoded as etcd's API has them and then decoded. */
import { createFileRegistry, fromBinary, fromJson, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { beforeEach, describe, expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import { Conversation } from "../../../protocols/wire/conversation.ts";
import { etcdStreamEnd } from "../../../protocols/wire/etcd/messages.ts";
import { Schemas } from "../../../protocols/wire/protobuf.ts";
import { descriptors } from "../../../systems/etcd/protocol/generated/descriptors.ts";
import { storyOf } from "../../explain/story.ts";
import { exchange, site } from "../../testdata/calls.ts";
import { event } from "../../testdata/trace.ts";
import { accountLines } from "../text.ts";

const schemas = new Schemas([descriptors]);
const registry = createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors, "base64")));
const inBase64 = (name, value) => (/^(key|value|range_end)$/.test(name) ? btoa(value) : value);
const LEASE = "5592498562310604040";
const ROUTES = { key: "/routes/", range_end: "/routes0" };
const INSTANCES = { key: "/instances/", range_end: "/instances0" };
const at = (revision, fields = {}) => ({ header: { revision }, ...fields });

let messages = [];
let exchanges = 1e6;
const latest = new Map();
beforeEach(() => {
  messages = [];
});

/** A message between a node and the store. A node has one connection, and a stream for each method. */
function send(seconds, node, method, side, body, more = {}) {
  const [service, name] = method.split("/");
  const { input, output } = registry
    .getService(`etcdserverpb.${service}`)
    .methods.find((each) => each.name === name);
  const schema = side === "client" ? input : output;
  const bytes = Buffer.from(toBinary(schema, fromJson(schema, JSON.parse(JSON.stringify(body, inBase64)))));
  const path = `/etcdserverpb.${method}`;
  const [from, to] = side === "client" ? [node, "store-1"] : ["store-1", node];
  const role = side === "client" ? "request" : "response";
  if (role === "request") latest.set(node + method, ++exchanges);
  const message = {
    ...{ from, to, sent: seconds * 1e9, arrived: seconds * 1e9 + 1e6, connection: -Number(node.at(-1)) },
    what: schemas.text(path, side, bytes),
    fields: schemas.fields(path, side, method.length, bytes),
    decoded: { protocol: "grpc", role, operation: method, exchange: latest.get(node + method) },
    ...more,
  };
  messages.push(message);
  return message;
}

function call(seconds, node, method, request, reply, line) {
  send(seconds, node, method, "client", request, line && { site: site("main.go", line) });
  return send(seconds + 0.002, node, method, "server", reply);
}

const get = (seconds, node, range, revision, keys = [], line = 30) =>
  call(
    seconds,
    node,
    "KV/Range",
    range,
    at(revision, { count: keys.length, kvs: keys.map((key) => ({ key, mod_revision: revision })) }),
    line,
  );
const put = (seconds, node, key, revision, lease, value = "on") =>
  call(seconds, node, "KV/Put", { key, value, lease }, at(revision), 63);
const watch = (seconds, node, request, revision, watch_id = 0) =>
  call(
    seconds,
    node,
    "Watch/Watch",
    { create_request: request },
    at(revision, { created: true, watch_id }),
    41,
  );
const report = (seconds, node, reply, more) => send(seconds, node, "Watch/Watch", "server", reply, more);
const deliver = (seconds, node, key, revision, type = "PUT", more = {}) =>
  report(seconds, node, at(revision, { events: [{ type, kv: { key, mod_revision: revision } }] }), more);
const grant = (seconds, node, ID = LEASE) =>
  call(seconds, node, "Lease/LeaseGrant", { TTL: 5 }, { ID, TTL: 5 }, 50);
const renew = (seconds, node, TTL = 5, ID = LEASE, revision = 3) =>
  call(seconds, node, "Lease/LeaseKeepAlive", { ID }, at(revision, { ID, TTL }));

const PARTITION = [
  "3s nemesis invoke start-partition {}",
  '3s nemesis ok start-partition {"cut":["api-2>store-1"]}',
  "15s nemesis invoke heal-partition {}",
  "15s nemesis ok heal-partition {}",
];

/** The lines of the account of a wrong final read on api-2 at 60 s, without their numbers and padding. */
function account(run = {}) {
  return told(run).slice(1);
}

/** The same, after the headline. */
function told({
  before = [],
  logs = [],
  anomaly = {},
  last = "final",
  script = [],
  trace = [],
  checker = "check",
}) {
  const history = parseHistory(
    [...before, `60s 0@api-2 invoke ${last}`, `61s 0@api-2 ok ${last} []`].join("\n"),
  );
  const witness = [history.client.at(-1).completeIndex];
  const anomalies = [{ name: "wrong", guarantee: "", explanation: "", witness, ...anomaly }];
  const story = storyOf({
    plan: { services: {}, script: script ?? undefined },
    history,
    messages,
    trace: [event(0, "tester", "began", { wall: 0 }), ...trace],
    logs: [{ node: "api-2", lines: logs.map(([seconds, text]) => ({ wall: seconds * 1000, text })) }],
    result: { verdicts: [{ checker, validity: "invalid", anomalies }], nodeEnds: [] },
  });
  const rows = accountLines(story).slice(0, story.steps.length);
  return [story.headline, ...rows.map((line) => line.replace(/^. +\d+ +/, "").replace(/ {2,}/g, " | "))];
}

function follow(node = "api-2") {
  get(1, node, ROUTES, 6);
  watch(1.1, node, { ...ROUTES, start_revision: 7 }, 6);
}

/** A call of the JSON gateway, on a connection of its own. The response to a watch does not end. */
function post(seconds, node, route, request, reply) {
  const connection = ++exchanges;
  const conversation = new Conversation({
    schemas,
    wantsFields: true,
    nextExchange: () => connection,
    heard: ({ tag: [from, to, sent], ...message }) =>
      messages.push({ ...message, from, to, sent, arrived: sent + 1e6, connection }),
  });
  const body = (json) => JSON.stringify(json, inBase64);
  const chunk = (json) =>
    `Transfer-Encoding: chunked\r\n\r\n${body(json).length.toString(16)}\r\n${body(json)}\r\n`;
  const end = "0\r\n\r\n";
  const response = route === "watch" ? chunk({ result: reply }) : chunk(reply) + end;
  const time = seconds * 1e9;
  conversation.push("client", Buffer.from(`POST /v3/${route} HTTP/1.1\r\n${chunk(request)}${end}`), [
    node,
    "store-1",
    time,
  ]);
  conversation.push("server", Buffer.from(`HTTP/1.1 200 OK\r\n${response}`), ["store-1", node, time + 2e6]);
}

describe("a watch through the JSON gateway", () => {
  beforeEach(() => {
    post(1, "api-2", "kv/range", ROUTES, at(6));
    post(
      1.1,
      "api-2",
      "watch",
      { create_request: { ...ROUTES, start_revision: 7 } },
      at(6, { created: true }),
    );
    post(4, "api-2", "kv/put", { key: "/routes/b", value: "on" }, at(7));
  });

  it("is opened again after a change", () => {
    post(5, "api-2", "watch", { create_request: ROUTES }, at(7, { created: true }));
    expect(account()).toEqual(
      expect.arrayContaining([
        "watch /routes/* from now on | no events",
        "misses revision 7 (put /routes/b): the new watch begins at revision 8",
      ]),
    );
  });

  it("has not ended just because later calls have other connections", () => {
    expect(account().join()).toContain("it has not received revision 7");
    expect(account().join()).not.toContain("new connection");
  });
});

describe("a watch", () => {
  it("is cancelled by a compaction, on the replica that failed, among others that are well", () => {
    follow("api-1");
    follow();
    watch(1.2, "api-2", { key: "/limits" }, 6, 1);
    put(4, "api-1", "/routes/b", 9);
    deliver(4.1, "api-1", "/routes/b", 9);
    report(16, "api-2", { canceled: true, compact_revision: 12 });
    const logs = [
      [5, '{"level":"warn","caller":"clientv3/retry_interceptor.go:62","msg":"retrying failed"}'],
      [17, "2023/11/14 22:13:28 the watch has ended"],
    ];
    expect(account({ before: PARTITION, logs })).toEqual([
      "api-2 | get /routes/* | main.go:30 | no keys, revision 6",
      "watch /routes/* from revision 7 | main.go:41 | no events",
      expect.stringMatching(/^fault \| partition/),
      'api-1 | put /routes/b "on" | main.go:63 | revision 9',
      "api-2 | the watch of /routes/* is cancelled: revision 7 is compacted (the oldest is 12); it is not opened again",
      "api-2 | logs: the watch has ended",
      "api-2 | after 57 s, it has not received revision 9 (put /routes/b)",
      "final read | returns []",
    ]);
  });

  it("stays dead although another part of the program watches the same keys", () => {
    const openFrom = (line, seconds, id, revision) => {
      const first = messages.length;
      get(seconds, "api-2", ROUTES, revision);
      watch(seconds + 0.1, "api-2", { ...ROUTES, start_revision: revision + 1 }, revision, id);
      for (const each of messages.slice(first))
        if (each.site) each.site = { ...each.site, callers: [{ file: "main.go", line }] };
    };
    openFrom(10, 1, 0, 6);
    openFrom(20, 2, 1, 6);
    for (const watch_id of [0, 1]) report(16, "api-2", { watch_id, canceled: true, compact_revision: 8 });
    openFrom(20, 17, 2, 8);
    put(20, "api-1", "/routes/b", 9);
    report(20.1, "api-2", at(9, { watch_id: 2, events: [{ kv: { key: "/routes/b", mod_revision: 9 } }] }));
    expect(account().join("\n")).toMatch(/main\.go:10.*not opened again.*has not received revision 9/s);
  });

  it("is not blamed on the restart with which replicas are compared", () => {
    follow();
    put(4, "api-1", "/routes/b", 9);
    const trace = [event(30, "api-1", "process-ended"), event(31, "api-1", "process-started")];
    const lines = account({ before: [...PARTITION, "20s nemesis invoke probe"], trace }).join("\n");
    expect(lines).toMatch(/partition/);
    expect(lines).not.toMatch(/restarts/);
  });

  it("misses the revision between the read and itself", () => {
    get(1, "api-2", ROUTES, 6);
    put(2, "api-1", "/routes/a", 7);
    watch(3, "api-2", ROUTES, 7);
    expect(account()).toContain(
      "misses revision 7 (put /routes/a): the read was at revision 6, and the watch begins at revision 8",
    );
  });

  it("ends with its stream, or is cancelled by the program", () => {
    follow();
    put(9, "api-1", "/routes/b", 9);
    const fields = etcdStreamEnd("/etcdserverpb.Watch/Watch", "Watch/Watch".length, "etcdserver: no leader");
    report(5, "api-2", {}, { fields });
    expect(account().join("\n")).toContain("is cancelled: etcdserver: no leader; it is not opened again");
    messages.pop();
    send(5, "api-2", "Watch/Watch", "client", { cancel_request: {} });
    expect(account().join("\n")).toContain("cancels the watch of /routes/*");
  });

  it("waits for a future revision after a restore, whose revisions are used again", () => {
    follow();
    put(2, "api-1", "/routes/a", 7);
    deliver(2.1, "api-2", "/routes/a", 7);
    watch(10, "api-2", { ...ROUTES, start_revision: 8 }, 4);
    put(11, "api-1", "/routes/b", 5);
    expect(account().join("\n")).toMatch(
      /the store is only at revision 4.*not received revision 5 \(put \/routes\/b\)/s,
    );
  });

  it("has received revisions that a restore takes back", () => {
    follow();
    deliver(2.1, "api-2", "/routes/a", 7);
    send(10, "api-2", "Watch/Watch", "client", { create_request: { ...ROUTES, start_revision: 8 } });
    report(10.1, "api-2", at(4, { created: true }));
    get(60.5, "api-2", ROUTES, 4, [], 70);
    const before = [
      "5s nemesis invoke start-restore {}",
      '5s nemesis ok start-restore {"nodes":["store-1"]}',
    ];
    const trace = [event(5.1, "store-1", "process-ended"), event(6, "store-1", "process-started")];
    expect(account({ before, trace }).join("\n")).toMatch(
      /main.go:41 \| 1 event, until revision 7.*restored from a backup.*only at revision 4/s,
    );
  });

  it("has not received an event that was lost on its way", () => {
    follow();
    deliver(4, "api-2", "/routes/b", 9, "DELETE", { arrived: null });
    expect(account().join("\n")).toContain("has not received revision 9 (del /routes/b)");
  });

  it("is not said to miss what it received, filtered out, did not watch, or loaded again", () => {
    get(1, "api-2", ROUTES, 6);
    watch(1.1, "api-2", { ...ROUTES, start_revision: 7, filters: ["NODELETE"] }, 6);
    put(2, "api-1", "/routes/a", 7);
    deliver(2.1, "api-2", "/routes/a", 7);
    call(3, "api-1", "KV/DeleteRange", { key: "/routes/a" }, at(8, { deleted: 1 }));
    put(4, "api-1", "/other", 9);
    put(5, "api-1", "/routes/b", 10);
    get(6, "api-2", ROUTES, 10, ["/routes/b"]);
    expect(account().join("\n")).not.toMatch(/misses|not received|revision [789] \(/);
  });

  it("still misses a change that a client's request has read from the store", () => {
    follow();
    put(5, "api-1", "/routes/b", 7);
    call(60.5, "api-2", "KV/Range", ROUTES, at(7), 99);
    expect(account().join("\n")).toContain("has not received revision 7");
  });

  it("is shown if it has fewer keys than the read before it", () => {
    get(1, "api-2", ROUTES, 6);
    watch(1.1, "api-2", { key: "/routes/", start_revision: 7 }, 6);
    put(3, "api-1", "/routes/a", 7);
    const before = ["2900ms 1@api-1 invoke add", "3050ms 1@api-1 ok add"];
    expect(account({ before })).toContain("watch /routes/ from revision 7 | main.go:41 | no events");
  });

  it("shows its last events if all arrived", () => {
    follow();
    call(3, "api-1", "KV/DeleteRange", { key: "/routes/a" }, at(7, { deleted: 1 }));
    deliver(3.1, "api-2", "/routes/a", 7, "DELETE");
    const before = ["2900ms 1@api-1 invoke remove", "3050ms 1@api-1 ok remove"];
    expect(account({ before })).toContain("api-2 | its watch receives del /routes/a (revision 7)");
  });

  it("is shown in a long run, with the fault of that time", () => {
    follow();
    const before = [...PARTITION];
    for (let i = 0; i < 200; i++) {
      const ms = 16_000 + 100 * i;
      before.push(`${ms}ms 1@api-1 invoke add ${i}`, `${ms + 50}ms 1@api-1 ok add`);
      put(ms / 1000 + 0.01, "api-1", `/routes/${i}`, 7 + i);
    }
    expect(account({ before, script: null }).join("\n")).toMatch(
      /watch .*partition.*put \/routes\/0.*not received revision 7 .* and 199 later changes/s,
    );
  });
});

describe("a lease", () => {
  function register() {
    grant(1, "api-2");
    put(1.1, "api-2", "/instances/api-2", 2, LEASE);
    renew(2, "api-2");
  }
  const lose = (seconds) =>
    send(seconds, "api-2", "Lease/LeaseKeepAlive", "client", { ID: LEASE }, { arrived: null });

  it("expires with its keys, among the renewals of others", () => {
    register();
    grant(1, "api-1", "7");
    put(1.2, "api-1", "/instances/api-1", 3, "7");
    for (let seconds = 2; seconds < 60; seconds++) renew(seconds, "api-1", 5, "7");
    [4, 5, 6].forEach(lose);
    get(60.5, "api-2", INSTANCES, 4, ["/instances/api-1"]);
    expect(
      account({ before: PARTITION, logs: [[8, "2023-11-14 22:13:28.529937 I | membership has ended"]] }),
    ).toEqual([
      "api-2 | grant a lease for 5 s | main.go:50 | lease …680508",
      'put /instances/api-2 "on" with lease …680508 | main.go:63 | revision 2',
      expect.stringMatching(/^fault \| partition/),
      "api-2 | renew lease …680508 | 3 requests are lost",
      "logs: membership has ended",
      "store-1 | lease …680508 of api-2 has expired; /instances/api-2 is deleted and not put again",
      "api-2 | get /instances/* | main.go:30 | 1 key, revision 4",
      "final read | returns []",
    ]);
  });

  it("is not said to have expired without a sign of it", () => {
    register();
    [4, 5, 6].forEach(lose);
    call(30, "api-1", "KV/Range", { ...INSTANCES, serializable: true }, at(3));
    call(
      31,
      "api-1",
      "KV/Range",
      { ...INSTANCES, limit: 1 },
      at(3, { count: 2, kvs: [{ key: "/instances/a" }] }),
    );
    expect(account({ before: PARTITION }).join("\n")).not.toContain("expire");
  });

  it.each([
    ["deleted", () => send(3, "api-1", "KV/DeleteRange", "client", INSTANCES)],
    ["revoked", () => call(3, "api-2", "Lease/LeaseRevoke", { ID: LEASE }, at(3))],
    ["lost in a restore", () => renew(20, "api-2", 0, LEASE, 1)],
    ["lost before its time", () => renew(3, "api-2", 0)],
  ])("is not said to have expired if its key was %s", (_, remove) => {
    register();
    remove();
    get(60.5, "api-2", INSTANCES, 3);
    expect(account().join("\n")).not.toContain("expire");
  });

  it("is not said to be left unrenewed while a fault may hold its renewals back", () => {
    register();
    get(60.5, "api-2", INSTANCES, 3);
    expect(account().join("\n")).toContain("it sends no further renewal");
    expect(account({ before: PARTITION }).join("\n")).not.toContain("no further");
  });

  it("is followed by the writes of its holder and of another replica", () => {
    register();
    renew(16, "api-2", 0);
    for (const [i, node] of ["api-1", "api-2", "api-1", "api-2"].entries())
      put(17 + i, node, "/report", 4 + i);
    expect(account().join("\n")).toMatch(
      /has expired.*api-1 \| put \/report.*revision 4\napi-2 \| put \/report/s,
    );
  });

  it("of a lock leaves room for the calls of the operations that held it", () => {
    grant(1, "api-2");
    put(2, "api-2", "/lock/2", 2, LEASE);
    get(2.1, "api-2", { key: "/count" }, 2);
    deliver(7, "api-1", "/lock/2", 3, "DELETE");
    put(8, "api-1", "/count", 4);
    put(9, "api-2", "/count", 5);
    const before = [
      "1900ms 1@api-2 invoke add",
      "3s 2@api-1 invoke add",
      "8100ms 2@api-1 ok add",
      "9100ms 1@api-2 ok add",
    ];
    expect(account({ before }).join("\n")).toMatch(/get \/count.*expires.*put \/count.*put \/count/s);
  });

  it("is missing from a key that outlives its process", () => {
    put(1, "api-1", "/instances/api-1", 2);
    get(60.5, "api-2", INSTANCES, 2, ["/instances/api-1"]);
    expect(account().join("\n")).not.toContain("no lease");
    expect(account({ trace: [event(5, "api-1", "process-ended")] })[0]).toContain(
      "revision 2; the key has no lease",
    );
  });

  it("is replaced by one that has no key", () => {
    register();
    renew(16, "api-2", 0);
    grant(17, "api-2", "9");
    expect(account().join("\n")).toMatch(/has expired.*not put again.*is not found.*grant a lease.*lease 9/s);
  });

  it("takes the key that its holder, after a restart, found to exist", () => {
    register();
    grant(4, "api-2", "9");
    const compare = [{ target: "CREATE", key: "/instances/api-2", create_revision: 0 }];
    call(4.1, "api-2", "KV/Txn", { compare }, at(2));
    get(60.5, "api-2", INSTANCES, 3);
    expect(account().join("\n")).toMatch(/lease 9.*the comparison failed.*680508 of api-2 has expired/s);
  });

  it("ends while its holder goes on leading, and reads that look alike leave room for both leaders", () => {
    register();
    watch(1.5, "api-1", { key: "/instances/api-2", start_revision: 3 }, 2);
    deliver(7.5, "api-1", "/instances/api-2", 3, "DELETE");
    const effects = [2, 7, 8, 9, 10, 11].flatMap((seconds) => {
      const [node, term] =
        seconds % 2 === 0 && seconds > 7 ? ["api-1", "new"] : ["api-2", "4d9c8bcfe5680508"];
      const pair = exchange(
        node,
        "out-1",
        seconds * 1000,
        `POST / {"term":"${term}"}`,
        "200",
        seconds * 1000 + 5,
      );
      return pair.map((message) => ({ ...message, decoded: { ...message.decoded, protocol: "http" } }));
    });
    messages.push(...effects);
    const before = [20, 21, 22, 23].flatMap((s) => [
      `${s}s 1@api-1 invoke observe`,
      `${s}s 1@api-1 ok observe []`,
    ]);
    const anomaly = {
      explanation: "term 4d9c8bcfe5680508",
      facts: { term: "4d9c8bcfe5680508", otherTerm: "new" },
    };
    const lines = account({ before, anomaly, last: "observe" });
    expect(lines.join("\n")).toMatch(
      /POST.*0508.*expires after 5.5 s without renewal.*POST.*"new".*POST.*0508/s,
    );
    expect(lines.filter((line) => line.includes("observe"))).toHaveLength(1);
  });
});

describe("a wrong end state", () => {
  const ending = (checker, name, facts, run) => {
    const anomaly = {
      name,
      guarantee: "end state",
      explanation: "it differs",
      witness: [],
      time: 60e9,
      facts,
    };
    return told({ before: PARTITION, script: null, checker, anomaly, ...run }).join("\n");
  };
  const stale = (actual, expected, run) =>
    ending("new-replica", "stale replica", { replica: "api-2", actual, expected }, run);
  const wrongKeys = (name, keys, run) =>
    ending("settled-keys", name, { field: "store: /instances/*", prefix: "/instances/", keys }, run);
  const compact = (watch_id = 0) => report(16, "api-2", { watch_id, canceled: true, compact_revision: 12 });
  /** With these, a run is not small. */
  const READS = [...Array(9).keys()].flatMap((i) => [
    `5${i}s 1@api-1 invoke list ${i}`,
    `5${i}s 1@api-1 ok list`,
  ]);
  const remove = (seconds, key, revision) =>
    call(seconds, "api-1", "KV/DeleteRange", { key }, at(revision, { deleted: 1 }));
  /** The calls that `make` adds come from this line. */
  const calledBy = (line, make) => {
    const first = messages.length;
    make();
    for (const each of messages.slice(first))
      if (each.site) each.site = { ...each.site, callers: [{ file: "main.go", line }] };
  };

  it.each([
    [["a"], ["a", "b"], "Dead watch: api-2 still lacks /routes/b, 55 s after it was written"],
    [[{ to: "x" }], [{ to: "x" }, { to: "b.test" }], "Dead watch: api-2 still lacks /routes/b, 55 s"],
    [
      { b: "old" },
      { b: "new" },
      "Dead watch: api-2 still has an old /routes/b, 55 s after it was overwritten",
    ],
    [["a", "gone"], ["a"], "Dead watch: api-2 still has /routes/gone, 54 s after it was deleted"],
    [1, 2, "Stale replica: it differs"],
    [[{ to: "x" }], [{ to: "x" }, { to: "other" }], "Stale replica: it differs"],
  ])("tells of the dead watch and not of a lease, for %j in place of %j", (actual, expected, headline) => {
    follow();
    grant(1, "api-2");
    put(1.2, "api-2", "/instances/api-2", 2, LEASE);
    put(4, "api-1", "/routes/c", 8);
    put(5, "api-1", "/routes/b", 9, undefined, '{"to":"b.test"}');
    remove(6, "/routes/gone", 10);
    compact();
    renew(14, "api-2", 5);
    renew(30, "api-2", 0);
    const text = stale(actual, expected);
    expect(text.slice(0, headline.length)).toBe(headline);
    expect(text).toMatch(/main\.go:41.*partition.*is compacted.*not opened again/s);
    expect(text).not.toContain("lease");
  });

  it("shows the fault that killed a watch, and not those before a much later write", () => {
    follow();
    watch(15.5, "api-2", { ...ROUTES, start_revision: 7 }, 12);
    compact();
    put(40, "api-1", "/routes/b", 13);
    const later = PARTITION.map((line) =>
      line.replace(/^\d+/, (s) => `${Number(s) + 30}`).replace("api-2>store-1", "store-1>api-2"),
    );
    const faults = stale([], ["b"], { before: [...PARTITION, ...later, ...READS] }).match(/fault \|.*/g);
    expect(faults).toEqual([expect.stringMatching(/\{api-2\} ↛/)]);
  });

  it("names the gap between the read and the watch of a process that has restarted", () => {
    follow();
    get(21, "api-2", ROUTES, 6);
    put(21.5, "api-1", "/routes/b", 7);
    watch(22, "api-2", ROUTES, 7, 1);
    const trace = [event(19, "api-2", "process-ended"), event(20, "api-2", "process-started")];
    expect(stale([], ["b"], { trace })).toMatch(/^Gap in a watch.*the read was at revision 6/s);
  });

  it("names a watch that has not ended", () => {
    follow();
    put(4, "api-1", "/routes/b", 7);
    expect(stale([], ["b"])).toMatch(/^Silent watch: api-2 still lacks \/routes\/b/);
    // The result shows that this read did not reach the copy.
    get(30, "api-2", ROUTES, 7, ["/routes/b"]);
    expect(stale([], ["b"])).toMatch(/^Silent watch/);
  });

  it("names a watch that was left on a broken connection, with the log of that moment and no other fault", () => {
    follow();
    put(20, "api-1", "/routes/b", 7);
    send(21, "api-2", "KV/Range", "client", { key: "/other" }, { connection: 5 });
    const before = [
      ...PARTITION,
      "16s nemesis invoke start-outage {}",
      '16s nemesis ok start-outage {"nodes":["mail-1"]}',
      ...READS,
    ];
    const text = stale([], ["b"], { before, logs: [[4, "stopped following"]] });
    expect(text).toMatch(/^Dead watch.*partition.*stopped following.*has a new connection to store-1/s);
    expect(text).not.toContain("mail-1");
  });

  it("ends when the replica was seen to be behind, although it catches up before the probes", () => {
    follow();
    put(4, "api-1", "/routes/b", 7);
    deliver(35, "api-2", "/routes/b", 7);
    const facts = { replica: "api-2", actual: [], expected: ["b"] };
    const anomaly = { name: "stale replica", guarantee: "end state", witness: [4], time: 30e9, facts };
    const [headline] = told({ before: [...PARTITION, "40s nemesis invoke probe"], anomaly });
    expect(headline).toBe("Silent watch: api-2 still lacks /routes/b, 26 s after it was written");
  });

  it("tells two watchers apart by their own lines", () => {
    for (const id of [0, 1]) {
      watch(1 + id, "api-2", { ...ROUTES, start_revision: 7 }, 6, id);
      messages.at(-2).site = site("main.go", 41 + id);
    }
    compact(0);
    put(20, "api-1", "/routes/b", 13);
    report(20.1, "api-2", at(13, { watch_id: 1, events: [{ kv: { key: "/routes/b", mod_revision: 13 } }] }));
    const text = stale([], ["b"]);
    expect(text).toMatch(/^Dead watch.*main\.go:41/s);
    expect(text).not.toContain("main.go:42");
  });

  describe("with a second watcher of the keys that is dead", () => {
    beforeEach(() => {
      calledBy(20, () => watch(0.5, "api-2", { ...ROUTES, start_revision: 7 }, 6, 1));
      calledBy(10, follow);
      remove(4, "/routes/a", 7);
      for (const id of [0, 1]) compact(id);
      calledBy(10, () => {
        get(17, "api-2", ROUTES, 12);
        watch(17.1, "api-2", { ...ROUTES, start_revision: 13 }, 12, 2);
      });
    });

    it("names no cause if either may be behind the result", () => {
      expect(stale(["a"], [])).toMatch(/^Stale replica/);
    });

    it("names the deletion that a read overlooked, if the result has what the dead one missed", () => {
      put(5, "api-1", "/routes/b", 8);
      expect(stale({ a: "on", b: "on" }, { b: "on" })).toMatch(/^Missed deletion.*no longer finds the key/s);
    });
  });

  it("shows the puts that are refused after an expiry, with the program's line before the library's", () => {
    grant(1, "api-2");
    put(1.1, "api-2", "/instances/1", 2, LEASE);
    const seconds = [16, 17, 18, 19, 20];
    for (const each of seconds) {
      const reply = put(each, "api-2", `/instances/${each}`, 0, LEASE);
      Object.assign(reply, { fields: undefined, what: "NOT_FOUND etcdserver: requested lease not found" });
      reply.decoded.isError = true;
    }
    const logs = seconds.flatMap((each) => [
      [each + 0.003, '{"level":"warn","caller":"clientv3/retry_interceptor.go:62","msg":"retrying failed"}'],
      [each + 0.004, "cannot register"],
    ]);
    const text = wrongKeys("missing key", [], { logs });
    expect(text).toMatch(
      /^Expired lease: api-2 still has no key \/instances\/\*, 59 s after the lease was granted/,
    );
    expect(text).toMatch(/lease not found \(5 times\)\nlogs: cannot register/);
    expect(text).not.toContain("retrying");
  });

  it("blames the replica that did not register again under another name", () => {
    grant(1, "api-2");
    put(1.1, "api-2", "/instances/1", 2, LEASE);
    grant(2, "api-1", "7");
    put(2.1, "api-1", "/instances/2", 3, "7");
    grant(16, "api-1", "8");
    put(16.1, "api-1", "/instances/3", 6, "8");
    const text = wrongKeys("missing key", ["/instances/3"]);
    expect(text).toMatch(/^Expired lease: api-2/);
    expect(text).not.toMatch(/lease 7/);
  });

  it("names the key without a lease whose process has ended", () => {
    put(1, "api-1", "/instances/1", 2);
    put(7, "api-1", "/instances/2", 3);
    const trace = [event(5, "api-1", "process-ended"), event(6, "api-1", "process-started")];
    expect(wrongKeys("leftover key", ["/instances/1", "/instances/2"], { trace })).toMatch(
      /^Leftover key: \/instances\/1 has no lease, and is still there 55 s after the process of api-1/,
    );
  });

  it("names the key that is kept alive beside its successor", () => {
    grant(1, "api-2");
    put(1.1, "api-2", "/instances/1", 2, LEASE);
    watch(2, "api-1", { key: "/instances/1" }, 2);
    grant(16, "api-2", "8");
    put(16.1, "api-2", "/instances/2", 6, "8");
    for (const seconds of [20, 40, 58]) renew(seconds, "api-2");
    const keys = ["/instances/1", "/instances/2"];
    expect(wrongKeys("leftover key", keys)).toMatch(
      /^Orphaned key: api-2 still keeps \/instances\/1 alive.*partition.*3 more times/s,
    );
    expect(wrongKeys("leftover key", keys, { before: [] })).not.toContain("Orphaned");
  });

  it.each([
    [60, "store-1 is killed and stays down"],
    [30, "store-1 is killed and restarts 27 s later"],
  ])("says how long a member was down that returns at %d s", (seconds, text) => {
    follow();
    put(4, "api-1", "/routes/b", 7);
    const before = ["3s nemesis invoke start-kill {}", '3s nemesis ok start-kill {"nodes":["store-1"]}'];
    const trace = [event(3, "store-1", "process-ended"), event(seconds, "store-1", "process-started")];
    expect(stale([], ["b"], { before, trace })).toContain(text);
  });
});

it("does not take a call for an operation's if it comes from work that began at the start", () => {
  const site = { file: "main.go", line: 63, text: "", callers: [{ file: "main.go", line: 9, text: "" }] };
  for (const seconds of [0.1, 60.5]) send(seconds, "api-2", "KV/Put", "client", { key: "beat" }, { site });
  messages.push(...exchange("clients", "api-2", 60_000, "GET /", "200", 60_999));
  expect(account().join("\n")).not.toMatch(/final read \| put/);
});

it("writes transactions and prefixes in the words of etcdctl", () => {
  const txn = {
    compare: [{ target: "CREATE", key: "k", create_revision: 0 }],
    success: [{ request_put: { key: "k", value: "v", lease: 7 } }],
    failure: [{ request_range: ROUTES }],
  };
  call(60.5, "api-2", "KV/Txn", txn, at(3));
  expect(account()[0]).toBe(
    'api-2 | txn if create(k) = 0 then put k "v" with lease 7 else get /routes/* | the comparison failed',
  );
});

it("keeps no secret in the data of a call", () => {
  call(1, "api-2", "KV/Put", { key: "k", value: '{"password":"hunter2"}' }, at(3));
  expect(JSON.stringify(messages[0].fields)).toMatch(/password.*\*\*\*/);
});
