/**
 * A processor that gets so much done and no more. Work takes no time in the simulator; here each request of a client
 * does, and what comes meanwhile waits in line. So does what was asked by clients that have given up since: a server
 * does not know, and that is how an overload outlives its cause (Bronson et al., Metastable Failures in Distributed
 * Systems, HotOS 2021).
 */
import type { Nanos } from "../../core/history/op.ts";
import type { Network, Runtime } from "../../core/runtime/runtime.ts";
import { CLIENTS } from "./network.ts";

/** How long a node is busy with a message of a client. */
export type Work = (message: unknown) => Nanos;

/** `network` for a node that has `work` with the messages of clients. Nodes speak to each other past the line. */
export function withCpuCost(network: Network, runtime: Runtime, work: Work): Network {
  const { clock } = runtime;
  /** When everything that has come is done. */
  let free: Nanos = clock.monotonic();
  const inLine = (cost: Nanos, body: () => void): void => {
    const now = clock.monotonic();
    free = Math.max(now, free) + cost;
    if (free === now) body();
    else runtime.timer(free - now, body);
  };
  return {
    listen: (port, protocol, accept) =>
      network.listen(port, protocol, (connection) => {
        const handlers = accept(connection);
        if (connection.peer !== CLIENTS) return handlers;
        return {
          message: (message) => inLine(work(message), () => handlers.message(message)),
          closed: (reason) => inLine(0, () => handlers.closed(reason)),
        };
      }),
    dial: (address, protocol, handlers) => network.dial(address, protocol, handlers),
    bind: (port, protocol, receive) => network.bind(port, protocol, receive),
  };
}
