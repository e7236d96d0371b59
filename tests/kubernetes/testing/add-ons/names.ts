/** A name server in place of CoreDNS. It knows the IPv4 addresses of Services, and of the pods of headless Services. */
import { createSocket } from "node:dgram";
import type { Api, Resource } from "./api.ts";

interface Service extends Resource {
  readonly spec: { readonly clusterIP?: string };
}

interface EndpointSlice extends Resource {
  readonly endpoints:
    | readonly { hostname?: string; addresses: readonly string[]; conditions: { ready?: boolean } }[]
    | null;
}

const HEADER_BYTES = 12;
const TYPE_A = 1;
/** The flags of an authoritative response, and the code for a name that does not exist. */
const [RESPONSE, NO_SUCH_NAME] = [0x8580, 3];
/** An address record up to its address: a pointer to the question's name, type A, class IN, no caching, four bytes. */
const RECORD = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4];

export function serveNames(api: Api, address: string): void {
  const services = api.watch<Service>("/api/v1/services");
  const slices = api.watch<EndpointSlice>("/apis/discovery.k8s.io/v1/endpointslices");

  function addressesOf(name: string): readonly string[] {
    const [, pod, service, namespace] =
      /^(?:([^.]+)\.)?([^.]+)\.([^.]+)\.svc\.cluster\.local$/.exec(name) ?? [];
    const local = <T extends Resource>(all: ReadonlyMap<string, T>): T[] =>
      [...all.values()].filter(({ metadata }) => metadata.namespace === namespace);
    const clusterIP = local(services).find(({ metadata }) => metadata.name === service)?.spec.clusterIP;
    if (clusterIP === undefined) return [];
    if (clusterIP !== "None" && pod === undefined) return [clusterIP];
    return local(slices)
      .filter(({ metadata }) => metadata.labels?.["kubernetes.io/service-name"] === service)
      .flatMap(({ endpoints }) => endpoints ?? [])
      .filter(({ hostname, conditions }) => conditions.ready && (pod === undefined || hostname === pod))
      .flatMap(({ addresses }) => addresses);
  }

  const socket = createSocket("udp4", (query, client) => {
    const response = respond(query, addressesOf);
    if (response !== undefined) socket.send(response, client.port, client.address, () => {});
  });
  socket.bind(53, address);
}

/** Undefined if the query is cut short. */
function respond(query: Buffer, addressesOf: (name: string) => readonly string[]): Buffer | undefined {
  const labels: string[] = [];
  let end = HEADER_BYTES;
  for (let length = query[end++]; length; length = query[end++]) {
    labels.push(query.toString("ascii", end, end + length));
    end += length;
  }
  // The type and the class follow the name.
  if (query.length < end + 4) return undefined;
  const known = addressesOf(labels.join(".").toLowerCase());
  const answers = query.readUInt16BE(end) === TYPE_A ? known : [];
  const header = Buffer.alloc(HEADER_BYTES);
  const fields = [
    query.readUInt16BE(0),
    RESPONSE | (known.length === 0 ? NO_SUCH_NAME : 0),
    1,
    answers.length,
  ];
  for (const [index, field] of fields.entries()) header.writeUInt16BE(field, 2 * index);
  const records = answers.map((each) => Buffer.from([...RECORD, ...each.split(".").map(Number)]));
  return Buffer.concat([header, query.subarray(HEADER_BYTES, end + 4), ...records]);
}
