/** `faultline compat` on real servers. */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { program } from "../../../cluster/installation.ts";
import { newestEtcd } from "../../../systems/etcd/testing/newest-version.ts";
import { etcd35 } from "../../../systems/etcd/testing/second-version.ts";
import { httpCases } from "./cases/http.ts";
import { tlsCases } from "./cases/tls.ts";
import { compareVersions, type VersionComparison } from "./comparison.ts";
import { Server } from "./server.ts";
import { sidesOf } from "./sides.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-compat-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

describe.skipIf(etcd35 === undefined)("compat", () => {
  it("names what etcd's changelog has between 3.4 and 3.5, and two planted settings", () => {
    const [planted, page] = [join(home, "etcd"), join(home, "compat.html")];
    const script = `#!/bin/sh\nexec '${etcd35}' --tls-min-version=TLS1.3 --max-txn-ops=1 "$@"\n`;
    fs.writeFileSync(planted, script, { mode: 0o755 });
    const flags = ["--system", "etcd", "--trials", "2", "--duration", "0.5s", "--json", "--page", page];
    const words = [program("src/cli/main"), "compat", ...flags, "etcd", planted];
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
    expect(status, stderr).toBe(1);
    const { differences, notCompared, performance } = JSON.parse(stdout) as VersionComparison;
    const found = (request: string) => differences.find((each) => each.request === request);
    expect(found("AuthStatus")).toMatchObject({
      area: "errors",
      old: expect.stringMatching(/^UNIMPLEMENTED/),
      new: "OK",
    });
    expect(found("GET /health")).toMatchObject({ area: "responses", old: "body.reason: absent" });
    expect(found("RoleGrantPermission without a permission")).toMatchObject({ old: "the server crashes" });
    expect(found("LeaseTimeToLive with keys by a user without the permission")).toMatchObject({
      area: "permissions",
      old: "allowed",
      new: "PERMISSION_DENIED: etcdserver: permission denied",
    });
    expect(found("handshake with TLSv1.2")).toMatchObject({ area: "tls", old: "accepted", new: "refused" });
    expect(found("txn")).toMatchObject({
      new: expect.stringContaining("too many operations"),
      random: { seed: 0 },
    });
    expect(notCompared).toEqual([]);
    expect(performance.map(({ request, concurrency }) => `${request} ${concurrency}`)).toEqual([
      "Put 1",
      "Put 16",
      "Range 1",
      "Range 16",
    ]);
    expect(stderr).toContain("DIFFERENT");
    expect(fs.readFileSync(page, "utf8")).toContain("the server crashes");
  });

  it("names nothing between a version and itself", async () => {
    const sides = sidesOf([etcd35, etcd35], {});
    const { differences, notCompared, same } = await compareVersions(sides, {
      seed: 0,
      sequences: 2,
      seconds: 0,
    });
    expect([differences, notCompared]).toEqual([[], []]);
    expect(same).toEqual(
      expect.arrayContaining([
        { request: "handshake with TLSv1.3", outcome: "accepted" },
        { request: "client with an expired certificate", outcome: "refused" },
        { request: "Range as the user that the certificate names", outcome: "allowed" },
      ]),
    );
  });
});

it("the built-in server is a side, with TLS and without", async () => {
  const server = await Server.start(sidesOf(["raftkv", "raftkv"], {})[0]);
  try {
    expect(await httpCases["GET /livez"](server)).toBe("HTTP 200");
    expect(await tlsCases["Range with a certificate"](server)).toBe("allowed");
    expect(await tlsCases["client without a certificate"](server)).toBe("refused");
  } finally {
    await server.stop();
  }
});

it.skipIf(newestEtcd === undefined)(
  "the built-in server differs from the newest etcd only as its manual says",
  async () => {
    const bugsOfEtcd =
      /^(Txn with a range at a negative|Txn that puts a key, and deletes all|nested Txn that puts under|Range with an unknown sort|Watch of all keys from a permitted)/;
    const listed = [
      bugsOfEtcd,
      /^(Compact|Lease(Grant|KeepAlive|Leases)|Status|MemberList|listing alarms|HashKV|Defragment|Snapshot) (without a token|by a user without)/,
      /^(Status|HashKV|HashKV at the compact revision|Watch from a compacted revision)$/,
      /^(GET \/metrics|POST \/v3\/kv\/range without a key|handshake with ECDHE-ECDSA-AES128-SHA256)$/,
    ];
    const sides = sidesOf(["raftkv", newestEtcd], {});
    const { differences, notCompared } = await compareVersions(sides, { seed: 0, sequences: 2, seconds: 0 });
    expect(differences.filter(({ request }) => !listed.some((pattern) => pattern.test(request)))).toEqual([]);
    expect(notCompared).toEqual([]);
  },
);
