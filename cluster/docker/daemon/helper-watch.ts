/** Notices when somebody else ends or pauses a container, or when a program of Faultline ends in it. */
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import type Docker from "dockerode";
import { reasonOf, statusOf } from "./engine.ts";

/** The events of the daemon with which somebody else may interfere with a container. */
const ACTIONS = ["start", "pause", "kill", "stop", "restart"];

/** A container with the event that has lost it, or else the reason why no container can be watched any more. */
export type Loss = { readonly container: string; readonly action?: string } | { readonly blindness: string };

export class HelperWatch {
  /** Resolves to the first loss before `close`. */
  readonly lost: Promise<Loss>;
  hasLost = false;
  readonly #closed = new AbortController();
  /** By the name of a container, whether an action on it is the run's own. */
  readonly #guarded = new Map<string, (action: string) => boolean>();
  #opened: Promise<void> | undefined;
  #announce = (_loss: Loss): void => {};

  constructor() {
    this.lost = new Promise((resolve) => {
      this.#announce = resolve;
    });
  }

  /** Resolves when the daemon has begun to report its events, or has refused to, which is a loss. */
  open(docker: Docker): Promise<void> {
    // A signal of its own, since Node warns of many listeners on one.
    const abortSignal = AbortSignal.any([this.#closed.signal]);
    const blind = (blindness: string): void => this.#lose({ blindness });
    this.#opened ??= docker.getEvents({ filters: { type: ["container"], event: ACTIONS }, abortSignal }).then(
      (events) =>
        void this.#follow(docker, events).then(
          () => blind("has ended"),
          (error: unknown) => blind(`has failed (${reasonOf(error)})`),
        ),
      (error: unknown) => blind(`could not be opened (${reasonOf(error)})`),
    );
    return this.#opened;
  }

  /**
   * The container of this name may end by itself, and need not exist yet. It is lost at the first of the `ACTIONS` that
   * is not allowed. The caller must also call `open`.
   */
  guard(name: string, isAllowed = (action: string): boolean => action === "start"): void {
    this.#guarded.set(name, isAllowed);
  }

  /** The container must have been started, and is also lost if it ends by itself. */
  container(docker: Docker, name: string, container: Docker.Container): void {
    void this.open(docker);
    this.guard(name);
    container.wait({ abortSignal: AbortSignal.any([this.#closed.signal]) }).then(
      () => this.lose(name),
      (error: unknown) => statusOf(error) === 404 && this.lose(name),
    );
  }

  /** `streams` are the standard streams of a program in the container `name`. */
  program(name: string, streams: Duplex): void {
    streams.once("close", () => this.lose(name));
  }

  lose(container: string): void {
    this.#lose({ container });
  }

  close(): void {
    this.#closed.abort();
  }

  #lose(loss: Loss): void {
    if (this.#closed.signal.aborted) return;
    this.hasLost = true;
    this.#announce(loss);
  }

  /** Settles when the stream is over, however it ends. */
  async #follow(docker: Docker, input: NodeJS.ReadableStream): Promise<void> {
    const read = async (): Promise<void> => {
      for await (const line of createInterface({ input })) if (line !== "") this.#see(docker, line);
    };
    await Promise.all([read(), finished(input)]);
  }

  #see(docker: Docker, line: string): void {
    const { Action: action, Actor } = JSON.parse(line);
    const container = Actor?.Attributes?.name;
    if (this.#guarded.get(container)?.(action) !== false) return;
    this.#lose({ container, action });
    // A request to a paused container would wait forever, whereas one to an ended container fails.
    if (action === "pause")
      docker
        .getContainer(Actor.ID)
        .kill()
        .catch(() => {});
  }
}

/** The sentence for a loss. `whose` comes before "helper container". */
export function lossInWords(loss: Loss, whose = "Faultline's"): string {
  return "blindness" in loss
    ? `the daemon's stream of events ${loss.blindness}, so Faultline cannot tell whether somebody else has stopped or paused a container; make sure that the daemon and any proxy deliver the output of \`docker events\`, and run the test again`
    : `${whose} helper container ${loss.container} was lost or paused; let nothing stop, pause or remove it, and run the test again`;
}
