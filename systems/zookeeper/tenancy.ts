/** A ZooKeeper that somebody else runs: the root of a run's clients is one znode, below the path of the URL. */
import type { Tenancy } from "../../cluster/attached/definition.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import { on } from "./client/errors.ts";
import { BARRIER, ensure } from "./client/server.ts";
import { connect, type Session } from "./client/session.ts";
import type { ZooKeeperOptions } from "./options.ts";
import { serverOf, sessionSettings } from "./server.ts";

export const zookeeperTenancy: Tenancy<ZooKeeperOptions> = {
  name: "zookeeper",
  schemes: ["zookeeper", "zk"],
  port: 2181,
  holds: "znodes",
  prefixes: { pattern: /^[^/]*$/, advice: "put a parent znode into the URL's path" },
  clientOptions: ["read", "sessionTimeoutMs"],
  setup: (context) => ensure(serverOf(context), ["", BARRIER]),
  async remove(endpoints, timeoutMs) {
    let refusal: unknown;
    for (const endpoint of endpoints) {
      try {
        return await removeAt(endpoint, timeoutMs);
      } catch (error) {
        refusal ??= error;
      }
    }
    throw refusal;
  },
};

async function removeAt(endpoint: Endpoint, timeoutMs: number): Promise<void> {
  const session = await connect({
    ...sessionSettings(endpoint),
    requestTimeoutMs: timeoutMs,
    sessionTimeoutMs: 10_000,
  });
  try {
    await session.sync("");
    await removeTree(session, "");
  } finally {
    await session.close();
  }
}

async function removeTree(session: Session, path: string): Promise<void> {
  const children = await session.children(path).catch(on("NONODE", undefined));
  if (children === undefined) return;
  await Promise.all(children.map((child) => removeTree(session, `${path}/${child}`)));
  await session.delete(path).catch(on("NONODE", undefined));
}
