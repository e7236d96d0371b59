/** Notices when one of Faultline's own containers ends, or a program of Faultline in it. */
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import { statusOf } from "./engine.ts";

export class HelperWatch {
  /** Resolves to the name of the first container that is lost before `close`. */
  readonly lost: Promise<string>;
  hasLost = false;
  readonly #closed = new AbortController();
  #announce = (_name: string): void => {};

  constructor() {
    this.lost = new Promise((resolve) => {
      this.#announce = resolve;
    });
  }

  /** The container must have been started. */
  container(name: string, container: Docker.Container): void {
    // A signal of its own, since Node warns of many listeners on one.
    container.wait({ abortSignal: AbortSignal.any([this.#closed.signal]) }).then(
      () => this.lose(name),
      (error: unknown) => statusOf(error) === 404 && this.lose(name),
    );
  }

  /** `streams` are the standard streams of a program in the container `name`. */
  program(name: string, streams: Duplex): void {
    streams.once("close", () => this.lose(name));
  }

  lose(name: string): void {
    if (this.#closed.signal.aborted) return;
    this.hasLost = true;
    this.#announce(name);
  }

  close(): void {
    this.#closed.abort();
  }
}
