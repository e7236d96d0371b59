import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it } from "vitest";
import { NotChecked } from "../finding.ts";
import { boundsOfLease, findTimeouts } from "./timeouts.ts";

const COMMAND_LINE = '"cmdline": ["etcd","--heartbeat-interval=200","--election-timeout=2000"]';

it.each([
  ["a lease agrees", { ttl: 3 }, true],
  ["the user agrees", { election: 2000 }, true],
  ["a lease disagrees", { ttl: 2 }, false],
  ["the user disagrees", { election: 1000 }, false],
  ["no lease may be granted", {}, false],
  ["the pod names a configuration file", { ttl: 3, variables: ["ETCD_CONFIG_FILE"] }, false],
])(
  "takes etcd's flags at most for an assumption: %s",
  async (_, { ttl, election, variables = [] }, isAssumed) => {
    const server = http.createServer((_, response) => response.end(COMMAND_LINE)).listen(0, "127.0.0.1");
    await once(server, "listening");
    const front = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
    const node = { name: "n1", endpoint: { pod: { front, variables } }, metrics: "", read: { revision: 1 } };
    const grant = async () => (ttl ? { ttl } : Promise.reject(new NotChecked("--read-only", "")));
    const options = { election, access: { commandTimeout: 30_000 } };
    const found = await findTimeouts(options as never, { nodes: [node] } as never, { grant } as never);
    server.close();
    const { value, assumed } = Object(found.heartbeat);
    expect(value === 200 && assumed).toBe(isAssumed);
    expect(value === 200 && !assumed).toBe(false);
    if (ttl) expect(found.election).toEqual(boundsOfLease(ttl));
    else expect(Object(found.election).least).toBe(election);
  },
);
