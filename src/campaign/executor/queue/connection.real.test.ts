import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parseAddress } from "../../../settings/queue-address.ts";
import { connect } from "./connection.ts";
import { freePort, RedisServer } from "./testing/redis-server.ts";

it.each([
  ["--min-replicas-to-write 1", /NOREPLICAS/],
  ["--rename-command EVAL other", /unknown command/],
  ["--cluster-enabled yes", /Redis Cluster/],
])("refuses a server with %s at once", async (words, reason) => {
  const home = mkdtempSync(join(tmpdir(), "faultline-queue-"));
  const bus = ["--cluster-port", String(await freePort())];
  const server = await RedisServer.start(home, () => [...words.split(" "), ...bus]);
  onTestFinished(() => server.kill().then(() => rmSync(home, { recursive: true })));
  await expect(connect(parseAddress(`redis://127.0.0.1:${server.port}`, ""))).rejects.toThrow(reason);
});
