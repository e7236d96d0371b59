/**
 * Which watches continue each other. Those of one node on the same keys do, unless two chains of calls were seen to have
 * theirs open at once: then one may be dead while the other gets every event.
 */
import { groupBy } from "../../../core/history/group.ts";
import type { Recorded } from "../../../protocols/wire/etcd/store.ts";
import type { Watch } from "../../../protocols/wire/etcd/watches.ts";
import { keysText } from "./texts.ts";

export interface Watcher {
  readonly watches: readonly Watch[];
  /** Whether another watcher of the same keys made this call. */
  isOthers(request: Recorded): boolean;
}

/** `processOf` tells the processes of a node apart. */
export function watchersIn(all: readonly Watch[], processOf: (request: Recorded) => number): Watcher[] {
  const watchers = [...groupBy(all, ({ asked }) => keysText(asked.keys)).values()].flatMap((ofKeys) => {
    const rivals = new Set<string>();
    const nodes = [...groupBy(ofKeys, ({ request }) => request.from).values()];
    return nodes
      .map((watches) => [...groupBy(watches, ({ request }) => processOf(request)).values()])
      .map((processes) => new Map(processes.flatMap((watches) => [...chainsOf(watches, rivals)])))
      .flatMap((chains) => split(chains, rivals));
  });
  const began = ({ watches: [first] }: Watcher): number => Number(first?.request.sent);
  return watchers.sort((a, b) => began(a) - began(b));
}

/** The callers of the function that made a call, or without any its own line. */
function chainOf({ site }: Recorded): string {
  const lines = site?.callers?.length ? site.callers : site ? [site] : [];
  return lines.map(({ file, line }) => `${file}:${line}`).join();
}

/** The chain of each watch of one process. Those that are open at once are added to `rivals`. */
function chainsOf(watches: readonly Watch[], rivals: Set<string>): ReadonlyMap<Watch, string> {
  const chains = new Map<Watch, string>();
  /** The last watch of each chain, the oldest first. */
  const latest = new Map<string, Watch>();
  for (const watch of watches) {
    // The client resumes a watch by itself after a broken connection, so that one has no line.
    const open = [...latest].filter(([, { end }]) => end === undefined);
    // One that was not resumed the last time has been cancelled unseen.
    const broken = open.findLast(([, each]) => streamOf(each) !== streamOf(watch))?.[1];
    const [resumed = ""] = open.find(([, each]) => !broken || streamOf(each) === streamOf(broken)) ?? [];
    const chain = watch.request.site === undefined ? resumed : chainOf(watch.request);
    latest.delete(chain);
    for (const [other, earlier] of latest)
      if (chain !== "" && other !== "" && isOpenAt(earlier, watch.request)) rivals.add(chain).add(other);
    latest.set(chain, watch);
    chains.set(watch, chain);
  }
  return chains;
}

function streamOf({ request: { connection, fields } }: Watch): string {
  return `${connection} ${fields?.stream}`;
}

function isOpenAt({ request, events, end }: Watch, { sent, connection }: Recorded): boolean {
  const heard = end?.time ?? events.at(-1)?.time ?? 0;
  return heard > sent || (end === undefined && request.connection === connection);
}

function split(chains: ReadonlyMap<Watch, string>, rivals: ReadonlySet<string>): Watcher[] {
  const all = [...groupBy([...chains], ([, chain]) => (rivals.has(chain) ? chain : ""))].map(
    ([name, own]): Watcher => ({
      watches: own.map(([watch]) => watch),
      isOthers: (request) => chainOf(request) !== name && rivals.has(chainOf(request)),
    }),
  );
  // One of several that has cancelled its own watch is done, as a leader is after its term.
  const left = all.filter(({ watches }) => watches.at(-1)?.end?.by !== "watcher");
  return left.length > 0 ? left : all;
}
