/**
 * Without root, nodes share the loopback interface with all users of the machine. A server that asks for no password, and
 * has the tester's rights, then listens only at a private Unix socket. Its proxy admits only the tester's user.
 */
import type { Plan } from "../../core/plan.ts";

/** The function `program` of a definition. */
interface Declared {
  /** Tells from a service's plan and options whether the program takes the absolute path of a socket as `listen`. */
  readonly takesSocket?: (plan: Plan, options: unknown) => boolean;
}

export function takesSocket(program: object | undefined, plan: Plan, options: unknown): boolean {
  return (program as Declared | undefined)?.takesSocket?.(plan, options) === true;
}

/** PostgreSQL insists on this name, and the other servers take any. */
export function socketName(port: number): string {
  return `.s.PGSQL.${port}`;
}
