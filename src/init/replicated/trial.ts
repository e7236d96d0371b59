/**
 * Boots a cluster in the simulator, sees which ports its nodes open, and tries requests
 * until a read returns what was written. It then tries to delete a key.
 */

import { basename } from "node:path";
import { packageAt } from "../../../cluster/services/start/packages.ts";
import type { Addresses } from "../../../cluster/simulator/network/addresses.ts";
import { OBSERVER, type Observed } from "../../../cluster/simulator/programs/observer.ts";
import { isObject } from "../../../core/history/json.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { wait } from "../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { coversVotesOrLogs, isOfWire } from "../../../protocols/raft/verdict.ts";
import type { SystemDefinition } from "../../../systems/define.ts";
import { httpClient } from "../../../workloads/http/client.ts";
import type { HttpResponse } from "../../../workloads/http/protocol.ts";
import { projectOf } from "../../project/config.ts";
import { runInMemory } from "../../run/stored-run.ts";
import { nameOf } from "../application/definition.ts";
import type { Tree } from "../application/tree.ts";
import type { FoundCluster } from "./commands.ts";
import { deletesFor } from "./deletes.ts";
import { numbersOf, type OpenPort, openPorts } from "./ports.ts";
import { type Candidates, filled, KEY, type Request } from "./requests.ts";
import { patternOf } from "./script-substitution.ts";

/** A write and a read that belong together, and what the nodes responded. */
export interface Routes {
  readonly write: Request;
  readonly read: Request;
  /** The port of each node. */
  readonly ports: readonly number[];
  /** The names that lead to the value in the body of a read. KEY stands for the key. */
  readonly valueAt: readonly string[];
  readonly acknowledgement: HttpResponse;
  /** The response to a read of UNWRITTEN. */
  readonly missing: HttpResponse | undefined;
  /** The responses of nodes to a write that had no effect, and to a read that did not return the value. */
  readonly refusedWrites: readonly HttpResponse[];
  readonly refusedReads: readonly HttpResponse[];
  /** A request after which a written key was read as a missing one, and the response to that request. */
  readonly deletion?: { readonly request: Request; readonly acknowledgement: HttpResponse };
}

export interface Trial {
  /** For each node, the ports that it has opened. */
  ports: readonly (readonly OpenPort[])[];
  routes?: Routes;
  /** Set if the nodes' messages look like Raft's. They are "unreadable" if neither votes nor logs could be checked. */
  raft?: "checked" | "unreadable";
  /** Whether all nodes have run as Node programs, without any other program of this machine. */
  areGuests?: boolean;
  /** Why the cluster did not start, or did not last. */
  failure?: string;
}

export const UNWRITTEN = "unwritten";
const TIMEOUT: Nanos = 3 * SECOND;
/** Between two rounds, in which a leader may be elected. */
const PAUSE: Nanos = 5 * SECOND;
const ROUNDS = 5;
const LIMIT_SECONDS = 600;
/** A node may crash over a request that it does not expect. The next boot leaves that request out. */
const BOOTS = 4;

/** `proto` are the files that may define the nodes' messages. No request leaves the simulator. */
export async function tryCluster(
  name: string,
  cluster: FoundCluster,
  candidates: Candidates,
  proto: readonly string[],
): Promise<Trial> {
  const trial: Trial = { ports: [] };
  const harmful = new Set<Request>();
  let [hasTriedDeletes, hasProbed] = [false, false];
  let addresses: Addresses;
  const observed: Observed = {
    [OBSERVER]: {
      attach(own, nodes) {
        addresses = own;
        for (const node of cluster.compose ? [] : nodes) own.expose(node, "all");
      },
    },
  };
  for (let boot = 0; boot < BOOTS; boot++) {
    let explorer: Explorer | undefined;
    const wasProbed = hasProbed;
    const setup = async (context: ClientContext): Promise<void> => {
      explorer = new Explorer(context, harmful);
      // A node may crash over a foreign protocol too, so a later boot tries only HTTP.
      hasProbed = true;
      if (!wasProbed || trial.ports.length === 0)
        trial.ports = await openPorts(context, addresses, wasProbed);
      const routes = await explorer.routes(trial.ports, candidates);
      if (routes === undefined) return;
      trial.routes = routes;
      if (hasTriedDeletes) return;
      // A node may crash over one of them. The next boot then tries none.
      hasTriedDeletes = true;
      const deletion = await explorer.deletion(routes, deletesFor(routes.write, routes.read, candidates));
      if (deletion !== undefined) trial.routes = { ...routes, deletion };
    };
    const protocol = { name: "raft", ...(proto.length > 0 && { proto }) } as const;
    const result = await bootOnce(name, { ...observed, ...nodesOf(cluster), protocol, setup });
    if (result instanceof UsageError) {
      trial.failure = result.message;
      if (explorer?.latest !== undefined) harmful.add(explorer.latest);
      else if (wasProbed || !hasProbed) break;
    } else {
      const ofRaft = result.verdicts.find(isOfWire);
      if (ofRaft) trial.raft = coversVotesOrLogs(ofRaft) ? "checked" : "unreadable";
      trial.areGuests = result.platform === undefined;
      delete trial.failure;
      break;
    }
  }
  return trial;
}

/** The name of the project's system, in its definition and in the errors of a trial. */
export function systemNameIn({ root }: Tree): string {
  return nameOf(String(packageAt(root).manifest.name ?? basename(root)));
}

/** Boots the nodes in the simulator, and runs nothing but the system's `setup`. */
export async function bootOnce(
  name: string,
  nodes: Partial<SystemDefinition>,
  seed = 1,
): Promise<RunResult | UsageError> {
  const system: SystemDefinition = {
    name,
    bootTimeoutMs: LIMIT_SECONDS * 1000,
    ready: async () => {},
    clients: { register: () => ({ read: () => null, write: () => {} }) },
    ...nodes,
  };
  const plan = {
    system: name,
    workload: "none",
    seed,
    faults: [],
    duration: 0.1,
    timeout: LIMIT_SECONDS,
  };
  try {
    return (await runInMemory(plan, projectOf({ systems: [system] }, "init"))).result;
  } catch (error) {
    if (error instanceof UsageError) return error;
    throw error;
  }
}

function nodesOf({ compose, nodes, build, variables, gaps = [] }: FoundCluster): Partial<SystemDefinition> {
  // A request with the value of another run would be repeated until the boot's limit, and later ones may depend on it.
  const requests = nodes.flatMap(({ program }) => program?.setup ?? []);
  const stale = requests.findIndex((words) => gaps.some(({ text }) => patternOf(text).test(words.join(" "))));
  const skipped = stale < 0 ? [] : requests.slice(stale);
  const program: SystemDefinition["program"] = ({ id }) => ({
    ...nodes[id - 1]?.program,
    env: { ...variables, ...nodes[id - 1]?.program?.env },
    setup: (nodes[id - 1]?.program?.setup ?? []).filter((words) => !skipped.includes(words)),
    // The boot waits for no port, unless a script has shown it.
    ports: nodes[id - 1]?.ports ?? [],
    worksIn: "project",
  });
  return {
    defaults: { place: "simulated", ...(compose === undefined && { nodes: nodes.length }) },
    ...(compose === undefined ? { program } : { compose, ports: [0] }),
    ...(build && { build }),
  };
}

class Explorer {
  /** The request that was sent last. */
  latest: Request | undefined;
  readonly #context: ClientContext;
  readonly #harmful: ReadonlySet<Request>;
  #value = 7_000_000;

  constructor(context: ClientContext, harmful: ReadonlySet<Request>) {
    this.#context = context;
    this.#harmful = harmful;
  }

  async routes(ports: Trial["ports"], { writes, reads }: Candidates): Promise<Routes | undefined> {
    const columns = columnsOf(ports.map((own) => numbersOf(own, "HTTP")));
    let left = writes.flatMap((write) => columns.map((column) => ({ write, column })));
    for (let round = 0; round < ROUNDS && left.length > 0; round++) {
      if (round > 0) await wait(this.#context.runtime, PAUSE);
      for (const each of [...left]) {
        const found = await this.#tryWrite(each.write, reads, each.column);
        if (typeof found === "object") return found;
        if (found === "unknown route") left = left.filter((other) => other !== each);
      }
    }
    return undefined;
  }

  async #tryWrite(
    write: Request,
    reads: readonly Request[],
    ports: readonly number[],
  ): Promise<Routes | "unknown route" | "no effect"> {
    const writes = await this.#writeToAll(write, ports);
    if (writes.every(({ response }) => [404, 405].includes(response?.status ?? 0))) return "unknown route";
    for (const { at, value, response } of writes)
      for (const read of isSuccess(response) ? reads : []) {
        const body = (await this.#send(at, ports, read, keyOf(value)))?.body;
        const valueAt = pathTo(value, body);
        if (valueAt === undefined) continue;
        const refusedWrites: (HttpResponse | undefined)[] = [];
        const refusedReads: (HttpResponse | undefined)[] = [];
        for (const other of writes) {
          if (!pathTo(other.value, (await this.#send(at, ports, read, keyOf(other.value)))?.body))
            refusedWrites.push(other.response);
          const elsewhere = await this.#send(other.at, ports, read, keyOf(value));
          if (!pathTo(value, elsewhere?.body)) refusedReads.push(elsewhere);
        }
        return {
          write,
          read,
          ports,
          valueAt,
          acknowledgement: response as HttpResponse,
          missing: await this.#send(at, ports, read, UNWRITTEN),
          refusedWrites: refusedWrites.filter((each) => each !== undefined),
          refusedReads: refusedReads.filter((each) => each !== undefined),
        };
      }
    return "no effect";
  }

  /** Writes a key through each node, and tries the requests on it until a read responds as it does for a missing key. */
  async deletion(
    { write, read, ports, missing }: Routes,
    requests: readonly Request[],
  ): Promise<Routes["deletion"]> {
    const readOf = (at: number, value: number) => this.#send(at, ports, read, keyOf(value));
    const written = [];
    for (const each of await this.#writeToAll(write, ports))
      if (isSuccess(each.response) && pathTo(each.value, (await readOf(each.at, each.value))?.body))
        written.push(each);
    const [{ at, value } = { at: -1, value: 0 }] = written;
    const textOf = (response: HttpResponse | undefined, key: string): string =>
      // A response may have a number that changes, such as an index.
      JSON.stringify([
        `${response?.status}`,
        JSON.stringify(response?.body)?.replaceAll(key, KEY).replace(/\d+/g, "0"),
      ]);
    for (const request of at < 0 || missing === undefined ? [] : requests) {
      const acknowledgement = await this.#send(at, ports, request, keyOf(value));
      if (acknowledgement === undefined || !isSuccess(acknowledgement)) continue;
      await wait(this.#context.runtime, TIMEOUT);
      const after = await readOf(at, value);
      if (pathTo(value, after?.body)) continue;
      // Any other change was a write, and the key no longer serves for a further request.
      return textOf(after, keyOf(value)) === textOf(missing, UNWRITTEN)
        ? { request, acknowledgement }
        : undefined;
    }
    return undefined;
  }

  /** Each node gets a key and a value of its own. */
  async #writeToAll(
    write: Request,
    ports: readonly number[],
  ): Promise<{ at: number; value: number; response: HttpResponse | undefined }[]> {
    const writes = [];
    for (const at of ports.keys()) {
      const value = ++this.#value;
      writes.push({ at, value, response: await this.#send(at, ports, write, keyOf(value), value) });
    }
    // A store may respond before it has applied the write.
    if (writes.some(({ response }) => isSuccess(response))) await wait(this.#context.runtime, TIMEOUT);
    return writes;
  }

  /** `at` is the position of the node. Undefined if it does not respond. */
  async #send(
    at: number,
    ports: readonly number[],
    request: Request,
    key: string,
    value = 0,
  ): Promise<HttpResponse | undefined> {
    if (this.#harmful.has(request)) return undefined;
    this.latest = request;
    const { path, body } = filled(request, key, value);
    const http = this.#http(this.#context.nodes[at] as NodeId, ports[at] as number);
    return http.request(request.method, path, body).catch(() => undefined);
  }

  #http(node: NodeId, port: number): ReturnType<typeof httpClient> {
    return httpClient({ ...this.#context, address: this.#context.addressOf(node), port, timeout: TIMEOUT });
  }
}

/** For each port of the first node, each node's port of the same purpose: the one of the same rank, or else 0. */
export function columnsOf(lists: readonly (readonly number[])[]): number[][] {
  const sorted = lists.map((ports) => ports.toSorted((a, b) => a - b));
  const [first = []] = sorted;
  return (lists[0] ?? []).map((port) =>
    sorted.map((own) => (own.includes(port) ? port : (own[first.indexOf(port)] ?? 0))),
  );
}

export function isSuccess(response: HttpResponse | undefined): boolean {
  return response !== undefined && response.status >= 200 && response.status < 300;
}

function keyOf(value: number): string {
  return `k${value % 10_000}`;
}

/** Undefined unless the body has the value. */
function pathTo(value: number, body: unknown): string[] | undefined {
  if (!isObject(body) && !Array.isArray(body)) return String(body).trim() === String(value) ? [] : undefined;
  for (const [name, part] of Object.entries(body)) {
    const rest = pathTo(value, part);
    if (rest !== undefined) return [name === keyOf(value) ? KEY : name, ...rest];
  }
  return undefined;
}
