/**
 * Without root, nodes share the loopback interface with all users of the machine. A server that asks for no password, and
 * has the tester's rights, then listens only at a private Unix socket. Its proxy admits only the tester's user.
 */
import type { Plan } from "../../core/plan.ts";

/**
 * A property of a built-in `program`, which tells from a service's plan and options whether the program takes the path of
 * a socket as `listen`.
 */
export const TAKES_SOCKET: unique symbol = Symbol.for("faultline.takesSocket");

interface Marked {
  readonly [TAKES_SOCKET]?: (plan: Plan, options: unknown) => boolean;
}

export function takesSocket(program: object | undefined, plan: Plan, options: unknown): boolean {
  return (program as Marked | undefined)?.[TAKES_SOCKET]?.(plan, options) === true;
}

export function isSocket(listen: string): boolean {
  return listen.startsWith("/");
}

/** PostgreSQL insists on this name, and the other servers take any. */
export function socketName(port: number): string {
  return `.s.PGSQL.${port}`;
}
