/** Small histories, each with its legal near miss. */
import { describe, expect, it } from "vitest";
import { Budget } from "../../../core/checker.ts";
import { History } from "../../../core/history/history.ts";
import type { Op } from "../../../core/history/op.ts";
import { wordingOf } from "../../../reports/explain/glossary.ts";
import type { KeyValue, RequestOp, TxnRequest } from "../client/request.ts";
import { apiChecker } from "./checker.ts";
import * as error from "./model/errors.ts";
import { type ApiRequest, type ApiSignature, serviceOf } from "./signature.ts";

type Line = { f: string; input: unknown; output?: unknown; node?: string; process?: number };

const served = (request: ApiRequest, revision: number, response = {}, user = "root"): Line => ({
  f: serviceOf(request),
  input: { request, user },
  output: { revision, response: { kind: request.kind, ...response } },
});
const refused = (request: ApiRequest, message: string, user = "root"): Line => ({
  f: serviceOf(request),
  input: { request, user },
  output: { code: error.codeOf(message), error: message },
});
const unknown = (request: ApiRequest): Line => ({ f: serviceOf(request), input: { request } });

function check(lines: readonly Line[], steps = 1e6) {
  const events = lines.flatMap(({ f, input, output, node = "n1", process }, i) => {
    const common = { process: process ?? i, f, node };
    const end = output === undefined ? { type: "info", error: "timeout" } : { type: "ok", value: output };
    return [
      { ...common, type: "invoke", value: input },
      { ...common, ...end },
    ];
  });
  const history = new History(
    events.map((event, index) => ({ ...event, index, time: index }) as Op<ApiSignature>),
  );
  return apiChecker.check(history, new Budget(steps));
}
const anomalies = (...lines: Line[]) => check(lines).anomalies.map(({ name }) => name);

const put = (key: string, more = {}) => ({ kind: "put", key, value: "v", ...more }) as const;
const get = (key: string, more = {}) => ({ kind: "range", key, ...more }) as const;
const txn = (...success: RequestOp[]): TxnRequest => ({ kind: "txn", compare: [], success, failure: [] });
const did = (...responses: object[]) => ({ kind: "txn", succeeded: true, responses });
const PUT = { kind: "put" };
const kv = (key: string, revision: number): KeyValue => ({
  key,
  value: "v",
  lease: "0",
  version: 1,
  createRevision: revision,
  modRevision: revision,
});
const page = (...kvs: KeyValue[]) => ({ kind: "range", kvs, more: false, count: kvs.length });
const grant = (id: string) => ({ kind: "lease-grant", id, ttl: 1e6 }) as const;
const granted = (id: string, revision = 1) => served(grant(id), revision, { id, ttl: 1e6 });
const lock = (lease: string) => ({ kind: "lock", name: "l", lease }) as const;
const alarm = { member: "7", alarm: "nospace" } as const;
const NO_SPACE = served({ kind: "alarm", action: "activate", ...alarm }, 1, { alarms: [alarm] });

/** Ann may write "a" and read "b". */
const AUTH = (
  [
    { kind: "user-add", name: "root", password: "", noPassword: true },
    { kind: "user-add", name: "ann", password: "", noPassword: true },
    { kind: "role-add", name: "r" },
    { kind: "user-grant-role", name: "root", role: "root" },
    { kind: "user-grant-role", name: "ann", role: "r" },
    { kind: "role-grant-permission", name: "r", permission: { type: "write", key: "a", rangeEnd: "" } },
    { kind: "role-grant-permission", name: "r", permission: { type: "read", key: "b", rangeEnd: "" } },
    { kind: "auth-enable" },
  ] as const
).map((request) => served(request, 1));

const opened = (request: object, refusal: string | null, user = "root"): Line => ({
  f: "open-watches",
  input: { watches: [request], user },
  output: [refusal],
});
const heard = (request: object, ...responses: object[]): Line => {
  const plain = { kind: "events", revision: 3, events: [], compactRevision: 0, requested: true };
  const all = responses.map((response) => ({ ...plain, ...response }));
  return { f: "close-watches", input: null, output: [{ request, created: 1, responses: all }] };
};
const TWO = [served(put("a"), 2), served(put("b"), 3)];
const ALL = { key: "a", rangeEnd: "\0" };
const events = (...kvs: KeyValue[]) => ({ events: kvs.map((changed) => ({ type: "put", kv: changed })) });
const EMPTY = {
  kind: "role-grant-permission",
  name: "r",
  permission: { type: "read", key: "b", rangeEnd: "a" },
} as const;
const LATE = txn(put("a"), get("a", { revision: 9 }));
const INDEXES = { raftIndex: 5, raftAppliedIndex: 5 };
const probed = (node: string, memberId: string): Line => ({
  f: "probe",
  node,
  input: null,
  output: { clusterId: "1", memberId, raftTerm: 1, revision: 1 },
});
const COMPACT = { kind: "compact", revision: 1 } as const;
const DELETE = { kind: "delete-range", key: "b" } as const;
const COMPACTED_THRICE = [
  ...[2, 3, 4, 5, 6, 7].map((revision) => served(put("k"), revision)),
  ...[2, 4, 6].map((revision) => served({ kind: "compact", revision }, 7)),
];
const hashed = (revision: number, compactRevision: number) =>
  served({ kind: "hash-kv", revision }, 7, { hash: 1, compactRevision });
const LEASED = [granted("1"), served(put("a", { lease: "1" }), 2)];
const KEYS = get("a", { keysOnly: true });
const keyWith = (fields: object) => page({ ...kv("a", 2), value: "", ...fields });
const WITHOUT_ANN = [...AUTH, served({ kind: "user-delete", name: "ann" }, 1)];
const readThenPut = (...revisions: number[]) =>
  served(txn(get("a"), put("a")), 2, { ...did(page(), PUT), revisions });
const reads = (length: number) => txn(...Array.from({ length }, () => get("z")));
const readsServed = (length: number) =>
  served(reads(length), 1, did(...Array.from({ length }, () => page())));
const readsRefused = (length: number) => refused(reads(length), error.TOO_MANY_OPS);
const large = (bytes: number) => put("a", { value: `v1#${bytes};` });

it.each([
  [[readsServed(128), readsRefused(129), refused(large(1_572_865), error.TOO_LARGE)], undefined],
  [[readsServed(129)], ["the limit --max-txn-ops"]],
  [[readsServed(2), { ...readsRefused(2), node: "n2" }], ["the limit --max-txn-ops"]],
  [[served(large(2_000_000), 2)], ["the limit --max-request-bytes"]],
  [[refused(large(10_000), error.TOO_LARGE)], ["the limit --max-request-bytes"]],
])("accepts any limit on requests, and names one that is not the default (%#)", (lines, named) => {
  const { validity, notCompared } = check(lines);
  expect([validity, notCompared?.map(({ what }) => what)]).toEqual(["valid", named]);
});

describe.each<[anomaly: string, before: Line[], right: Line, wrong: Line]>([
  ["wrong response header", [...TWO, probed("n1", "7")], probed("n2", "8"), probed("n2", "7")],
  [
    "wrong header revision",
    TWO,
    heard(ALL, events(kv("a", 2))),
    heard(ALL, { ...events(kv("a", 2)), revision: 1 }),
  ],
  [
    "wrong header revision",
    TWO,
    heard(ALL, { ...events(kv("a", 2)), revision: 2 }),
    heard(ALL, { ...events(kv("a", 2)), revision: 4 }),
  ],
  ["wrong header revision", [], readThenPut(1, 2), readThenPut(1, 1)],
  ["wrong header revision", [], readThenPut(2, 2), readThenPut(1001, 2)],
  ["wrong header revision", [], readThenPut(0, 0), readThenPut(1, 3)],
  ["valid request refused", [readsServed(200)], readsRefused(201), readsRefused(200)],
  ["valid request refused", [readsRefused(10)], readsServed(9), readsServed(10)],
  [
    "valid request refused",
    [served(large(9_000), 2)],
    refused(large(9_001), error.TOO_LARGE),
    refused(large(10), error.TOO_LARGE),
  ],
  ["stale hash", COMPACTED_THRICE, hashed(6, 4), hashed(7, 4)],
  ["stale hash", COMPACTED_THRICE, hashed(0, 6), hashed(0, 0)],
  ["unavailable revision served", COMPACTED_THRICE, hashed(4, 2), hashed(4, 6)],
  [
    "wrong lease in keys-only range",
    LEASED,
    served(KEYS, 2, keyWith({ lease: "1" })),
    served(KEYS, 2, keyWith({})),
  ],
  [
    "wrong lease in keys-only range",
    LEASED,
    served(txn(KEYS), 2, did(keyWith({ lease: "1" }))),
    served(txn(KEYS), 2, did(keyWith({}))),
  ],
  [
    "wrong key-value response",
    LEASED,
    served(KEYS, 2, keyWith({ lease: "1" })),
    served(KEYS, 2, keyWith({ version: 2 })),
  ],
  [
    "permission bypass by deleted user",
    WITHOUT_ANN,
    refused(COMPACT, error.USER_NOT_FOUND, "ann"),
    served(grant("1"), 1, { id: "1", ttl: 1e6 }, "ann"),
  ],
  [
    "permission bypass under alarm",
    [...AUTH, NO_SPACE],
    refused(txn(txn(get("c"))), error.DENIED, "ann"),
    served(txn(txn(get("c"))), 1, did(did(page())), "ann"),
  ],
  ["wrong revision", [], served(put("a"), 2), served(put("a"), 3)],
  ["stale response", TWO, served(get("c"), 3, page()), served(get("c"), 2, page())],
  [
    "refused transaction applied",
    [refused(LATE, error.FUTURE_REVISION)],
    { ...served(get("c"), 1, page()), node: "n2" },
    { ...served(get("c"), 2, page()), node: "n2" },
  ],
  [
    "denied transaction applied",
    [...AUTH, refused(txn(get("c"), put("a")), error.DENIED, "ann")],
    { ...served(get("a"), 1, page()), node: "n2" },
    { ...served(get("a"), 2, page(kv("a", 2))), node: "n2" },
  ],
  ["wrong key-value response", TWO, served(get("a"), 3, page(kv("a", 2))), served(get("a"), 3, page())],
  ["wrong lease response", [], granted("1"), served(grant("1"), 1, { id: "1", ttl: 5 })],
  [
    "wrong auth response",
    AUTH,
    served({ kind: "role-list" }, 1, { roles: ["r"] }),
    served({ kind: "role-list" }, 1, { roles: [] }),
  ],
  [
    "wrong maintenance response",
    [NO_SPACE],
    served({ kind: "status" }, 1, { ...INDEXES, alarms: [alarm] }),
    served({ kind: "status" }, 1, { ...INDEXES, alarms: [] }),
  ],
  [
    "wrong lock owner",
    [granted("1"), granted("2"), served(lock("1"), 2, { key: "l/1", revision: 2 })],
    served(lock("1"), 2, { key: "l/1", revision: 2 }),
    served(lock("2"), 3, { key: "l/2", revision: 3 }),
  ],
  ["permission bypass", AUTH, served(put("a"), 2, {}, "ann"), served(put("b"), 2, {}, "ann")],
  [
    "permission bypass in nested transaction",
    AUTH,
    served(txn(txn(put("a"))), 2, did(did(PUT)), "ann"),
    served(txn(txn(put("b"))), 2, did(did(PUT)), "ann"),
  ],
  [
    "permission bypass by put in transaction",
    AUTH,
    served(txn(put("a")), 2, did(PUT), "ann"),
    served(txn(put("a", { prevKv: true })), 2, did(PUT), "ann"),
  ],
  [
    "permission bypass by lease request",
    AUTH,
    refused(grant("1"), error.USER_EMPTY, ""),
    served(grant("1"), 1, { id: "1", ttl: 1e6 }, ""),
  ],
  ["permission bypass by maintenance request", AUTH, served(COMPACT, 1), served(COMPACT, 1, {}, "ann")],
  [
    "permission bypass under alarm",
    [...AUTH, NO_SPACE],
    refused(DELETE, error.DENIED, "ann"),
    served(DELETE, 1, { deleted: 0, prevKvs: [] }, "ann"),
  ],
  [
    "permission bypass by watch",
    AUTH,
    opened({ key: "b" }, null, "ann"),
    opened({ key: "b", rangeEnd: "\0" }, null, "ann"),
  ],
  ["alarm ignored", [NO_SPACE], refused(put("a"), error.NO_SPACE), served(put("a"), 2)],
  [
    "alarm ignored by nested transaction",
    [NO_SPACE],
    served(txn(txn()), 1, did(did())),
    served(txn(txn(put("a"))), 2, did(did(PUT))),
  ],
  [
    "duplicate key accepted",
    [],
    served(txn(put("a"), put("b")), 2, did(PUT, PUT)),
    served(txn(put("a"), put("a")), 2, did(PUT, PUT)),
  ],
  ["empty permission range accepted", AUTH, refused(EMPTY, error.INVALID_MANAGEMENT), served(EMPTY, 1)],
  [
    "unavailable revision served",
    [],
    served(get("a", { revision: 1 }), 1, page()),
    served(get("a", { revision: 2 }), 1, page()),
  ],
  ["invalid request accepted", [], refused(put(""), error.EMPTY_KEY), served(put(""), 2)],
  [
    "permitted request denied",
    AUTH,
    refused(get("a"), error.DENIED, "ann"),
    refused(get("b"), error.DENIED, "ann"),
  ],
  [
    "available revision refused",
    [...TWO, served({ kind: "compact", revision: 3 }, 3)],
    refused(get("a", { revision: 2 }), error.COMPACTED),
    refused(get("a", { revision: 3 }), error.COMPACTED),
  ],
  [
    "valid request refused",
    [granted("1")],
    refused(grant("1"), error.LEASE_EXISTS),
    refused(grant("2"), error.LEASE_EXISTS),
  ],
  ["wrong error", [], refused(put(""), error.EMPTY_KEY), refused(put(""), error.KEY_NOT_FOUND)],
  [
    "wrong error code",
    [],
    refused(put(""), error.EMPTY_KEY),
    { ...refused(put(""), error.EMPTY_KEY), output: { code: "UNKNOWN", error: error.EMPTY_KEY } },
  ],
  ["missing watch event", TWO, heard(ALL, events(kv("a", 2))), heard(ALL, events(kv("b", 3)))],
  [
    "wrong watch event",
    TWO,
    heard({ key: "b" }, events(kv("b", 3))),
    heard({ key: "c" }, events(kv("b", 3))),
  ],
  [
    "progress ahead of events",
    TWO,
    heard(ALL, { kind: "progress", revision: 1 }),
    heard(ALL, { kind: "progress", revision: 2 }),
  ],
  [
    "valid watch canceled",
    [],
    opened({ key: "b", rangeEnd: "a" }, "range is empty"),
    opened(ALL, "range is empty"),
  ],
  [
    "invalid watch accepted",
    TWO,
    heard({ ...ALL, startRevision: -1 }, { kind: "canceled" }),
    heard({ ...ALL, startRevision: -1 }, events(kv("a", 2))),
  ],
])("%s", (anomaly, before, right, wrong) => {
  it("is found, and its near miss is valid", () => {
    expect(anomalies(...before, wrong)).toEqual([anomaly]);
    expect(check([...before, right]).validity).toBe("valid");
    expect(wordingOf(anomaly)).toBeDefined();
  });
});

describe("a write of unknown outcome", () => {
  const absent = served(get("a"), 1, page());
  const present = served(get("a"), 2, page(kv("a", 2)));

  it("takes effect late, or never", () => {
    expect(anomalies(unknown(put("a")), absent, absent)).toEqual([]);
    expect(anomalies(unknown(put("a")), absent, present)).toEqual([]);
  });

  it("takes effect once, and not before it was sent", () => {
    const twice = served(get("a"), 3, page({ ...kv("a", 2), modRevision: 3, version: 2 }));
    expect(anomalies(unknown(put("a")), present, twice)).toEqual(["wrong revision"]);
    expect(anomalies(present, unknown(put("a")))).toEqual(["wrong revision"]);
  });

  it("may have taken effect long before it shows, when it was still allowed", () => {
    const filler = Array.from({ length: 200 }, () => absent);
    const alive = served({ kind: "lease-keep-alive", id: "1" }, 1, { id: "1", ttl: 1e6 });
    expect(anomalies(unknown(grant("1")), NO_SPACE, ...filler, alive)).toEqual([]);
    expect(anomalies(NO_SPACE, unknown(grant("1")), ...filler, alive)).toEqual(["wrong lease response"]);
  });

  it("of a lock may leave the queue while the next one waits", () => {
    const next = served(lock("2"), 4, { key: "l/2", revision: 3 });
    expect(anomalies(granted("1"), granted("2"), unknown(lock("1")), next)).toEqual([]);
  });

  it("is what a short lease expires by, with all its keys at once", () => {
    const short = served({ kind: "lease-grant", id: "5", ttl: 1 }, 1, { id: "5", ttl: 2 });
    const attached = served(txn(put("a", { lease: "5" }), put("b", { lease: "5" })), 2, did(PUT, PUT));
    const all = get("a", { rangeEnd: "c" });
    expect(anomalies(short, attached, served(all, 3, page()))).toEqual([]);
    expect(anomalies(short, attached, served(all, 3, page({ ...kv("b", 2), lease: "5" })))).toEqual([
      "wrong key-value response",
    ]);
  });

  it("that was forbidden and took effect is named as if it had been acknowledged", () => {
    const forbidden = { f: "kv", input: { request: txn(txn(put("b"))), user: "ann" } };
    const shown = served(get("b"), 2, page(kv("b", 2)));
    expect(anomalies(...AUTH, forbidden, shown)).toEqual(["permission bypass in nested transaction"]);
  });

  it("makes the verdict unknown if the budget does not suffice", () => {
    expect(check([absent, unknown(put("a")), present], 10).validity).toBe("unknown");
  });
});

it("goes on after an anomaly that leaves the state known, and stops at one that does not", () => {
  const bypass = served(put("b"), 2, {}, "ann");
  expect(anomalies(...AUTH, bypass, served(put("c"), 9), served(put(""), 10))).toEqual([
    "permission bypass",
    "wrong revision",
  ]);
});

it("names a forbidden revocation by whether it deletes keys", () => {
  const revoked = (revision: number) => served({ kind: "lease-revoke", id: "1" }, revision, {}, "");
  expect(anomalies(...AUTH, granted("1"), revoked(1))).toEqual(["permission bypass by lease request"]);
  expect(anomalies(...AUTH, granted("1"), served(put("a", { lease: "1" }), 2), revoked(3))).toEqual([
    "permission bypass",
  ]);
});

it("reports an alarm that no client activated once", () => {
  expect(anomalies(refused(put(""), error.CORRUPT), refused(put("a"), error.CORRUPT))).toEqual([
    "valid request refused",
  ]);
});

it("takes a watch id once on a stream", () => {
  const watches = [1, 1].map((watchId) => ({ key: "a", watchId }));
  const opened = (...output: (string | null)[]) =>
    anomalies({ f: "open-watches", input: { watches }, output });
  expect(opened(null, error.DUPLICATE_WATCH)).toEqual([]);
  expect(opened(null, null)).toEqual(["invalid watch accepted"]);
  expect(opened(error.DUPLICATE_WATCH, null)).toEqual(["valid watch canceled"]);
});

it("disarms an alarm by its member and its type only", () => {
  const disarm = (which: object, ...alarms: object[]) =>
    served({ kind: "alarm", action: "deactivate", ...alarm, ...which }, 1, { alarms });
  const [stopped, written] = [refused(put("a"), error.NO_SPACE), served(put("a"), 2)];
  expect(anomalies(NO_SPACE, disarm({}, alarm), written)).toEqual([]);
  expect(anomalies(NO_SPACE, disarm({}, alarm), stopped)).toEqual(["valid request refused"]);
  for (const other of [{ member: "0" }, { alarm: "none" }]) {
    expect(anomalies(NO_SPACE, disarm(other), stopped)).toEqual([]);
    expect(anomalies(NO_SPACE, disarm(other), written)).toEqual(["alarm ignored"]);
  }
});

it("refuses impossible downgrades and sort options that do not exist", () => {
  const downgrade = (version: string) => ({ kind: "downgrade", action: "enable", version }) as const;
  expect(anomalies(refused(downgrade("2.0"), error.INVALID_VERSION))).toEqual([]);
  expect(anomalies(refused(downgrade("3"), error.INVALID_VERSION))).toEqual(["wrong error"]);
  expect(anomalies(served(downgrade("2.0"), 1))).toEqual(["invalid request accepted"]);
  const sort = { kind: "unknown-enum", field: "sort-order" } as const;
  expect(anomalies(refused(sort, error.INVALID_SORT))).toEqual([]);
  expect(anomalies(served(sort, 1))).toEqual(["invalid sort option accepted"]);
});

it.each([
  ["kill", false],
  ["partition", false],
  ["compact", true],
  ["gremlin", true],
])("lets the fault %s excuse a compacted revision: %s", (name, isExcused) => {
  const writes = [served(put("a"), 2), served(put("a"), 3)];
  const fault = { f: `start-${name}`, input: null, output: {}, process: -1 };
  const { validity } = check([...writes, fault, refused(get("a", { revision: 2 }), error.COMPACTED)]);
  expect(validity).toBe(isExcused ? "valid" : "invalid");
});
