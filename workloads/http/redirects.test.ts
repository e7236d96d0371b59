import { expect, it } from "vitest";
import { redirectOf } from "./redirects.ts";

function target(location: string, { status = 307, options = {}, ports = [80, 80], plan = {} } = {}) {
  const nodes = [1, 2].map((n) => ({
    name: `n${n}`,
    address: `10.0.0.${n}`,
    aliases: [`kv${n}`],
    published: { [7000 + n]: 7001 },
  }));
  const urls = nodes.map(({ address }, i) => `http://${address}:${ports[i]}`);
  const peers = { service: "kv", services: { kv: { nodes, urls } }, plan };
  const next = redirectOf({ status, headers: { location }, body: null }, options, peers, ["n1"]);
  return next && `${next.node} ${next.url}`;
}

it.each([
  ["http://10.0.0.2:81/a?b", {}, "n2 http://10.0.0.2:81/a?b"],
  ["http://n2:81/a", { status: 302 }, "n2 http://10.0.0.2:81/a"],
  ["//n2:81/a", {}, "n2 http://10.0.0.2:81/a"],
  ["http://localhost:7002/a", { ports: [7001, 7001] }, "n2 http://10.0.0.2:7001/a"],
  ["http://kv2:7002/a", {}, "n2 http://10.0.0.2:7002/a"],
  ["http://kv2:81/a", {}, "n2 http://10.0.0.2:81/a"],
  ["http://localhost:82/a", { ports: [81, 82] }, "n2 http://10.0.0.2:82/a"],
])("follows a redirect to %s", (location, how, expected) => {
  expect(target(location, how)).toBe(expected);
});

it.each([
  ["to a host outside the cluster", "http://elsewhere.invalid:81/a", { ports: [81, 81] }],
  ["to a node that was asked already", "http://n1/a", {}],
  ["within the node", "/login", {}],
  ["after the request was processed", "http://n2/a", { status: 303 }],
  ["that the request declares", "http://n2/a", { options: { fail: [307] } }],
  ["that the request takes for a result", "http://n2/a", { options: { results: { 307: null } } }],
  ["between the replicas of a service", "http://n2/a", { plan: { services: {} } }],
])("follows no redirect %s", (_name, location, how) => {
  expect(target(location, how)).toBeUndefined();
});
