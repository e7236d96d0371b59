/** A correct store for the small clients and for Maelstrom's. Its requests overlap, and faults make them fail. */
import { request, serve } from "../../../../cluster/simulator/models/rpc.ts";
import { DefiniteError, isDefinite } from "../../../../core/client.ts";
import { MILLISECOND, type NodeRuntime } from "../../../../core/runtime/runtime.ts";
import { wait } from "../../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../../core/system.ts";
import type { Registry } from "../../../../src/registry.ts";
import type { SystemDefinition } from "../../../../systems/define.ts";
import { forgetful } from "../../../../workloads/testing/forgetful.ts";

type Method = (...args: unknown[]) => unknown;
type Clients = { readonly [kind: string]: (context: ClientContext) => object };

/**
 * The state is one copy in memory. A client visits its node before and after it applies a request, so a request of
 * unknown outcome may or may not have taken effect. `clients` adds kinds of client, or replaces them.
 */
export function distantStore(clients: Clients = {}): Registry {
  const registry = forgetful("nothing");
  const inMemory = registry.systems[0] as SystemDefinition;
  const distant = Object.entries({ ...inMemory.clients, ...clients } as Clients).map(([kind, open]) => [
    kind,
    (context: ClientContext) =>
      Object.fromEntries(
        Object.entries(open(context)).map(([name, member]) => [
          name,
          typeof member === "function" && name !== "close" ? visiting(context, member, kind) : member,
        ]),
      ),
  ]);
  const node = (runtime: NodeRuntime): void =>
    serve(runtime, { visit: () => wait(runtime, runtime.random.between(1, 60) * MILLISECOND) });
  return { ...registry, systems: [{ ...inMemory, node, clients: Object.fromEntries(distant) }] };
}

function visiting(context: ClientContext, method: Method, kind: string): Method {
  const call = async (...args: unknown[]): Promise<unknown> => {
    await request(context, "visit");
    const result = await method(...args);
    await request(context, "visit").catch(() => Promise.reject(new Error("the response was lost")));
    return result;
  };
  if (kind !== "maelstrom") return call;
  // Maelstrom's client returns its errors, and passes only a reply that has arrived to the workload.
  return (body, read) =>
    call(body, (reply: unknown) => reply).then(
      (response) => {
        const { type, value } = response as { type: string; value: unknown };
        return type === "ok" ? { type, value: (read as Method)(value) } : response;
      },
      (error: Error) => ({ type: isDefinite(error) ? "fail" : "info", error: error.message }),
    );
}

/** The same store, whose writes take request ids, and whose registers and sets can delete. */
export function storeWithIds(): Registry {
  const plain = (forgetful("nothing").systems[0] as SystemDefinition).clients as Clients;
  const results = new Map<unknown, unknown>();
  const deleted = new Set<unknown>();
  const once =
    (method: Method): Method =>
    (...args) => {
      const id = args.at(-1);
      if (!/^[\da-f-]{36}$/.test(String(id))) return method(...args);
      if (!results.has(id)) results.set(id, method(...args));
      return results.get(id);
    };
  const open = (kind: string, context: ClientContext): object => {
    const client = plain[kind]?.(context) as Record<"read" | "write", Method>;
    const deleting = {
      register: { delete: (key: unknown) => client.write(key, null) },
      set: {
        delete: (element: unknown) => deleted.add(element),
        read: () => (client.read() as unknown[]).filter((each) => !deleted.has(each)),
      },
    }[kind];
    const members = Object.entries({ ...client, ...deleting, requestIds: true });
    return Object.fromEntries(
      members.map(([name, each]) => [name, typeof each === "function" ? once(each) : each]),
    );
  };
  return distantStore(
    Object.fromEntries(
      Object.keys(plain).map((kind) => [kind, (context: ClientContext) => open(kind, context)]),
    ),
  );
}

/** The same store, whose interactive transactions read a snapshot, and may write only if no commit came in between. */
export function serializableStore(): Registry {
  let rows: ReadonlyMap<number, number> = new Map();
  const transaction = (): object => {
    let [snapshot, own] = [rows, rows];
    return {
      begin() {
        [snapshot, own] = [rows, rows];
      },
      read: (key: number) => own.get(key) ?? null,
      write(key: number, value: number) {
        own = new Map(own).set(key, value);
      },
      scan: (from: number, to: number) => [...own].filter(([key]) => from <= key && key < to),
      commit() {
        if (own === snapshot) return;
        if (snapshot !== rows) throw new DefiniteError("conflict");
        rows = own;
      },
      rollback() {},
    };
  };
  return distantStore({ transaction });
}
