/**
 * Makes a watcher miss changes, and breaks its connection again between the confirmation of its new watch and those
 * changes. A program that takes the confirmation for having caught up then resumes too late.
 */
import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { Traffic } from "../../core/cluster/traffic/traffic.ts";
import { isWatch } from "../../core/cluster/waits.ts";
import type { Fault } from "../../core/fault.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { spanFault } from "../spans.ts";
import { drawTarget, namesNodes } from "../targets.ts";
import { resolvePaths } from "./paths.ts";

export const WATCH_OUTAGE = "watch-outage";

/** How long a watcher gets to resume its first watch, and then each further one. */
const PATIENCE = { first: 40 * SECOND, further: 5 * SECOND };
/** A program with more kinds of watch would never be left alone. */
const MOST_BREAKS = 8;

/** Closes the connection after the first confirmation of each kind of watch. Resolves to how often it did so. */
function breakResumed(
  traffic: Traffic,
  runtime: Runtime,
  watcher: NodeId,
  store: readonly NodeId[],
): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>();
  const broken = new Set<string>();
  let isOver = false;
  const endAfter = (patience: Nanos): { cancel(): void } =>
    runtime.timer(patience, () => {
      isOver = true;
      unsubscribe();
      resolve(broken.size);
    });
  let timer = endAfter(PATIENCE.first);
  const unsubscribe = traffic.subscribe(({ from, to, text, onFirstReply }) => {
    if (from !== watcher || !store.includes(to) || !isWatch(text)) return;
    // The revision differs each time that a watch resumes.
    const kind = text.replace(/\d+/g, "");
    onFirstReply?.((hangUp) => {
      if (isOver || broken.has(kind) || broken.size === MOST_BREAKS) return;
      broken.add(kind);
      hangUp();
      timer.cancel();
      timer = endAfter(PATIENCE.further);
    });
  });
  return promise;
}

export const watchOutage: Fault = {
  ...spanFault({
    name: WATCH_OUTAGE,
    summary: "makes a watcher miss changes, and breaks its connection again just after its watch has resumed",
    colour: "#8a4f7d",
    needs: ["links", "traffic"],
    draw: (random, options) => ({
      target: namesNodes(options) ? drawTarget(random, options, ["all"]) : "all",
    }),
    leastLength: () => SECOND,
    async begin(cluster, value, random, runtime) {
      const [traffic, links] = [abilityOf(cluster, "traffic"), linksOf(cluster)];
      const { includes } = await resolvePaths(cluster, value, random);
      const [watched] = random.shuffle(
        traffic.connections().filter((each) => each.hasWatch && includes(each)),
      );
      if (watched === undefined) {
        const obstacle =
          "no node has a watch or a subscription that can be read; switch TLS off, or leave it out";
        return {
          evidence: { nodes: [], obstacle },
          hits: () => 0,
          heal: async () => ({ evidence: {}, hits: 0 }),
        };
      }
      const { from, to } = watched;
      const store = cluster.services?.find(({ nodes }) => nodes.includes(to))?.nodes ?? [to];
      // Requests on its open connections still arrive, so the watcher also misses its own writes.
      const held = await links.inject(
        store.map((node) => [node, from]),
        { hold: true },
      );
      let breaks: number | undefined;
      return {
        evidence: { from, nodes: [...store] },
        progress: () => (breaks === 0 ? `${from} did not resume its watch` : undefined),
        async heal() {
          const broken = breakResumed(traffic, runtime, from, store);
          for (const node of store) await links.reset(from, node);
          // What was held must not arrive before the reset.
          await wait(runtime, MILLISECOND);
          await held.heal();
          breaks = await broken;
          return { evidence: { breaks }, hits: 1 + breaks };
        },
      };
    },
  }),
  isOptIn: true,
};
