/** Makes a server reachable that listens only on localhost, as one behind a proxy of its own machine does. */
import { posix } from "node:path";
import type { Launch } from "../launch.ts";
import type { NodeContext } from "../program.ts";

const PRELOAD = ".faultline-localhost.cjs";

/** Only for real backends, and only Node heeds it. The simulator's network does the same for every program. */
export function withLocalhostExposed(
  launch: Launch,
  ports: readonly number[],
  { listen, directory }: Pick<NodeContext, "listen" | "directory">,
): Launch {
  // Nodes on loopback share the machine's network, where a wildcard would open the port to everybody.
  const code = `const own = ${JSON.stringify(listen)};
const { prototype } = require("node:net").Server;
const { listen } = prototype;
const hostFor = (port, host) =>
  ${JSON.stringify(ports)}.includes(Number(port)) && ["localhost", "127.0.0.1"].includes(host)
    ? own.startsWith("127.") ? own : "0.0.0.0"
    : host;
prototype.listen = function (...given) {
  const [first, second] = given;
  if (first?.host) given[0] = { ...first, host: hostFor(first.port, first.host) };
  else if (typeof second === "string") given[1] = hostFor(first, second);
  return listen.apply(this, given);
};
`;
  const options = `${launch.env.NODE_OPTIONS ?? ""} --require ${JSON.stringify(posix.join(directory, PRELOAD))}`;
  return {
    ...launch,
    files: { ...launch.files, [PRELOAD]: code },
    env: { ...launch.env, NODE_OPTIONS: options.trim() },
  };
}
