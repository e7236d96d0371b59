/** Runs a workload over a small client on etcd's API, which has its own deadlines and knows which errors are definite. */
import { DefiniteError } from "../../../core/client.ts";
import type { Json, Outcome, Process, Signature } from "../../../core/history/op.ts";
import type { Runtime } from "../../../core/runtime/runtime.ts";
import { untyped, type Workload } from "../../../core/workload.ts";
import type { ClientWorkload } from "../../client-workload.ts";
import type { Connection, Request } from "../../connection.ts";
import { ApiError, type KvApi } from "./api.ts";
import { attemptRead, attemptWrite, ok } from "./outcome.ts";

export function overKv<S extends Signature, Client>(
  workload: ClientWorkload<S, Client>,
  adapter: (api: KvApi, process: Process, runtime: Runtime) => Client,
): Workload<Signature, KvApi> {
  const { name, generator, final, readBack, checkers, settlesWithin, comparesNodes } = workload;
  return untyped<S, KvApi>({
    name,
    functions: workload.functions,
    generator,
    ...(final !== undefined && { final }),
    ...(readBack !== undefined && { readBack }),
    ...(settlesWithin !== undefined && { settlesWithin }),
    ...(comparesNodes && { comparesNodes }),
    ...(workload.hasEqualFinalReads && { hasEqualFinalReads: true }),
    checkers,
    open(api, process, runtime) {
      const client = adapter(api, process, runtime);
      const connection: Connection<Client> = {
        read: (request) => attemptRead(() => outcomeOf(client, request)),
        write: (request) => attemptWrite(() => outcomeOf(client, request)),
        close: () => api.close(),
      };
      return { invoke: workload.handlers(connection, process, runtime), close: connection.close };
    },
  });
}

async function outcomeOf<Client, Out extends Json>(
  client: Client,
  request: Request<Client, Out>,
): Promise<Outcome<Out>> {
  try {
    return ok(await request(client));
  } catch (error) {
    if (error instanceof DefiniteError) return { type: "fail", error: error.message };
    throw error;
  }
}

/** The read that a write begins with: if it fails, nothing was written. */
export function beforeWriting<T>(read: Promise<T>): Promise<T> {
  return read.catch((error: unknown) => {
    throw error instanceof ApiError ? new ApiError(error.code, error.message, true) : error;
  });
}
