/** Reads from the output of `ss` which addresses a node talks to, and at which ports it listens. */

/** Lists the TCP sockets of the network namespace in which it runs. */
export const LIST_SOCKETS = ["ss", "-H", "-t", "-n", "-i", "-o", "state", "connected"];

/** Lists the listening TCP sockets of the network namespace in which it runs. */
export const LIST_LISTENERS = ["ss", "-H", "-t", "-n", "-l"];

/** The ports at which each address listens. */
export type Listening = { readonly [address: string]: readonly number[] };

/** How long Linux keeps a closed socket in the state TIME-WAIT. */
const TIME_WAIT_SECONDS = 60;

/** The IPv4 addresses at the other ends of the listed sockets. The address to which data was sent last comes first. */
export function peersIn(listing: string): string[] {
  // The details of a socket are on a second, indented line.
  const sockets = listing.split(/\n(?=\S)/).flatMap((socket) => {
    const [state, , , , peer = ""] = socket.split(/\s+/);
    const address = /(\d+\.\d+\.\d+\.\d+)\]?:\d+$/.exec(peer)?.[1];
    return address === undefined || state === "SYN-SENT" ? [] : [{ address, silence: silenceMs(socket) }];
  });
  return [...new Set(sockets.sort((a, b) => a.silence - b.silence).map(({ address }) => address))];
}

/** The ports in the output of `LIST_LISTENERS`. */
export function portsIn(listing: string): number[] {
  return [...listing.matchAll(/:(\d+)\s/g)].map(([, port]) => Number(port));
}

function silenceMs(socket: string): number {
  const left = /timer:\(timewait,([^,]*)/.exec(socket)?.[1];
  // `ss` leaves out a time of 0.
  if (left === undefined) return Number(/\blastsnd:(\d+)/.exec(socket)?.[1] ?? 0);
  const seconds = left.includes("min") ? TIME_WAIT_SECONDS : Number(/^(\d+)(sec|\.)/.exec(left)?.[1] ?? 0);
  return 1_000 * (TIME_WAIT_SECONDS - seconds);
}
