/** Nodes are found by their names. No other name exists. */
import dns from "node:dns";
import { isIP } from "node:net";
import { MICROSECOND } from "../../../../core/runtime/runtime.ts";
import { LOOPBACK } from "../../network/addresses.ts";
import { intercept, type Method } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";

const LOOKUP_TIME = 20 * MICROSECOND;

/** The arguments of the callback after the error. Throws what the callback is to get. */
type Query = (loop: EventLoop, args: unknown[]) => unknown[];

const QUERIES: { readonly [name: string]: Query } = {
  lookup(loop, [name, options]) {
    const address = addressOf(loop, String(name), "getaddrinfo");
    const family = isIP(address);
    return Object(options).all ? [[{ address, family }]] : [address, family];
  },
  resolve4(loop, [name, options]) {
    const address = addressOf(loop, String(name), "queryA");
    return [[Object(options).ttl ? { address, ttl: 60 } : address]];
  },
  resolve6(_, [name]) {
    throw failure("queryAaaa", "ENODATA", String(name));
  },
  resolve(loop, [name, type = "A"]) {
    if (type !== "A" && type !== "AAAA") refuse(loop, `resolve for ${String(type)} records`);
    return (QUERIES[type === "A" ? "resolve4" : "resolve6"] as Query)(loop, [name]);
  },
  reverse(loop, [address]) {
    const host = loop.surroundings.addresses.hostAt(String(address));
    if (host === undefined) throw failure("getHostByAddr", "ENOTFOUND", String(address));
    return [[host]];
  },
};

export function patchDns(): void {
  const owners: [owner: object, promises: boolean][] = [
    [dns, false],
    [dns.Resolver.prototype, false],
    [dns.promises, true],
    [dns.promises.Resolver.prototype, true],
  ];
  for (const name of Object.keys(dns).filter((key) => /^(lookup|resolve|reverse)/.test(key)))
    for (const [owner, promises] of owners)
      intercept(owner, name, (loop, args, real) => {
        // Node rejects this before it asks anybody.
        if (name === "lookup" && (typeof args[0] !== "string" || args[0] === ""))
          return real.apply(owner, args);
        const query = QUERIES[name] ?? refuse(loop, name);
        if (!promises) return answer(loop, query, args.slice(0, -1), args.at(-1) as Method);
        const promise = new Promise((resolve, reject) =>
          answer(loop, query, args, (error, address, family) => {
            if (error !== null) reject(error);
            else resolve(family === undefined ? address : loop.adopt({ address, family }));
          }),
        );
        return loop.adopt(promise);
      });
  for (const [owner] of owners) {
    intercept(owner, "getServers", (loop) => loop.adopt([LOOPBACK]));
    intercept(owner, "setServers", (loop) =>
      loop.ignore("dns.setServers", "only the nodes' names were resolved"),
    );
  }
}

function answer(loop: EventLoop, query: Query, args: unknown[], callback: Method): void {
  let results: unknown[];
  try {
    results = [null, ...query(loop, args)];
  } catch (error) {
    results = [error];
  }
  const respond = (): unknown => callback(...loop.adopt(results));
  if (isIP(String(args[0])) === 0) loop.pooled("lookup", LOOKUP_TIME, respond);
  else process.nextTick(respond);
}

function addressOf(loop: EventLoop, name: string, syscall: string): string {
  const address = loop.surroundings.addresses.lookUp(name, loop.runtime.node);
  if (address === undefined) throw failure(syscall, "ENOTFOUND", name);
  return address;
}

function failure(syscall: string, code: string, hostname: string): Error {
  const errno = syscall === "getaddrinfo" ? -3008 : undefined;
  return Object.assign(new Error(`${syscall} ${code} ${hostname}`), { errno, code, syscall, hostname });
}

function refuse(loop: EventLoop, what: string): never {
  return loop.refuse(
    `dns.${what}`,
    "nodes have only A records; pass their names or addresses to the program",
  );
}
