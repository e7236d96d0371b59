/** Notices when somebody else ends or pauses a container, or when a program of Faultline ends in it. */
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import type Docker from "dockerode";
import { unlessThrown } from "../../../core/attempt.ts";
import { statusOf } from "./engine.ts";

/** The events of the daemon with which somebody else interrupts a container. */
const MEDDLING = ["pause", "kill", "stop"];

export class HelperWatch {
  /** Resolves to the name of the first container that is lost before `close`. */
  readonly lost: Promise<string>;
  hasLost = false;
  readonly #closed = new AbortController();
  /** By the name of a container, whether an action on it is the run's own. */
  readonly #guarded = new Map<string, (action: string) => boolean>();
  #announce = (_name: string): void => {};

  constructor() {
    this.lost = new Promise((resolve) => {
      this.#announce = resolve;
    });
  }

  /**
   * The container of this name may end by itself, and need not exist yet. It is lost if anybody stops or pauses it,
   * unless that action `isAllowed`.
   */
  guard(docker: Docker, name: string, isAllowed: (action: string) => boolean = () => false): void {
    // If the daemon is gone, the run learns of that from its next request.
    if (this.#guarded.size === 0) this.#followEvents(docker).catch(() => {});
    this.#guarded.set(name, isAllowed);
  }

  /** The container must have been started, and is also lost if it ends by itself. */
  container(docker: Docker, name: string, container: Docker.Container): void {
    this.guard(docker, name);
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

  async #followEvents(docker: Docker): Promise<void> {
    const abortSignal = AbortSignal.any([this.#closed.signal]);
    const input = await docker.getEvents({ filters: { type: ["container"], event: MEDDLING }, abortSignal });
    for await (const line of createInterface({ input: input.on("error", () => {}) })) {
      const { Action, Actor } = unlessThrown(() => JSON.parse(line), {});
      const name = Actor?.Attributes?.name;
      if (this.#guarded.get(name)?.(Action) !== false) continue;
      this.lose(name);
      // A request to a paused container would wait forever, whereas one to an ended container fails.
      if (Action === "pause")
        await docker
          .getContainer(Actor.ID)
          .kill()
          .catch(() => {});
    }
  }
}
