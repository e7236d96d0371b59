/** A workload over a small client, written once, whether the client is a system's own or an adapter. */

import type { Handlers } from "../core/client.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import { empty } from "../core/generator/source.ts";
import type { Call, Process, Signature } from "../core/history/op.ts";
import { namesAssertion } from "../core/result/assertions/thrown.ts";
import { namesDefect } from "../core/result/error-kinds.ts";
import type { Runtime } from "../core/runtime/runtime.ts";
import type { Functions } from "../core/script/functions.ts";
import { UsageError } from "../core/usage-error.ts";
import { untyped, type Workload } from "../core/workload.ts";
import type { Connection, SystemConnection } from "./connection.ts";

export interface ClientWorkload<S extends Signature, Client>
  extends Pick<
    Workload<S, unknown>,
    | "name"
    | "generator"
    | "release"
    | "final"
    | "readBack"
    | "probes"
    | "waits"
    | "sessionProbes"
    | "checkers"
    | "settlesWithin"
    | "converges"
    | "comparesNodes"
    | "allowsStaleReads"
    | "hasStatelessClients"
    | "hasEqualFinalReads"
    | "omissions"
    | "remarks"
  > {
  functions(): Functions<S>;
  /** Completes a call before it is recorded, such as a step of a script that names no value. */
  bind?(call: Call): Call;
  handlers(connection: Connection<Client>, process: Process, runtime: Runtime): Handlers<S>;
  /** With a system's client, before the first operation: calls its `setup`, and sees which optional methods it has. */
  setup(client: Client): unknown;
}

/** The workload for a system that gives the client. */
export function overClient<S extends Signature, Client>(
  workload: ClientWorkload<S, Client>,
): Workload<Signature, SystemConnection<Client>> {
  const { final, readBack, handlers, setup, bind, ...load } = workload;
  return untyped<S, SystemConnection<Client>>({
    ...load,
    ...(final !== undefined && { final: untilDefect(final) }),
    ...(readBack !== undefined && {
      readBack(history, pass) {
        const reads = readBack(history, pass);
        return reads && untilDefect(reads);
      },
    }),
    setup: (connection) => connection.setUp(setup),
    open: (connection, process, runtime) => ({
      invoke: handlers(connection, process, runtime),
      ...(bind && { bind }),
      close: () => connection.close(),
    }),
  });
}

/** Final operations that went on failing by a defect of the client would count against the system's liveness. */
function untilDefect<S extends Signature>(generator: OpGenerator<S>): OpGenerator<S> {
  return {
    next(context) {
      const step = generator.next(context);
      return step.kind === "done" ? step : { ...step, rest: untilDefect(step.rest) };
    },
    update: (context, event) =>
      "error" in event && (namesDefect(event.error ?? "") || namesAssertion(event.error))
        ? empty
        : untilDefect(generator.update(context, event)),
  };
}

/** The error for a step of a script that calls an optional method which the client does not have. */
export function lacking(method: string): UsageError {
  return new UsageError(
    `script: the client has no method ${method}; add it to the client, or remove the step`,
  );
}

/** For a method whose result means nothing. */
export async function completed(result: unknown): Promise<null> {
  await result;
  return null;
}
