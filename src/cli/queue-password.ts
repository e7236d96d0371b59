/** The password of a queue, which comes from the environment. */
import { env } from "node:process";

let password: string | undefined;

/** Removes it from the environment: builds and client programs inherit that, and their errors are kept. */
export function takeQueuePassword(): void {
  password = env.FAULTLINE_QUEUE_PASSWORD;
  delete env.FAULTLINE_QUEUE_PASSWORD;
}

export function queuePassword(): string | undefined {
  return password;
}
