/** Calls the functions of a definition on one node, in one session. A defect in them ends the run as a usage error. */
import { mistake } from "../../checkers/properties/property.ts";
import { isDefinite } from "../../core/client.ts";
import { assertionMessage } from "../../core/result/assertions/thrown.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { isDefect } from "../client-errors.ts";
import { connection, type HttpContext, type SystemConnection } from "../connection.ts";
import { readEffects } from "../effects/record.ts";
import type { Exchange } from "../http/client.ts";
import { logoutByName } from "../http/credentials.ts";
import { assumedRefusalOf, dataOf, graphqlErrors } from "../http/graphql.ts";
import { HttpError, type HttpResponse } from "../http/protocol.ts";
import { TakenFields } from "../http/side-channels.ts";
import type { OperationContext } from "./definition.ts";
import { KvCalls, type KvRules } from "./kv/calls.ts";
import { kvOf } from "./kv/client.ts";
import { KvConnection } from "./kv/connection.ts";
import { KvError } from "./kv/protocol.ts";
import type { RunState } from "./run-state.ts";
import type { Session } from "./sessions.ts";

type Context = OperationContext<unknown, unknown, unknown>;

interface Opened {
  readonly context: Context;
  /** Begins the calls that one operation makes with `kv`. */
  kvCalls(rules: KvRules): KvCalls;
  close(): unknown;
}

/** The redirects with which a login form reports success. */
const REDIRECTS = { 302: null, 303: null };

export class Caller {
  readonly connection: SystemConnection<Opened>;
  readonly session: Session;
  readonly #run: RunState;
  readonly #takenByConnect = new TakenFields();
  /** The latest response. */
  #last: Exchange | undefined;
  /** Whether the latest operation ended with a response that says that the session is lost. */
  isLoggedOut = false;

  constructor(run: RunState, context: ClientContext, session: Session, hasClient = true) {
    this.#run = run;
    this.session = session;
    const factory = (given: HttpContext) => this.#open(given, hasClient);
    this.connection = connection({ kind: run.workload.name, methods: [], factory, setUp: false }, context, {
      credentials: session.credentials,
      maxReplyBytes: run.workload.maxReplyBytes,
      observe: (exchange) => {
        this.#last = exchange;
        this.isLoggedOut = exchange.isOwn && this.#saysLoggedOut(exchange.response);
      },
    });
  }

  async logIn(context: Context): Promise<void> {
    const { login } = this.#run.workload;
    if (login === undefined) throw new UsageError("it calls login(), but the workload has no login; add one");
    const result = await login({ ...context, http: context.http.with({ results: REDIRECTS }) });
    this.rejectGraphqlErrors(result);
    if (this.isLoggedOut && this.#last !== undefined) {
      const { request, response } = this.#last;
      throw new HttpError(`${request}: ${response.status}, which means logged out`, {
        definite: true,
        response,
      });
    }
    this.session.accept(result);
  }

  /** Throws if a function returned the whole body of a GraphQL response that has errors. */
  rejectGraphqlErrors(result: unknown): void {
    if (this.#last === undefined) return;
    const { request, sent, response } = this.#last;
    const { query } = Object(sent);
    if (
      result === response.body &&
      /^\s*(query|mutation|fragment|[{#])/.test(query) &&
      graphqlErrors(response.body).length > 0
    )
      dataOf(request, query, response);
  }

  /** Lets go of the latest response, which may be large. */
  forgetResponse(): void {
    this.#last = undefined;
  }

  /**
   * An error proves that the operation had no effect only if nothing else in it may have written: no call of `kv`, and no
   * driver or address that it has taken.
   */
  async watched(context: Context, calls: KvCalls, run: (context: Context) => unknown): Promise<unknown> {
    const { close, end } = Object(context.client) as { close?: unknown; end?: unknown };
    const taken = new TakenFields();
    this.isLoggedOut = false;
    try {
      return await run(taken.watch({ ...context, kv: kvOf(calls) }));
    } catch (error) {
      if (!(error instanceof Error && isDefinite(error))) throw error;
      const isBesideKv =
        error instanceof KvError && (taken.has("http") || taken.has("client") || taken.mayBypass(error));
      if (calls.mayHaveWritten || isBesideKv) throw Object.assign(error, { definite: false });
      if (!(error instanceof HttpError)) throw error;
      const hasDriver =
        taken.has("client") && ((close ?? end) !== undefined || this.#takenByConnect.mayBypass(error));
      throw hasDriver || taken.mayBypass(error) ? Object.assign(error, { definite: false }) : error;
    } finally {
      calls.end();
    }
  }

  async guarded<Result>(
    where: string,
    call: () => Result,
    isHopeless?: (error: unknown) => boolean,
  ): Promise<Awaited<Result>> {
    try {
      return await call();
    } catch (error) {
      const isMistake = isDefect(error) && assertionMessage(error) === undefined;
      const code = error instanceof HttpError ? assumedRefusalOf(error) : undefined;
      if (code !== undefined)
        this.#run.guess({
          what: `the GraphQL error ${code}`,
          why: "its name suggests a refusal, so it is treated as one",
          remedy: "List it under `fail` or `unknown` in the options of `http.graphql`.",
        });
      if (isMistake || error instanceof UsageError || isHopeless?.(error) === true)
        this.#run.defect ??= mistake(`workload ${this.#run.workload.name}: ${where}`, error);
      throw error;
    }
  }

  #saysLoggedOut(response: HttpResponse): boolean {
    const { name, login, connect, loggedOut } = this.#run.workload;
    try {
      if (loggedOut !== undefined) return Boolean(loggedOut(response));
      const what = logoutByName(response);
      if (what !== undefined && (login ?? connect) !== undefined)
        this.#run.guess({
          what,
          why: "its name suggests a lost session, so it is treated as one",
          remedy: "Define `loggedOut` in the workload.",
        });
      return what !== undefined || response.status === 401;
    } catch (error) {
      this.#run.defect ??= mistake(`workload ${name}: loggedOut`, error);
      return false;
    }
  }

  async #open(given: HttpContext, hasClient: boolean): Promise<Opened> {
    const { workload, state } = this.#run;
    const client = await this.guarded("connect", () =>
      hasClient ? workload.connect?.(this.#takenByConnect.watch(given)) : undefined,
    );
    const methods = Object(client) as {
      close?(): unknown;
      end?(): unknown;
      on?(event: string, listener: () => void): unknown;
    };
    // Drivers also emit the error of a broken connection, which would end this process without a listener.
    if (typeof methods.on === "function") methods.on("error", () => {});
    const store = new KvConnection(given);
    const kvCalls = (rules?: KvRules): KvCalls => new KvCalls(store, given.runtime, rules);
    return {
      kvCalls,
      context: {
        ...given,
        kv: kvOf(kvCalls()),
        client,
        state,
        session: this.session.value,
        user: 0,
        effects: (name) => readEffects(given, name),
      },
      close: () => {
        store.close();
        return this.guarded("closing the result of connect", () =>
          (methods.close ?? methods.end)?.call(client),
        );
      },
    };
  }
}
