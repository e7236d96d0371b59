/**
 * Gives a Node program on a real backend the network that it was written for: localhost, or the host names of a
 * Compose file. The simulator's network does the same for every program.
 */
import { posix } from "node:path";
import type { Launch } from "../launch.ts";
import type { Layout } from "../layout.ts";
import type { NodeContext } from "../program.ts";

const PRELOAD = ".faultline-localhost.cjs";

/** It follows the constants `own`, `ports`, `moved`, `peers` and `names`. */
const CODE = `const dns = require("node:dns");
const { Server, Socket } = require("node:net");
const { listen } = Server.prototype;
const hostFor = (port, host) => (ports.includes(Number(port)) && moved.includes(host ?? "") ? own : host);
Server.prototype.listen = function (...given) {
  const [first, second] = given;
  if (first?.port) given[0] = { ...first, host: hostFor(first.port, first.host) };
  else if (typeof second === "string") given[1] = hostFor(first, second);
  else if (hostFor(first)) given.splice(1, second === undefined ? 1 : 0, own);
  return listen.apply(this, given);
};
const { connect } = Socket.prototype;
const peerAt = (port, host) => (["localhost", "127.0.0.1", "::1", "0.0.0.0"].includes(host || "localhost") ? peers[port] : undefined);
Socket.prototype.connect = function (...given) {
  // net.connect passes its arguments as one array.
  const list = Array.isArray(given[0]) ? given[0] : given;
  const [first, second] = list;
  const host = typeof second === "string" ? second : undefined;
  const peer = typeof first === "object" ? peerAt(first?.port, first?.host) : peerAt(first, host);
  if (peer && typeof first === "object") list[0] = { ...first, host: peer };
  else if (peer) list.splice(1, host === undefined ? 0 : 1, peer);
  return connect.apply(this, given);
};
for (const module of Object.keys(names).length > 0 ? [dns, dns.promises] : []) {
  const { lookup } = module;
  const byAlias = (name, ...rest) => lookup(Object.hasOwn(names, name) ? names[name] : name, ...rest);
  module.lookup = Object.defineProperties(byAlias, Object.getOwnPropertyDescriptors(lookup));
}
require("node:module").syncBuiltinESMExports();
`;

/** `launch` with a preload, if it has `exposesLocalhost` or needs the aliases of a backend that may not resolve them. */
export function withOwnNetwork(
  launch: Launch,
  layout: Layout,
  { name, listen, directory, nodes, backend }: NodeContext,
): Launch {
  const { exposesLocalhost, ports = [] } = launch;
  const names = nodes.flatMap(({ name: node, address }) =>
    backend === "docker" ? [] : (layout.get(node)?.aliases ?? []).map((alias) => [alias, address] as const),
  );
  if (!launch.createDirectory || (!exposesLocalhost && names.length === 0)) return launch;
  const owners = (port: number) => nodes.filter((node) => layout.get(node.name)?.ports.includes(port));
  // Nodes on loopback share the machine's network, where a wildcard would open the port to everybody.
  const isShared = listen.startsWith("127.");
  const peers = [...layout.values()]
    .flatMap((each) => (exposesLocalhost ? each.ports : []))
    .flatMap((port) => {
      const [owner, other] = owners(port);
      return owner && !other && (isShared || owner.name !== name) ? [[port, owner.address]] : [];
    });
  const wildcards = ["", "0.0.0.0", "::", ...(layout.get(name)?.aliases ?? [])];
  const constants = {
    own: isShared ? listen : "0.0.0.0",
    ports,
    moved: [
      ...(exposesLocalhost ? ["localhost", "127.0.0.1"] : []),
      ...(isShared && names.length + peers.length > 0 ? wildcards : []),
    ],
    peers: Object.fromEntries(peers),
    names: Object.fromEntries(names.toReversed()),
  };
  const code = `const { ${Object.keys(constants).join(", ")} } = ${JSON.stringify(constants)};\n${CODE}`;
  const options = `${launch.env.NODE_OPTIONS ?? ""} --require ${JSON.stringify(posix.join(directory, PRELOAD))}`;
  return {
    ...launch,
    files: { ...launch.files, [PRELOAD]: code },
    env: { ...launch.env, NODE_OPTIONS: options.trim() },
  };
}
