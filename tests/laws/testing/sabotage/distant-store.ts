/** A correct store for the small clients and for Maelstrom's. Its requests overlap, and faults make them fail. */
import { request, serve } from "../../../../cluster/simulator/models/rpc.ts";
import { isDefinite } from "../../../../core/client.ts";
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
  // Maelstrom's client returns its errors.
  const outcomeOf = (error: Error): object => ({
    type: isDefinite(error) ? "fail" : "info",
    error: error.message,
  });
  return kind === "maelstrom" ? (...args) => call(...args).catch(outcomeOf) : call;
}
