/**
 * A client that is idle while its node goes down may learn of that only with its next request, which fails even if the
 * node serves again. Such a request says nothing about the node, and a load with more clients makes more of them.
 */
import { isPowerLoss } from "../fault.ts";
import { NONE, TYPES } from "../history/columns.ts";
import type { FaultSpan } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import type { Period } from "./periods.ts";
import type { Miss, Track } from "./tracks.ts";

const LOST =
  /\b(?:connection (?:lost|reset|terminated|is closed)|ECONNRESET|EPIPE|socket hang up|other side closed)\b/i;

/** The requests of one process. */
interface Client {
  readonly firstSent: Nanos;
  /** The row of its first request since the beginning of the window. */
  firstInWindow: number | undefined;
  /** When an unknown outcome ended it, so that its thread went on as a new process. */
  replacedAt: Nanos;
}

/** Returns whether a request of the window has only found that a connection from before the window is gone. */
export function findsDeadConnection(history: History, window: Period): (miss: Miss) => boolean {
  let known: { readonly clients: Map<number, Client>; readonly threads: number | undefined } | undefined;
  return ({ row, error }) => {
    if (!LOST.test(error)) return false;
    if (known === undefined) {
      const clients = clientsOf(history, window);
      known = { clients, threads: threadsOf(clients) };
    }
    const { clients, threads } = known;
    const process = history.columns.process[row] as number;
    const client = clients.get(process);
    if (client?.firstInWindow !== row) return false;
    if (client.firstSent < window.from) return true;
    // A steady load connects each client as soon as it exists, so a client without requests may be old too.
    return threads !== undefined && (clients.get(process - threads)?.replacedAt ?? -Infinity) < window.from;
  };
}

/** Returns whether a request has only found, after a power loss was over, that its connection is gone. */
function findsAfterPowerLoss(history: History, faults: readonly FaultSpan[]): (miss: Miss) => boolean {
  const finders = faults
    .filter(({ effect, needs = [], isOpen }) => !isOpen && isPowerLoss({ effect, needs }))
    .map(({ until: from }) => {
      const until = faults.find((next) => next.from >= from)?.from ?? Infinity;
      const finds = findsDeadConnection(history, { from, until });
      return (miss: Miss): boolean => miss.sent >= from && miss.sent < until && finds(miss);
    });
  return (miss) => finders.some((finds) => finds(miss));
}

/** The tracks without such requests. */
export function withoutDeadConnections(
  tracks: readonly Track[],
  history: History,
  faults: readonly FaultSpan[],
): readonly Track[] {
  const finds = findsAfterPowerLoss(history, faults);
  return tracks.map((track) =>
    track.misses.some(finds) ? { ...track, misses: track.misses.filter((miss) => !finds(miss)) } : track,
  );
}

/** For the invocation of each such request, whether its node was serving its kind again. If not, it might have failed in any case. */
export function deadConnectionsIn(
  tracks: readonly Track[],
  history: History,
  faults: readonly FaultSpan[],
): ReadonlyMap<number, { readonly isNodeBack: boolean }> {
  const finds = findsAfterPowerLoss(history, faults);
  const calls = tracks.flatMap(({ misses, servedBy }) =>
    misses.filter(finds).map(({ row, node, sent }) => {
      const healed = faults.findLast(({ from }) => from <= sent)?.until ?? sent;
      const isNodeBack = Boolean(servedBy.get(node)?.between(healed, sent));
      return [history.columns.invokeIndex[row] as number, { isNodeBack }] as const;
    }),
  );
  return new Map(calls);
}

function clientsOf({ columns, rows }: History, window: Period): Map<number, Client> {
  const { process, type, invokeTime, completeTime, completeIndex } = columns;
  const clients = new Map<number, Client>();
  for (const row of rows) {
    const sent = invokeTime[row] as Nanos;
    if (sent >= window.until) break;
    const id = process[row] as number;
    const client = clients.get(id) ?? { firstSent: sent, firstInWindow: undefined, replacedAt: Infinity };
    clients.set(id, client);
    if (sent >= window.from) client.firstInWindow ??= row;
    if (TYPES[type[row] as number] === "info" && completeIndex[row] !== NONE)
      client.replacedAt = completeTime[row] as Nanos;
  }
  return clients;
}

/**
 * The number of threads, which a history does not record. After an unknown outcome, process p goes on as p plus that
 * number. It is undefined if no process is seen to follow another in this way.
 */
function threadsOf(clients: ReadonlyMap<number, Client>): number | undefined {
  const all = [...clients].sort(([a], [b]) => b - a);
  const [[last] = [0], [first] = [0]] = [all[0], all.at(-1)];
  const fits = (threads: number): boolean =>
    all.every(
      ([id, { firstSent }]) =>
        id - threads < first || (clients.get(id - threads)?.replacedAt ?? Infinity) <= firstSent,
    );
  return all.map(([id]) => last - id).find((threads) => threads > 0 && fits(threads));
}
