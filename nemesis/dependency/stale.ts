/** Faults after which a new connection works, while one that the caller keeps, or an address that it keeps, does not. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Fault } from "../../core/fault.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { drawEnds } from "../network/ends.ts";
import { spanFault } from "../spans.ts";
import { resolvePaths } from "./paths.ts";

/** The idle timeout of many load balancers. */
const IDLE_MS = 60_000;
/** Seconds without load, in which the usual pools close their idle connections. */
const POOL_TIMEOUT = 35;

const idleDrop = spanFault({
  name: "idle-drop",
  effect: "degraded",
  summary: "silently drops connections that carry neither data nor a keepalive probe for 60 s, as a NAT does",
  colour: "#707b7c",
  needs: ["traffic"],
  draw: (random, options) => drawEnds(random, options, "server"),
  leastLength: () => 2 * IDLE_MS * MILLISECOND,
  async begin(cluster, value, random, runtime) {
    const limit = Math.round(Number(value.idleMs ?? IDLE_MS) * MILLISECOND);
    const { nodes, includes } = await resolvePaths(cluster, value, random);
    const dropped = new Map<object, () => void>();
    const look = (): void => {
      let next = limit;
      for (const connection of abilityOf(cluster, "traffic").connections()) {
        const { from, to, idle } = connection;
        if (!includes(connection) || dropped.has(connection)) continue;
        if (idle < limit) next = Math.min(next, limit - idle);
        else {
          dropped.set(connection, connection.drop());
          runtime.trace("fault-connection", { fault: "idle-drop", from, to, action: "drop", idle });
        }
      }
      timer = runtime.timer(next, look);
    };
    let timer = runtime.timer(0, look);
    return {
      evidence: { ...asGiven(value), nodes },
      hits: () => dropped.size,
      async heal() {
        timer.cancel();
        for (const forget of dropped.values()) forget();
        return { evidence: { dropped: dropped.size }, hits: dropped.size };
      },
    };
  },
});

const demote = spanFault({
  name: "demote",
  summary:
    "a failover of PostgreSQL, MariaDB or Redis: open connections reach a standby, and new ones the primary",
  colour: "#884ea0",
  needs: ["traffic"],
  draw: (random, options) => ({
    ...drawEnds(random, options, "server"),
    ...(random.fork("heal").chance(0.5) && { keepOpen: true }),
  }),
  async begin(cluster, value, random) {
    const { nodes, includes } = await resolvePaths(cluster, value, random);
    const demoted = abilityOf(cluster, "traffic")
      .connections()
      .filter((connection) => includes(connection) && connection.demote());
    return {
      evidence: { ...asGiven(value), nodes, connections: demoted.length },
      hits: () => demoted.length,
      async heal() {
        // Sentinel disconnects the clients of a former primary. A failover by DNS does not, nor do those of SQL servers.
        for (const connection of demoted)
          if (connection.protocol === "resp" && value.keepOpen !== true) connection.reset();
        return { evidence: {}, hits: demoted.length };
      },
    };
  },
  // The checks of recovery would keep a pool's connections busy, so its idle timeout gets time to act before them.
  async settle(cluster, runtime) {
    const remains = (): boolean =>
      abilityOf(cluster, "traffic")
        .connections()
        .some(({ isDemoted }) => isDemoted);
    for (let waited = 0; waited < POOL_TIMEOUT && remains(); waited++) await wait(runtime, SECOND);
  },
});

const newAddress = spanFault({
  name: "new-address",
  summary: "moves a dependency to a new IP address; callers that cached the old address are refused",
  colour: "#1a5276",
  needs: ["traffic"],
  stretch: 0,
  draw: (random, options) => drawEnds(random, options, "server"),
  async begin(cluster, value, random) {
    const { nodes } = await resolvePaths(cluster, value, random);
    const callers = [...new Set(nodes.flatMap((node) => abilityOf(cluster, "traffic").move(node)))];
    return {
      evidence: { ...asGiven(value), nodes, callers },
      hits: () => callers.length,
      heal: async () => ({ evidence: {}, hits: callers.length }),
    };
  },
});

export const staleFaults: readonly Fault[] = [idleDrop, demote, newAddress];
