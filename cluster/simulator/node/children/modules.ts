/** `child_process` and `cluster` of a guest: copies of Node's own modules, on its `process` and on our handles. */
import realCluster from "node:cluster";
import net from "node:net";
import { current } from "../current.ts";
import type { EventLoop } from "../event-loop.ts";
import type { Guest } from "../guest.ts";
import { copyOfModule, internalBinding, internalModule } from "../internals.ts";
import type { ServerHandle } from "../patches/server.ts";
import { NetworkHandle } from "../patches/tcp.ts";
import { Handoff } from "./handoff.ts";
import { moduleOnLinux, uvOnLinux } from "./linux.ts";
import { PipeHandle } from "./pipe.ts";
import { ProcessHandle, type SpawnOptions, spawnSync } from "./spawn.ts";

interface ChildProcesses {
  _forkChild(fd: number, serialization: string): void;
}

/** What `net` and `dgram` ask of `cluster` in a worker. */
interface WorkerCluster {
  _setupWorker(): void;
  _getServer(server: object, query: { readonly addressType: unknown }, got: Got): void;
}

type Got = (status: number, handle: { onconnection?(status: number, client: unknown): void } | null) => void;

interface Serialization {
  parseChannelMessages(channel: object, bytes: Uint8Array): Iterable<unknown>;
}

const COPIED = /^(child_process|internal\/child_process|internal\/cluster\/\w+)$/;
const workers = new WeakMap<EventLoop, WorkerCluster>();

export function childProcessOf(guest: Guest): object {
  return guest.local(modulesOf)<object>("child_process");
}

export function clusterOf(guest: Guest): object {
  return workers.get(guest) ?? guest.local(modulesOf)<object>("internal/cluster/primary");
}

/** What Node does in a child before it loads the program: opens the channel, and joins the cluster. */
export function joinParent(guest: Guest): void {
  const { env } = guest.process;
  const { NODE_CHANNEL_FD: fd, NODE_CHANNEL_SERIALIZATION_MODE: serialization = "json" } = env;
  if (fd === undefined) return;
  const load = guest.local(modulesOf);
  delete env.NODE_CHANNEL_FD;
  delete env.NODE_CHANNEL_SERIALIZATION_MODE;
  load<ChildProcesses>("child_process")._forkChild(Number(fd), serialization);
  if (env.NODE_UNIQUE_ID === undefined) return;
  const cluster = load<WorkerCluster>("internal/cluster/child");
  workers.set(guest, cluster);
  cluster._setupWorker();
  delete env.NODE_UNIQUE_ID;
}

/** `net` and `dgram` are shared, and ask Node's own `cluster` whether a port is the primary's to open. */
export function patchCluster(): void {
  const worker = (): WorkerCluster | undefined => current.loop && workers.get(current.loop);
  const inWorkers = { isPrimary: false, isWorker: true, _getServer: getServer };
  for (const [name, value] of Object.entries(inWorkers)) {
    const usual: unknown = Reflect.get(realCluster, name);
    Object.defineProperty(realCluster, name, { get: () => (worker() ? value : usual), configurable: true });
  }
}

function getServer(...[server, query, got]: Parameters<WorkerCluster["_getServer"]>): void {
  const loop = current.loop as EventLoop;
  if (String(query.addressType).startsWith("udp"))
    loop.refuse("a UDP socket that workers of cluster share", "bind it with exclusive: true");
  workers.get(loop)?._getServer(server, query, (status, handle) => {
    got(status, handle);
    const accept = handle?.onconnection?.bind(handle);
    if (handle && accept)
      handle.onconnection = (error, client) => accept(error, (client as Handoff).accept());
  });
}

/** A factory for `guest.local`. */
function modulesOf(guest: Guest): <Exports>(id: string) => Exports {
  const copies = new Map<string, unknown>();
  const bindings = bindingsOf(guest);
  const load = <Exports>(id: string): Exports => {
    if (!copies.has(id))
      copies.set(id, copyOfModule(id, { process: guest.process, module, binding: (name) => bindings[name] }));
    return copies.get(id) as Exports;
  };
  function module(id: string): unknown {
    // Where the kernel would choose the worker, it may as well take them in turn.
    if (id === "internal/cluster/shared_handle") return load("internal/cluster/round_robin_handle");
    if (id === "internal/child_process/serialization") return serializationsOf(guest, internalModule(id));
    if (id === "path") return guest.loader.builtin(id);
    if (id === "net") return Object.create(net, { createServer: { value: createDistributor } });
    return COPIED.test(id) ? load(id) : moduleOnLinux(id);
  }
  return load;
}

/** The native bindings under the guest's copy of `child_process`. */
export function bindingsOf(guest: Guest): { readonly [name: string]: object } {
  class Process extends ProcessHandle {
    constructor() {
      super(guest);
    }

    override spawn(...given: unknown[]): number {
      const [file, args, cwd, envPairs, stdio, flags, uid, gid] = given;
      const detached = (Number(flags) & Object(constantsOf("process_wrap")).kProcessFlagDetached) !== 0;
      return super.spawn({ file, args, cwd, envPairs, stdio, detached, uid, gid } as SpawnOptions);
    }
  }
  class Pipe extends PipeHandle {
    constructor() {
      super(guest);
    }

    static override [Symbol.hasInstance](value: unknown): boolean {
      return value instanceof PipeHandle;
    }

    /** Takes over an inherited descriptor. */
    open(fd: number): void {
      const inherited = guest.pipes[fd];
      if (inherited?.end !== undefined) Object.assign(this.attach(inherited.end), { fd });
      inherited?.release();
    }
  }
  const TCP = {
    [Symbol.hasInstance]: (value: unknown) => value instanceof Handoff || value instanceof NetworkHandle,
  };
  const constantsOf = (name: string): unknown => Reflect.get(internalBinding<object>(name), "constants");
  // Node asks native code for the variables that a child inherits.
  const getEnvPairs = (): string[] => Object.entries(guest.process.env).map((pair) => pair.join("="));
  return {
    process_wrap: { Process, constants: constantsOf("process_wrap"), getEnvPairs },
    uv: uvOnLinux(),
    spawn_sync: { spawn: (options: SpawnOptions) => spawnSync(guest, options) },
    pipe_wrap: { Pipe, constants: constantsOf("pipe_wrap") },
    tcp_wrap: { TCP, constants: constantsOf("tcp_wrap") },
  };
}

/** The server of a primary, whose connections are for its workers. */
function createDistributor(): net.Server {
  const server = net.createServer();
  return server.once("listening", () => {
    (Reflect.get(server, "_handle") as ServerHandle).admit = Handoff.admit;
  });
}

/** Node's, but messages get the prototypes of the guest's realm. */
function serializationsOf(guest: Guest, real: { readonly [name: string]: Serialization }): object {
  const adopting = (serialization: Serialization): Serialization => ({
    ...serialization,
    *parseChannelMessages(channel, bytes) {
      for (const message of serialization.parseChannelMessages(channel, bytes)) yield guest.adopt(message);
    },
  });
  return Object.fromEntries(Object.entries(real).map(([name, each]) => [name, adopting(each)]));
}
