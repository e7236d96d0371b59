/** A system's `connect`: one way to reach a node, for its clients and for `setup`, `ready` and `leads`. */
import { isObject } from "../core/history/json.ts";
import { publicMethodsOf } from "../core/runtime/methods.ts";
import { SECOND } from "../core/runtime/runtime.ts";
import { SETUP_TIMEOUT, type ServiceContext } from "../core/system.ts";
import { UsageError } from "../core/usage-error.ts";
import { httpClient } from "../workloads/http/client.ts";
import { spelledAs } from "../workloads/repeats/parameters.ts";
import { ADMIN_HOOKS } from "./hooks/catalogue.ts";

/** The fields with which a system connects to a node. */
export interface Connecting<Options = unknown, Name extends string = string, Connection = unknown> {
  /**
   * Opens a connection to the context's node. Each client gets one of its own as `connection` in its context, and so does
   * each call of `setup`, `ready`, `leads` and an operator's requests. It is closed when that client or call has ended.
   */
  connect?(context: ServiceContext<Options, Name>): Connection | PromiseLike<Connection>;
  /** Closes a connection. By default, its method `close` does. */
  disconnect?(connection: NoInfer<Connection>): unknown;
}

/** What `connect` adds to a context. */
export interface Connected<Connection> {
  /** What the system's `connect` has returned. */
  readonly connection: Connection;
}

type User = (context: ServiceContext & Connected<unknown>) => unknown;

type Hook = (this: unknown, context: ServiceContext, ...rest: unknown[]) => unknown;
type Wrapper = (use: Hook, name: string) => Hook;

const HOOKS = ["setup", "ready", "leads"];
/** The groups of functions in `admin` whose functions all take a context. */
const ADMIN_GROUPS: { readonly [group: string]: readonly string[] } = {
  members: ["list", "add", "promote", "remove", "transferLeader"],
  quota: ["limit", "clear"],
};

/** The wrapped forms of these functions. What is no function is refused with the other fields of a wrong type. */
function wrapped(owner: unknown, names: readonly string[], wrap: Wrapper): [string, Hook][] {
  return names.flatMap((name) => {
    const use: unknown = Object(owner)[name];
    return typeof use === "function" ? [[name, wrap(use as Hook, name)]] : [];
  });
}

/** `admin`, or a group of it, with its requests wrapped. It may be an instance of a class, whose helpers stay as they are. */
function withRequests(admin: object, known: readonly string[], wrap: Wrapper): object {
  const names = [...new Set([...known, ...publicMethodsOf(admin)])];
  const requests = wrapped(admin, names, (use, name) => {
    const bound = use.bind(admin);
    if (name === "keptEntries") return bound;
    // The number of its parameters says which kind of `compact` it is.
    return Object.defineProperty(wrap(bound, `admin.${name}`), "length", { value: use.length });
  });
  const groups = Object.entries(ADMIN_GROUPS).flatMap(([name, methods]) => {
    const group: unknown = Reflect.get(admin, name);
    return isObject(group) ? [[name, withRequests(group, methods, wrap)]] : [];
  });
  const data = Object.entries(admin).filter(([, value]) => typeof value !== "function");
  return new Proxy(Object.fromEntries([...data, ...groups, ...requests]), {
    get(own, name) {
      if (Object.hasOwn(own, name)) return own[name];
      const other: unknown = Reflect.get(admin, name);
      return typeof other === "function" && name !== "constructor" ? other.bind(admin) : other;
    },
  });
}

function withAdmin<Definition>(definition: Definition, wrap: Wrapper): Definition {
  const { admin } = Object(definition);
  return isObject(admin) ? { ...definition, admin: withRequests(admin, ADMIN_HOOKS, wrap) } : definition;
}

/** The system with its hooks and an operator's requests wrapped. */
function withHooks<System extends object>(system: System, wrap: Wrapper): System {
  const hooks = wrapped(system, HOOKS, wrap);
  return withAdmin(hooks.length === 0 ? system : { ...system, ...Object.fromEntries(hooks) }, wrap);
}

const addingHttp: Wrapper = (use, name) =>
  function (context, ...rest) {
    // A built-in fault may call a `compact` that was written as an operator's own request.
    const random = /\.(compact|defragment)$/.test(name) && { random: context.runtime?.random.fork(name) };
    return use.call(this, { ...random, ...context, http: httpClient(context) } as ServiceContext, ...rest);
  };

/** The system whose hooks and requests have `http` in their context, as its clients do. So do the requests of its services. */
export function withHttp<System extends object>(system: System): System {
  const { services } = Object(system);
  const own = withHooks(system, addingHttp);
  if (!isObject(services)) return own;
  const each = Object.entries(services).map(([name, service]) => [name, withAdmin(service, addingHttp)]);
  return { ...own, services: Object.fromEntries(each) };
}

/** The system without `connect`, whose functions each open and close their connection. Throws UsageError. */
export function withConnections<System extends { readonly name: string; readonly clients: object }>(
  given: System & Connecting,
): System {
  if (given.connect === undefined || typeof given.clients !== "object") return given;
  const { connect, disconnect, ...system } = given;
  for (const [field, value] of Object.entries({ connect, disconnect }))
    if (value !== undefined && typeof value !== "function")
      throw new UsageError(
        `system ${given.name}: ${field} is not a function; write connect: ({ address }) => …, disconnect: (connection) => …`,
      );

  async function open(context: ServiceContext): Promise<Connected<unknown> & { close(): Promise<unknown> }> {
    const connection: unknown = await connect(context);
    if (disconnect === undefined && typeof Object(connection).close !== "function")
      throw new UsageError(
        `system ${given.name}: what connect returns has no method close; add disconnect: (connection) => …`,
      );
    let closing: Promise<unknown> | undefined;
    const end = async (): Promise<unknown> =>
      disconnect ? disconnect(connection) : Object(connection).close();
    const close = (): Promise<unknown> => {
      closing ??= end();
      // Nobody waits for it, since the node may be cut off.
      closing.catch(() => {});
      return closing;
    };
    return { connection, close };
  }

  const hook: Wrapper = (use, name) =>
    async function (context, ...rest) {
      const { connection, close } = await open(context);
      // By then the backend has given the call up.
      const limit = Math.max(context.timeout, name === "setup" ? SETUP_TIMEOUT : 0) + SECOND;
      const timer = context.runtime.timer(limit, close);
      try {
        return await use.call(this, { ...context, connection } as ServiceContext, ...rest);
      } finally {
        timer.cancel();
        void close();
      }
    };

  const client = (use: User) => async (context: ServiceContext) => {
    const { connection, close } = await open(context);
    try {
      return closingToo(Object(await use({ ...context, connection })), close);
    } catch (error) {
      void close();
      throw error;
    }
  };

  // Workloads take the client `etcd` without waiting for it.
  const clients = Object.entries(given.clients).map(([kind, use]) => [
    kind,
    typeof use === "function" && kind !== "etcd" ? client(use) : use,
  ]);
  return { ...withHooks(system, hook), clients: Object.fromEntries(clients) } as unknown as System;
}

/** The client, which may be an instance of a class, with a `close` that also calls `after`. */
function closingToo(client: { close?(): unknown }, after: () => Promise<unknown>): object {
  const closeOwn = async (): Promise<unknown> => client.close?.();
  const close = (): Promise<unknown> => {
    const closing = Promise.all([closeOwn(), after()]);
    // The workload of a project's own kind of client need not wait for it.
    closing.catch(() => {});
    return closing;
  };
  const wrapper = new Proxy(
    {},
    {
      get(_, name) {
        const own: unknown = name === "close" ? close : Reflect.get(client, name);
        return typeof own === "function" ? spelledAs(own, own.bind(client)) : own;
      },
    },
  );
  unwrapped.set(wrapper, client);
  return wrapper;
}

const unwrapped = new WeakMap<object, object>();

/** The object that the user's function has returned for this client. */
export function unwrappedClient(client: object): object {
  return unwrapped.get(client) ?? client;
}
