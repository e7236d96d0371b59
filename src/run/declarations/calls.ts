/**
 * Follows the calls of a definition's functions during one run. Their callers often have to go on after an error, since
 * a node may be down, so this one place decides which errors the verdict has to show.
 *
 * A function has a defect if it throws an error of the language, such as a TypeError, or misuses Faultline's API. A
 * defect makes the run unknown. Any other error may be the work of a fault, and is harmless if the same function also
 * succeeds. If a check rests on a function that never succeeds, the run is unknown too. A fault that rests on one has
 * had no effect, which makes the run vacuous.
 */
import { stateIn } from "../../../cluster/services/admin/node-state.ts";
import type { Verdict } from "../../../core/checker.ts";
import type { Fault, Injector } from "../../../core/fault.ts";
import { isResponse } from "../../../core/result/error-kinds.ts";
import { DEFINITION } from "../../../core/runner/interfaces.ts";
import { altered, type Omission } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Hook, Role } from "../../../systems/hooks/catalogue.ts";
import { HookError } from "../../../systems/hooks/settings.ts";
import { ClientError, describeFailure, isDefect, show } from "../../../workloads/client-errors.ts";

interface Calls {
  readonly role: Role;
  hasSucceeded: boolean;
  /** What the function did wrong, such as "threw TypeError: …". */
  defect?: string;
  /** The first error, or the first that is no mere lack of a response. */
  error?: string;
}

export class HookCalls {
  readonly #byPath = new Map<string, Calls>();

  /** The same function, with the same promises, so that a simulated run takes the same course. */
  watched(hook: Hook, path: string, role: Role): Hook {
    const calls = this;
    return function (...given) {
      try {
        const result = hook.apply(this, given);
        return calls.follow(path.endsWith("admin.state") ? withState(result) : result, path, role);
      } catch (error) {
        calls.#failed(path, role, error);
        // The error would otherwise reach the node that has logged the line, or sent the message.
        if (role !== "observer") throw error;
        return undefined;
      }
    };
  }

  /** Notes what becomes of the result of a call, and returns that result. */
  follow<Result>(result: Result, path: string, role: Role): Result {
    const succeeded = (): void => {
      this.#of(path, role).hasSucceeded = true;
    };
    if (result instanceof Promise)
      result.then(succeeded, (error: unknown) => this.#failed(path, role, error));
    else succeeded();
    return result;
  }

  /** A fault of the project's config. Its own count of effects says whether it ever succeeded. */
  watchedFault(fault: Fault): Fault {
    const path = `fault ${fault.name}`;
    const followed = <Result>(result: Result): Result => {
      if (result instanceof Promise)
        result.catch((error: unknown) => isDefect(error) && this.#failed(path, "request", error));
      return result;
    };
    const open: Fault["open"] = (...given): Injector => {
      const injector = fault.open(...given);
      if (typeof injector.hits !== "function")
        throw new UsageError(
          `${path}: its injector has no function hits; add one that counts the fault's effects`,
        );
      return {
        invoke: (f, value) => followed(injector.invoke(f, value)),
        heal: () => followed(injector.heal()),
        settle: () => followed(injector.settle?.()),
        observed: () => injector.observed?.(),
        lateError: () => injector.lateError?.(),
        hits: () => injector.hits(),
        isIneffective: () => injector.isIneffective?.() === true,
        unfinished: () => injector.unfinished?.(),
        idle: () => injector.idle(),
      };
    };
    return { ...fault, schedule: (options) => fault.schedule(options), open };
  }

  verdicts(): Verdict[] {
    return [...this.#byPath].flatMap(([path, { role, hasSucceeded, defect, error = "" }]) => {
      // A probe may stumble over a response while a node starts or elects, as when it reads a leader that is null.
      if (defect !== undefined && !(role === "probe" && hasSucceeded))
        return unknown(DEFINITION, `${path} ${defect}; correct that function`);
      const isNeeded = role === "check" || (role === "probe" && isResponse({ type: "info", error }));
      return isNeeded && !hasSucceeded
        ? unknown(path, `it failed every time it was called: ${error}; correct that function`)
        : [];
    });
  }

  /** The failures that the verdict forgives. */
  omissions(): Omission[] {
    return [...this.#byPath].flatMap(([path, { role, hasSucceeded, defect, error }]) => {
      if (role === "request" && !hasSucceeded && defect === undefined)
        return altered(`the effect of ${path}`, `${path} never succeeded: ${error}`);
      const isForgiven = role === "probe" && hasSucceeded && !path.startsWith("protocol.");
      return isForgiven && defect !== undefined
        ? altered(`some calls of ${path}`, `${path} ${defect}, but succeeded at other times.`)
        : [];
    });
  }

  errorOf(path: string): string | undefined {
    return this.#byPath.get(path)?.error;
  }

  #of(path: string, role: Role): Calls {
    const calls = this.#byPath.get(path) ?? { role, hasSucceeded: false };
    this.#byPath.set(path, calls);
    return calls;
  }

  #failed(path: string, role: Role, given: unknown): void {
    const thrown = given instanceof HookError ? given.cause : given;
    const calls = this.#of(path, role);
    const [error = ""] = describeFailure(thrown).trim().split("\n", 1);
    // A setting may refuse a plan by a usage error. One with a defect ends up here if a heal has called it.
    const isMisuse = role !== "setting" && thrown instanceof UsageError;
    if (role === "observer" || isDefect(thrown) || isMisuse || given instanceof HookError)
      calls.defect ??= thrown instanceof UselessState ? thrown.message : `threw ${error}`;
    if (calls.error === undefined || !isResponse({ type: "info", error: calls.error })) calls.error = error;
  }
}

function unknown(checker: string, reason: string): Verdict {
  return { checker, validity: "unknown", reason, checked: 0, anomalies: [] };
}

class UselessState extends ClientError {}

/** Rejects unless the result of `admin.state` can be compared. */
async function withState(result: unknown): Promise<unknown> {
  const state = await result;
  if (stateIn(state) !== undefined) return state;
  throw new UselessState(
    `returned ${show(state)}, but must return data to compare, such as { position, digest }, with a digest that is neither undefined nor a promise`,
  );
}
