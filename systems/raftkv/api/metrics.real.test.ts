/** The series that the alerts and the dashboard of etcd's monitoring mixin query. */
import { afterAll, beforeAll, expect, it } from "vitest";
import * as pb from "../../etcd/protocol/generated/rpc.ts";
import { until } from "../live/testing/testbed.ts";
import { call, EdgeTestbed, message } from "./testing/testbed.ts";

const bed = new EdgeTestbed({ requestTimeout: 3e9, quotaBytes: 1 << 30 });
beforeAll(() => bed.found("m1", "m2"));
afterAll(() => bed.end());

/** Sum of the series of `name` that have all these labels; NaN if there is none. */
async function sum(name: string, ...labels: string[]): Promise<number> {
  const text = await (await fetch(`http://${bed.address("m1")}/metrics`)).text();
  const lines = text
    .split("\n")
    .filter((line) => line.split(/[{ ]/)[0] === name && labels.every((label) => line.includes(label)));
  return lines.length === 0 ? Number.NaN : lines.reduce((all, line) => all + Number(line.split(" ")[1]), 0);
}

const put = () => {
  const kv = bed.client(pb.KVClient, "m1");
  return call(kv, kv.put, message(pb.PutRequest, { key: Buffer.from("k") }));
};

it("counts what a member does", async () => {
  await put();
  const peer = `"${bed.live.members.get("m2")?.id.toString(16)}"`;
  const roundTrips = () => sum("etcd_network_peer_round_trip_time_seconds_count", `To=${peer}`);
  await until("a round trip is measured", async () => (await roundTrips()) > 0);
  const unary = ['grpc_method="Put"', 'grpc_type="unary"'];
  for (const [name, ...labels] of [
    ["etcd_server_leader_changes_seen_total"],
    ["etcd_server_proposals_committed_total"],
    ["etcd_server_proposals_applied_total"],
    ["etcd_server_quota_backend_bytes"],
    ["etcd_mvcc_db_total_size_in_bytes"],
    ["etcd_mvcc_db_total_size_in_use_in_bytes"],
    ["etcd_disk_wal_fsync_duration_seconds_bucket"],
    ["etcd_disk_backend_commit_duration_seconds_bucket"],
    ["etcd_network_client_grpc_received_bytes_total"],
    ["etcd_network_client_grpc_sent_bytes_total"],
    ["etcd_network_peer_sent_bytes_total", `To=${peer}`],
    ["etcd_network_peer_received_bytes_total", `From=${peer}`],
    ["grpc_server_started_total", ...unary],
    ["grpc_server_handled_total", ...unary, 'grpc_code="OK"'],
    ["grpc_server_handling_seconds_bucket", ...unary],
    ["process_resident_memory_bytes"],
  ] as [string, ...string[]][])
    expect(await sum(name, ...labels), name).toBeGreaterThan(0);
});

// The figures are those of etcd 3.4 for the same requests.
it("counts operations, keys and leases as etcd does", async () => {
  const mvcc = ["range", "put", "delete", "txn"].map((name) => `etcd_mvcc_${name}_total`);
  const names = [
    ...mvcc,
    ...["mvcc_keys", "lease_granted", "lease_revoked"].map((name) => `etcd_debugging_${name}_total`),
  ];
  const counts = () => Promise.all(names.map((name) => sum(name)));
  const post = async (path: string, body: object) => {
    const before = await counts();
    await fetch(`http://${bed.address("m1")}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
    return (await counts()).map((count, i) => count - before[i]!).join(" ");
  };
  const [a, b] = [{ key: btoa("a"), lease: "7" }, { key: btoa("b") }];
  expect(await post("lease/grant", { ID: "7", TTL: "600" })).toBe("0 0 0 0 0 1 0");
  expect(await post("kv/put", a)).toBe("0 1 0 0 1 0 0");
  expect(await post("kv/range", b)).toBe("1 0 0 0 0 0 0");
  expect(await post("kv/txn", { compare: [b], success: [{ request_put: a }, { request_put: b }] })).toBe(
    "1 2 0 1 1 0 0",
  );
  expect(await post("kv/deleterange", b)).toBe("0 0 1 0 -1 0 0");
  expect(await post("lease/revoke", { ID: "7" })).toBe("0 0 1 0 -1 0 1");
  expect(await sum("etcd_server_id", `server_id="${bed.live.members.get("m1")?.id.toString(16)}"`)).toBe(1);
});

it("shows open streams as those begun and not ended", async () => {
  const labels = ['grpc_service="etcdserverpb.Watch"', 'grpc_type="bidi_stream"'];
  const open = async () =>
    (await sum("grpc_server_started_total", ...labels)) - (await sum("grpc_server_handled_total", ...labels));
  expect(await open()).toBe(0);
  const stream = bed.client(pb.WatchClient, "m1").watch();
  stream.on("error", () => {});
  stream.write({ requestUnion: { $case: "progressRequest", progressRequest: {} } });
  await until("it is open", async () => (await open()) === 1);
  stream.cancel();
  await until("it has ended", async () => (await open()) === 0);
});

it("counts what fails without a quorum", async () => {
  await bed.live.stop("m2");
  const before = await sum("etcd_server_proposals_failed_total");
  await expect(put()).rejects.toThrow();
  expect(await sum("etcd_server_proposals_failed_total")).toBe(before + 1);
  expect(await sum("etcd_server_proposals_pending")).toBe(0);
  expect(await sum("etcd_network_peer_sent_failures_total")).toBeGreaterThan(0);
});
