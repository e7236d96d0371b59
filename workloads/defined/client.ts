/** Runs the operations of a defined workload for one process, and logs in again when a session is lost. */

import { rejectedState } from "../../checkers/properties/property.ts";
import { FINAL, FINAL_TIMEOUT } from "../../checkers/properties/settling.ts";
import { AS_ARGUMENTS, missingMaker, recordable, restored } from "../../checkers/properties/values.ts";
import type { Client, Handlers } from "../../core/client.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Call, Json, Nanos, Outcome, Signature } from "../../core/history/op.ts";
import { EFFECTS } from "../../core/plan/case.ts";
import { assertionMessage, namesAssertion } from "../../core/result/assertions/thrown.ts";
import { DECLARED } from "../../core/result/error-kinds.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type ClientContext, withTimeout } from "../../core/system.ts";
import { readAllEffects } from "../effects/record.ts";
import { Caller } from "./caller.ts";
import type { ParsedOperation } from "./parse.ts";
import type { RunState } from "./run-state.ts";
import { Session } from "./sessions.ts";

/** A login hashes a password, which is slow on purpose. */
const LOGIN_TIMEOUT: Nanos = 10 * SECOND;

/**
 * The part of an operation's time after which `kv` gives up. An operation that is still reading then ends with a proof
 * that it has written nothing, which its own timeout could not give.
 */
const KV_SHARE = 0.9;

/** How long an operation may take with both of its attempts, each after a login. */
export function withLogins(timeout: Nanos): Nanos {
  return 2 * (timeout + Math.max(timeout, LOGIN_TIMEOUT));
}

interface Runnable extends Pick<ParsedOperation, "f" | "writes" | "run" | "namesUser"> {
  readonly where: string;
  readonly isChecked: boolean;
}

export class DefinedClient implements Client<Signature> {
  readonly invoke: Handlers<Signature>;
  readonly #run: RunState;
  readonly #context: ClientContext;
  #caller: Caller | undefined;
  #isClosed = false;

  constructor(run: RunState, context: ClientContext) {
    this.#run = run;
    this.#context = context;
    const { final, model } = run.workload;
    const all = run.operations.map(
      (operation): Runnable => ({
        ...operation,
        where: `operations.${operation.f}.run`,
        isChecked: operation.invariants.length > 0 || model?.step[operation.f] !== undefined,
      }),
    );
    if (final !== undefined)
      all.push({ f: FINAL, writes: false, run: settling(final.read), where: "final.read", isChecked: true });
    if (run.hasEffects)
      all.push({
        f: EFFECTS,
        writes: false,
        run: readAllEffects as Runnable["run"],
        where: EFFECTS,
        isChecked: false,
      });
    this.invoke = Object.fromEntries(
      all.map((each) => [
        each.f,
        (input: Json) => {
          const user = run.userOf(input);
          return run.log.record(
            each.f,
            input,
            run.made.record(each.f, user, input, this.#invoke(each, user, input)),
          );
        },
      ]),
    );
  }

  bind(call: Call): Call {
    const run = this.#run;
    const links = run.operations.find(({ f }) => f === call.f)?.links;
    return links === undefined
      ? call
      : { ...call, value: run.made.bind(links, run.userOf(call.value), call.value) };
  }

  close(): void {
    this.#isClosed = true;
    this.#caller?.connection.close();
  }

  async #invoke(operation: Runnable, user: number, input: Json, mayRepeat = true): Promise<Outcome> {
    const {
      workload: { login, connect, functions },
      forbidden,
      sessions,
      concurrency,
    } = this.#run;
    const { node, process = 0 } = this.#context;
    const maker = missingMaker(input);
    if (maker !== undefined) return { type: "fail", error: `not sent: ${maker} has made nothing${DECLARED}` };
    const owner = login === undefined ? process % concurrency : user;
    const known = sessions.of(owner, node, () => (login === undefined ? new Session() : this.#logIn(user)));
    const session = known instanceof Session ? known : await known;
    if (this.#run.defect !== undefined) throw this.#run.defect;
    if (typeof session === "string") return { type: "fail", error: session };
    if (this.#isClosed) return { type: "fail", error: "the client was closed" };
    if (this.#caller?.session !== session) {
      this.#caller?.connection.close();
      this.#caller = new Caller(this.#run, this.#context, session);
    }
    const caller = this.#caller;
    const outcome = await this.#attempt(caller, operation, user, input);
    caller.forgetResponse();
    if (this.#run.defect !== undefined) throw this.#run.defect;
    if (outcome.type !== "ok") this.#run.results.keepError(outcome.error);
    if (!caller.isLoggedOut || (login ?? connect) === undefined) return outcome;
    const { f } = operation;
    if (!mayRepeat && f !== FINAL && !functions.all.includes(f)) forbidden.add(f);
    if (forbidden.has(f) && this.#run.made.successesOf(f) === 0) return outcome;
    sessions.lose(owner, node, session);
    // The attempt is known to have had no effect, so the second cannot make two operations of one.
    const isRefused = outcome.type === "fail" && !namesAssertion(outcome.error);
    return isRefused && mayRepeat ? this.#invoke(operation, user, input, false) : outcome;
  }

  #attempt(caller: Caller, operation: Runnable, user: number, input: Json): Promise<Outcome> {
    const { f, writes, run, where, isChecked, namesUser } = operation;
    const args = this.#run.workload.users === 1 || namesUser ? input : withoutUser(input);
    const { runtime, timeout } = this.#context;
    const deadline = runtime.clock.monotonic() + Math.round(KV_SHARE * timeout);
    // The checkers know a final read that may merely be long by the operation's own timeout.
    const rules = f === FINAL ? {} : { deadline, isRead: !writes };
    return caller.connection[writes ? "write" : "read"](
      ({ context, kvCalls }) =>
        caller.guarded(where, async () => {
          const result = await caller.watched({ ...context, user }, kvCalls(rules), (watched) =>
            run(watched, restored(args, AS_ARGUMENTS)),
          );
          // A check may be about the errors.
          if (!isChecked) caller.rejectGraphqlErrors(result);
          // Only a check needs to know a missing result from null.
          return recordable("its result", isChecked ? result : (result ?? null), this.#run.results.meter());
        }),
      f === FINAL ? FINAL_TIMEOUT : 0,
    );
  }

  async #logIn(user: number): Promise<Session | string> {
    const caller = new Caller(this.#run, withTimeout(this.#context, LOGIN_TIMEOUT), new Session(), false);
    const outcome = await caller.connection.read(async ({ context }) => {
      await caller.guarded("login", () => caller.logIn({ ...context, user }));
      return null;
    });
    caller.connection.close();
    if (outcome.type === "ok") return caller.session;
    return namesAssertion(outcome.error) ? outcome.error : `login: ${outcome.error}`;
  }
}

function withoutUser(input: Json): Json {
  const { user: _, ...others } = fields(input);
  return Object.keys(others).length === 0 ? null : others;
}

/** An assertion in the final read is a check of the state, and gets the same time to hold. */
function settling(read: (...args: unknown[]) => unknown): (...args: unknown[]) => Promise<unknown> {
  return async (...args) => {
    try {
      return await read(...args);
    } catch (error) {
      const message = assertionMessage(error);
      if (message === undefined) throw error;
      return rejectedState(message);
    }
  };
}
