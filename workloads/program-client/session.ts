/** The JSON-lines protocol with one client program: one request at a time, one response to each (docs/guides/clients.md). */

import { z } from "zod";
import { unlessThrown } from "../../core/attempt.ts";
import { DefiniteError } from "../../core/client.ts";
import type { Child, ChildSettings, StartChild } from "../../core/cluster/child.ts";
import type { Nanos } from "../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { ClientError, shortened } from "../client-errors.ts";

/** Strict: a failure that is spelt another way must not pass for a success. */
const Response = z.union([
  z.strictObject({ id: z.number(), result: z.json(), error: z.null().optional() }),
  z.strictObject({
    id: z.number(),
    error: z.string(),
    definite: z.boolean().optional(),
    result: z.null().optional(),
  }),
]);

/** How long a program has to exit once its input is closed. */
const GRACE: Nanos = 500 * MILLISECOND;
const QUOTED_STDERR = 300;

interface Pending {
  readonly id: number;
  readonly method: string;
  resolve(result: unknown): void;
  reject(error: Error): void;
}

export class Session {
  readonly #name: string;
  readonly #runtime: Runtime;
  readonly #child: Child;
  #lastId = 0;
  #pending: Pending | undefined;
  /** Why no more requests are sent. */
  #broken: Error | undefined;
  #ended: (() => void) | undefined;

  constructor(settings: ChildSettings, runtime: Runtime, startChild: StartChild) {
    this.#name = `the program ${shortened(settings.command.join(" "))}`;
    this.#runtime = runtime;
    this.#child = startChild(settings, {
      line: (text) => this.#receive(text),
      ended: (how) => {
        this.#ended?.();
        const during = this.#pending === undefined ? "" : ` during ${this.#pending.method}`;
        this.#break(new ClientError(`${this.#name} ${how}${during}${this.#stderr()}`));
      },
    });
  }

  /** Rejects with ClientError if the program breaks the protocol or ends; after a timeout it is killed. */
  call(method: string, args: readonly unknown[], timeout: Nanos): Promise<unknown> {
    if (this.#broken !== undefined) return Promise.reject(this.#broken);
    const timer = this.#runtime.timer(timeout, () => {
      const hint = this.#lastId === 1 ? " (it must end each response with a newline, and flush)" : "";
      const waited = `${Number((timeout / SECOND).toPrecision(2))} s`;
      this.#break(
        new Error(`${this.#name} did not answer ${method} within ${waited}${hint}${this.#stderr()}`),
      );
    });
    return new Promise((resolve, reject) => {
      const id = ++this.#lastId;
      this.#pending = { id, method, resolve, reject };
      this.#child.send(JSON.stringify({ id, method, args }));
    }).finally(() => timer.cancel());
  }

  /** A program that is idle gets a moment to exit by itself. */
  close(): void {
    const closed = new Error("the client was closed");
    if (this.#broken !== undefined) return;
    if (this.#pending !== undefined) {
      this.#break(closed);
      return;
    }
    this.#broken = closed;
    const timer = this.#runtime.timer(GRACE, () => this.#child.kill());
    this.#ended = () => timer.cancel();
    this.#child.closeInput();
  }

  #receive(line: string): void {
    if (this.#broken !== undefined) return;
    const pending = this.#pending;
    const response = responseIn(line);
    if (pending === undefined || response?.id !== pending.id) {
      const expected =
        pending === undefined
          ? "when no request was open"
          : `in response to ${pending.method}, instead of {"id":${pending.id},"result":…} or {"id":${pending.id},"error":"…"}`;
      this.#break(
        new ClientError(`${this.#name} printed \`${shortened(line)}\` ${expected}; logs go to stderr`),
      );
      return;
    }
    this.#pending = undefined;
    if (typeof response.error !== "string") pending.resolve(response.result);
    else
      pending.reject(
        response.definite === true ? new DefiniteError(response.error) : new Error(response.error),
      );
  }

  #break(error: Error): void {
    this.#broken ??= error;
    this.#child.kill();
    this.#pending?.reject(error);
    this.#pending = undefined;
  }

  /** On one line, as errors are counted by their first. */
  #stderr(): string {
    const lines = this.#child.stderr.split("\n").map((line) => line.trim());
    const last = lines.filter((line) => /\w/.test(line)).slice(-3);
    return last.length === 0 ? "" : `; its stderr ends: ${last.join(" | ").slice(-QUOTED_STDERR)}`;
  }
}

function responseIn(line: string): z.infer<typeof Response> | undefined {
  return unlessThrown(() => Response.parse(JSON.parse(line)));
}
