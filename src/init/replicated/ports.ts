/** The ports that the nodes of a trial have really opened, and the protocol that each speaks. */
import { replies } from "../../../cluster/services/probes.ts";
import type { Addresses, Listening } from "../../../cluster/simulator/network/addresses.ts";
import { groupBy } from "../../../core/history/group.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext, ServiceContext } from "../../../core/system.ts";

export interface OpenPort extends Listening {
  readonly protocol: "HTTP" | "RESP" | "plain TCP";
}

const GET = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
/** The first whose request gets such a reply names the protocol. None of the requests changes any data. */
const PROBES: readonly (readonly [OpenPort["protocol"], request: string, reply: RegExp])[] = [
  ["HTTP", GET, /^HTTP\/1\.\d (?!400.*(HTTPS server|HTTPS port)|.*access MongoDB over HTTP)/s],
  ["RESP", "*1\r\n$4\r\nPING\r\n", /^(\+PONG|-(NOAUTH|LOADING|MASTERDOWN|DENIED|CLUSTERDOWN))/],
];
const PROBE_MS = 1_000;
const [PAUSE, ROUNDS] = [5 * SECOND, 8];

/**
 * For each node, the port that most likely serves clients comes first. A server may open that port only once it has
 * found its peers, so this waits until no further port opens. If it `isCareful`, it tries only HTTP.
 */
export async function openPorts(
  context: ClientContext,
  addresses: Addresses,
  isCareful: boolean,
): Promise<OpenPort[][]> {
  const { nodes, runtime, addressOf } = context;
  const counts = (): number[] => nodes.map((node) => addresses.listening(node).length);
  for (
    let round = 0, before = "";
    round < ROUNDS && (before !== counts().join() || counts().includes(0));
    round++
  ) {
    await wait(runtime, SECOND);
    before = counts().join();
    await wait(runtime, PAUSE - SECOND);
  }
  const protocolOf = async (address: string, port: number): Promise<OpenPort["protocol"]> => {
    const target = { ...context, address, port, timeoutMs: PROBE_MS } as ServiceContext;
    for (const [protocol, request, reply] of isCareful ? PROBES.slice(0, 1) : PROBES) {
      const probe = replies(Buffer.from(request, "latin1"), reply);
      if (
        await probe(target).then(
          () => true,
          () => false,
        )
      )
        return protocol;
    }
    return "plain TCP";
  };
  const portsOf = (node: string): Promise<OpenPort[]> =>
    Promise.all(
      addresses
        .listening(node)
        .map(async (each) => ({ ...each, protocol: await protocolOf(addressOf(node), each.port) })),
    );
  return clientsFirst(await Promise.all(nodes.map(portsOf)));
}

/**
 * Sorts the ascending ports of all nodes alike, so that their first ports are of one kind. Ports are of one kind if all
 * nodes have that number, or else if they have the same protocol and the same rank within that protocol.
 */
export function clientsFirst(lists: readonly (readonly OpenPort[])[]): OpenPort[][] {
  const isCommon = ({ port }: OpenPort): boolean =>
    lists.every((own) => own.length === 0 || numbersOf(own).includes(port));
  const all = lists.flatMap((own, node) =>
    own.map((open) => {
      const alike = own.filter((each) => each.protocol === open.protocol && !isCommon(each));
      return {
        node,
        open,
        kind: isCommon(open) ? `${open.port}` : `${open.protocol} ${alike.indexOf(open)}`,
      };
    }),
  );
  // Many stores forward HTTP and RESP to their peers, and usually the lowest port is that of the clients.
  const isInternal = (kind: typeof all): number =>
    Number(kind.some(({ open }) => open.isOfPeers && open.protocol !== "HTTP" && open.protocol !== "RESP"));
  const sorted = [...groupBy(all, ({ kind }) => kind).values()]
    .sort((a, b) => isInternal(a) - isInternal(b) || b.length - a.length)
    .flat();
  return lists.map((_, i) => sorted.flatMap(({ node, open }) => (node === i ? open : [])));
}

export function numbersOf(ports: readonly OpenPort[] = [], protocol?: OpenPort["protocol"]): number[] {
  return ports.flatMap((each) => (each.protocol === (protocol ?? each.protocol) ? each.port : []));
}

/** Such as "4646 (HTTP), 4647 (plain TCP, used by other nodes)". */
export function described(ports: readonly OpenPort[]): string {
  return ports
    .map(
      ({ port, protocol, isOfPeers }) => `${port} (${protocol}${isOfPeers ? ", used by other nodes" : ""})`,
    )
    .join(", ");
}
