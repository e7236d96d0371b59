/** A data directory and a snapshot of release 0.1.0's key-value store open whole, and its routes are served. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, vi } from "vitest";
import { started } from "../testing/command-line.ts";
import { installed } from "./testing/package.ts";

const ROUTES = `kv/range kv/put kv/deleterange kv/txn kv/compaction watch lease/grant lease/revoke
  kv/lease/revoke lease/keepalive lease/timetolive kv/lease/timetolive lease/leases
  kv/lease/leases cluster/member/add cluster/member/remove cluster/member/update
  cluster/member/list cluster/member/promote maintenance/alarm maintenance/status
  maintenance/defragment maintenance/hash maintenance/hashkv maintenance/snapshot
  maintenance/transfer-leadership maintenance/downgrade auth/enable auth/disable auth/status
  auth/authenticate auth/user/add auth/user/get auth/user/list auth/user/delete
  auth/user/changepw auth/user/grant auth/user/revoke auth/role/add auth/role/get
  auth/role/list auth/role/delete auth/role/grant auth/role/revoke lock/lock lock/unlock
  election/campaign election/proclaim election/leader election/observe election/resign`;

const project = installed();
const base64 = (text: string) => Buffer.from(text).toString("base64");

async function freeUrls(): Promise<string[]> {
  const servers = [createServer(), createServer()];
  await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
  const urls = servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return urls;
}

/** The only member dials nobody, so the peer URL that it was stored with need not be free. */
const MEMBER = ["--name", "n1", "--initial-advertise-peer-urls", "http://127.0.0.1:2380"];

async function serve(home: string, directory: string): Promise<string> {
  const [clients, peers] = (await freeUrls()) as [string, string];
  const listening = ["--listen-client-urls", clients, "--listen-peer-urls", peers];
  started(
    ["kv", "start", ...MEMBER, "--data-dir", directory, ...listening],
    home,
    project.main,
  ).stdout?.resume();
  await vi.waitUntil(async () => (await fetch(`${clients}/health`).catch(() => undefined))?.ok, 60_000);
  return clients;
}

async function expectEverything(url: string): Promise<void> {
  const ask = async (path: string, body: object) =>
    (await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })).json();
  const pair = (key: string, value: string, revision: number) => ({
    key: base64(key),
    value: base64(value),
    mod_revision: String(revision),
  });
  const lease = "1073650647082769758";
  expect(await ask("kv/range", { key: "AA==", range_end: "AA==" })).toMatchObject({
    header: { revision: "9" },
    kvs: [
      { ...pair("colour", "blue", 7), create_revision: "2", version: "3" },
      pair("größe", "3", 8),
      pair("last", "write", 9),
      { ...pair("leased", "yes", 6), lease },
    ],
  });
  const past = (key: string, revision: number) => ask("kv/range", { key: base64(key), revision });
  expect(await past("gone", 4)).toMatchObject({ kvs: [pair("gone", "soon", 4)] });
  expect(await past("colour", 2)).toMatchObject({ message: expect.stringContaining("compacted") });
  expect(await ask("lease/timetolive", { ID: lease })).toMatchObject({ grantedTTL: "86400" });
  expect(await ask("auth/user/get", { name: "alice" })).toMatchObject({ roles: ["reader"] });
  expect(await ask("auth/role/get", { role: "reader" })).toMatchObject({ perm: [{ key: base64("colour") }] });
  expect(await ask("kv/put", { key: base64("new") })).toMatchObject({ header: { revision: "10" } });
}

it("a server starts on the data directory, and serves the same routes", async () => {
  const { path: home, call } = project.open("0.1.0/kv");
  expect(await call("kv inspect data")).toMatchObject({ status: 0 });
  const url = await serve(home, "data");
  await expectEverything(url);
  const statuses = (paths: readonly string[]) =>
    Promise.all(paths.map(async (path) => [path, (await fetch(url + path)).status]));
  const monitors = ["/health", "/livez", "/readyz", "/version", "/metrics"];
  expect(await statuses(monitors)).toEqual(monitors.map((path) => [path, 200]));
  const routes = ROUTES.split(/\s+/).map((route) => `/v3/${route}`);
  // A route that exists refuses the method; any other is not found.
  expect(await statuses([...routes, "/v3/nothing"])).toEqual([
    ...routes.map((path) => [path, 405]),
    ["/v3/nothing", 404],
  ]);
});

it("a snapshot is restored", async () => {
  const { path: home, call } = project.open("0.1.0/kv");
  const { stdout } = await call("kv snapshot status snapshot.db -w json");
  expect(JSON.parse(stdout)).toMatchObject({ hash: 755779197, revision: 9, totalKey: 4 });
  const restore = ["kv", "snapshot", "restore", "snapshot.db", ...MEMBER, "--data-dir", "restored"];
  expect(await call(restore.join(" "))).toMatchObject({ status: 0 });
  await expectEverything(await serve(home, "restored"));
});
