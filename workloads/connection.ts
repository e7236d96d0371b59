/**
 * The layer between a workload and a system's client. It opens the client, applies timeouts, and turns results and
 * errors into outcomes.
 */

import { isDefinite } from "../core/client.ts";
import type { Json, Nanos, Outcome } from "../core/history/op.ts";
import { classify, DECLARED, TIMED_OUT } from "../core/result/error-kinds.ts";
import { CONNECT, type Connectable } from "../core/runtime/connectable.ts";
import { MILLISECOND, SECOND } from "../core/runtime/runtime.ts";
import { type ClientContext, SETUP_TIMEOUT, type ServiceContext, withTimeout } from "../core/system.ts";
import { UsageError } from "../core/usage-error.ts";
import { ClientError, describeFailure, isDefect } from "./client-errors.ts";
import { KvError } from "./defined/kv/protocol.ts";
import { HttpSession, type Sender } from "./http/client.ts";
import { type Http, HttpError } from "./http/protocol.ts";
import { TakenFields } from "./http/side-channels.ts";
import { inNamespace } from "./namespace.ts";

/** The argument of a function that opens a client. */
export interface HttpContext<Options = unknown, Name extends string = string>
  extends ServiceContext<Options, Name> {
  /** Sends requests to the client's node. */
  readonly http: Http;
}

export type Request<Client, Out> = (client: Client) => Out | PromiseLike<Out>;

/** One client at a time, for one node. Every request is sent at most once. */
export interface Connection<Client> {
  /** A request that changes nothing: any error is `fail`. It may take `limit`, if that is above the timeout. */
  read<Out extends Json>(request: Request<Client, Out>, limit?: Nanos): Promise<Outcome<Out>>;
  /** A request that may change something: an error is `info` unless it is definite. */
  write<Out extends Json>(request: Request<Client, Out>): Promise<Outcome<Out>>;
  close(): void;
}

/** What a workload gets of a system's client. */
export interface SystemConnection<Client> extends Connection<Client> {
  readonly context: ServiceContext;
  /** The workload's setup, after which the connection is closed. Rejects; with UsageError if the client is faulty. */
  setUp(request: Request<Client, unknown>, limit?: Nanos): Promise<void>;
  /** Resolves if the node serves a read, after which the connection is closed. */
  probe(request: Request<Client, unknown>): Promise<void>;
}

/** Sees the clients of a run, to report what is wrong with them but shows in no operation. */
export interface ClientObserver {
  opened(client: object): void;
  closed(done: Promise<unknown>): void;
}

/** What the connections of one run share. */
export interface ClientSource {
  readonly kind: string;
  readonly methods: readonly string[];
  factory(context: HttpContext): unknown;
  /** Whether the workload's setup has run. */
  setUp: boolean;
  readonly observer?: ClientObserver | undefined;
}

type Methods = { readonly [name: string]: unknown };

/** The pause before a client is opened again doubles with each failure, so that a node that is down is not flooded. */
const FIRST_PAUSE: Nanos = 25 * MILLISECOND;
const LONGEST_PAUSE: Nanos = SECOND;

export function connection<Client>(
  source: ClientSource,
  context: ClientContext,
  sender?: Sender,
): SystemConnection<Client> {
  return new Reconnecting(source, context, sender);
}

/** The error of a call, and whether the request had been handed to the client by then. */
type Attempt<Out> = { readonly value: Out } | { readonly error: unknown; readonly sent: boolean };

class Reconnecting<Client> implements SystemConnection<Client>, Connectable {
  readonly #source: ClientSource;
  readonly #context: ClientContext;
  readonly #http: HttpSession;
  readonly #taken = new TakenFields();
  #client: Client | undefined;
  /** Set while a client is being opened ahead of its first request. It never rejects. */
  #opening: Promise<unknown> | undefined;
  /** Counts how often a client was abandoned. One that opens too late is closed unused. */
  #generation = 0;
  #pause: Nanos = 0;
  readonly #sender: Sender | undefined;
  #setupTimeout: Nanos = 0;

  constructor(source: ClientSource, context: ClientContext, sender: Sender | undefined) {
    this.#sender = sender;
    this.#source = source;
    this.#context = context;
    this.#http = new HttpSession(context, sender);
  }

  /** Every backend gives the context of a service. */
  get context(): ServiceContext {
    return this.#context as ServiceContext;
  }

  async [CONNECT](): Promise<void> {
    if (this.#client !== undefined) return;
    // A failure is left to the next request, which opens the client again and records the error.
    this.#opening ??= this.#open().catch(() => undefined);
    const opening = this.#opening;
    await opening;
    if (this.#opening === opening) this.#opening = undefined;
  }

  read<Out extends Json>(request: Request<Client, Out>, limit?: Nanos): Promise<Outcome<Out>> {
    return this.#outcome(request, false, limit);
  }

  write<Out extends Json>(request: Request<Client, Out>): Promise<Outcome<Out>> {
    return this.#outcome(request, true);
  }

  async setUp(request: Request<Client, unknown>, limit?: Nanos): Promise<void> {
    // The plan's timeout is meant for one operation, so each further attempt gets twice as long.
    const context = withTimeout(this.#context, this.#setupTimeout);
    this.#setupTimeout = Math.min(2 * context.timeout, SETUP_TIMEOUT / 3);
    const patient = new Reconnecting<Client>(this.#source, context, this.#sender);
    const attempt = await patient.#attempt(request, limit);
    patient.close();
    if (patient.#http.refusal !== undefined) throw patient.#http.refusal;
    if ("value" in attempt) {
      this.#source.setUp = true;
      return;
    }
    const message = `the ${this.#source.kind} client could not be set up: ${describeFailure(attempt.error)}`;
    throw new (isHopeless(attempt.error) ? UsageError : Error)(message, { cause: attempt.error });
  }

  async probe(request: Request<Client, unknown>): Promise<void> {
    // What a read needs may not exist before the client's setup has run.
    const mayRead = (client: Client): boolean =>
      this.#source.setUp || (client as Methods).setup === undefined;
    const attempt = await this.#attempt((client) => (mayRead(client) ? request(client) : undefined));
    this.close();
    // A defect of the client says nothing about the node. Setup or the first operation reports it.
    if ("error" in attempt && !isHopeless(attempt.error)) throw attempt.error;
  }

  close(): void {
    this.#generation++;
    this.#opening = undefined;
    this.#http.close();
    if (this.#client !== undefined) dispose(this.#client, this.#source.observer);
    this.#client = undefined;
  }

  async #outcome<Out extends Json>(
    request: Request<Client, Out>,
    writes: boolean,
    limit?: Nanos,
  ): Promise<Outcome<Out>> {
    const attempt = await this.#attempt(request, limit);
    if (this.#http.refusal !== undefined) throw this.#http.refusal;
    if ("value" in attempt) {
      this.#pause = 0;
      return { type: "ok", value: attempt.value };
    }
    const error = recorded(attempt.error, writes);
    const mayHaveWritten = writes && attempt.sent;
    // The refusal of one request does not undo the operation's other requests.
    const isPartial =
      attempt.error instanceof HttpError &&
      (this.#http.mayHaveWritten || this.#taken.mayBypass(attempt.error));
    // A refused write, such as a conflict, is a response: the client still works.
    if (mayHaveWritten && !isPartial && isDefinite(attempt.error)) return { type: "fail", error };
    this.close();
    this.#pause = Math.min(Math.max(2 * this.#pause, FIRST_PAUSE), LONGEST_PAUSE, this.#context.timeout / 2);
    return { type: mayHaveWritten ? "info" : "fail", error };
  }

  #attempt<Out>(request: Request<Client, Out>, limit = 0): Promise<Attempt<Out>> {
    const { runtime, timeout } = this.#context;
    return new Promise((resolve) => {
      let sent = false;
      const timer = runtime.timer(Math.max(timeout, limit), () => {
        this.close();
        resolve({ error: new Error(sent ? TIMED_OUT : "timed out while opening the client"), sent });
      });
      const send = async (): Promise<Out> => {
        const generation = this.#generation;
        if (this.#opening !== undefined) await this.#opening;
        if (generation !== this.#generation) throw new Error("closed while connecting");
        const client = this.#client ?? (await this.#open());
        sent = true;
        this.#http.beginOperation();
        return request(client);
      };
      const settle = (attempt: Attempt<Out>): void => {
        timer.cancel();
        resolve(attempt);
      };
      send().then(
        (value) => settle({ value }),
        (error: unknown) => settle({ error, sent }),
      );
    });
  }

  async #open(): Promise<Client> {
    const generation = this.#generation;
    const { kind, methods, factory } = this.#source;
    if (this.#pause > 0)
      await new Promise<void>((resolve) => this.#context.runtime.timer(Math.round(this.#pause), resolve));
    if (generation !== this.#generation) throw new Error("closed while connecting");
    const given = { ...this.#context, http: this.#http.client() } as HttpContext;
    // A workload with a client of its own watches each operation.
    const client = await factory(methods.length > 0 ? this.#taken.watch(given) : given);
    const missing = methods.filter((name) => typeof (Object(client) as Methods)[name] !== "function");
    if (missing.length === 0 && generation === this.#generation) {
      this.#source.observer?.opened(client as object);
      // A workload that requires no methods opens a client of its own.
      const endpoint = methods.length > 0 ? this.#context.endpoint : undefined;
      this.#client = (endpoint ? inNamespace(kind, client as object, endpoint.namespace) : client) as Client;
      return this.#client;
    }
    dispose(client);
    if (missing.length === 0) throw new Error("closed while connecting");
    throw new ClientError(
      `it has no method ${missing.join(", ")}; clients.${kind} must return an object with ${methods.join(", ")}`,
    );
  }
}

/** The text of an error, from which checkers can tell whether the workload declared it. */
function recorded(thrown: unknown, writes: boolean): string {
  const error = describeFailure(thrown);
  const isDeclared =
    thrown instanceof HttpError ? thrown.declared : isDefinite(thrown) && !(thrown instanceof KvError);
  return isDeclared && !classify({ type: "fail", error }, !writes).isDeclared ? error + DECLARED : error;
}

/** Whether an error would recur on a retry. */
function isHopeless(error: unknown): boolean {
  return isDefect(error) || error instanceof UsageError;
}

/** Errors in closing say nothing about an operation, so only the `observer` learns of them. */
function dispose(client: unknown, observer?: ClientObserver): void {
  const close = async (): Promise<unknown> => (Object(client) as { close?(): unknown }).close?.();
  const done = close();
  done.catch(() => {});
  observer?.closed(done);
}
