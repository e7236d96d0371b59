/** The first start of all services, in the order of `depends_on`, and the helpers, which no cluster looks after. */
import fs from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import type { Condition } from "../service.ts";
import { ContainerMember } from "./member.ts";
import { NO_PROGRAM, type ServiceContainer } from "./service-container.ts";

const POLL_MS = 100;
const RESTART_MS = 500;
const HEALTHCHECK_MS = 10_000;
/** Lines of a log that an error shows. */
const SHOWN = 15;

interface Tracked {
  readonly container: ServiceContainer;
  readonly member: ContainerMember;
  started: boolean;
  completed: boolean;
}

export class Startup {
  /** The first helper that has failed for good. */
  failure: UsageError | undefined;
  /** What services are waiting for, in sentences. */
  readonly waiting = new Map<string, string>();
  readonly #services = new Map<string, Tracked>();
  readonly #helpers: ContainerMember[] = [];
  readonly #failed: (what: string) => void;
  #closed = false;

  /** `failed` is called when there is a `failure`, with a clause that names the helper and says what it did. */
  constructor(failed: (what: string) => void) {
    this.#failed = failed;
  }

  track(container: ServiceContainer, member: ContainerMember): void {
    this.#services.set(container.parts.service.name, { container, member, started: false, completed: false });
  }

  /** Starts it as soon as it may be. Its log goes to `logs`. */
  addHelper(container: ServiceContainer, logs: string): void {
    const { name, restarts } = container.parts.service;
    const log = join(logs, `${name}.log`);
    const start = (): void => {
      this.start(name, () => member.start(NO_PROGRAM)).catch((error: Error) =>
        this.#fail(`service ${name}: ${error.message}`, `${name} could not be started`),
      );
    };
    const ended = (how: number | string): void => {
      const end = how === "SIGKILL" ? how : `exit code ${how}`;
      if (how === 0) this.#get(name).completed = true;
      else if (restarts) setTimeout(start, RESTART_MS).unref();
      else this.#fail(`service ${name} ended at boot (${end})\n${tailOf(log)}`, `${name} ended (${end})`);
    };
    const member = new ContainerMember(container, { log, ended });
    this.#helpers.push(member);
    this.track(container, member);
    start();
  }

  /** Only the first start waits for other services. */
  async start<T>(name: string, start: () => Promise<T>): Promise<T> {
    const own = this.#get(name);
    if (!own.started)
      for (const [other, condition] of Object.entries(own.container.parts.service.dependsOn ?? {}))
        await this.#until(name, other, condition);
    if (this.#closed) throw new Error("the run has ended");
    const evidence = await start();
    own.started = true;
    return evidence;
  }

  /** Resolves when every service has been started. */
  async complete(name: string): Promise<void> {
    for (const other of this.#services.keys()) await this.#until(name, other, "service_started");
  }

  async close(): Promise<void> {
    this.#closed = true;
    await Promise.allSettled(this.#helpers.map((helper) => helper.kill()));
  }

  async #until(name: string, other: string, condition: Condition): Promise<void> {
    for (;;) {
      const why = await this.#unmet(other, condition);
      if (why === undefined) return void this.waiting.delete(name);
      if (this.#closed) throw new Error("the run has ended");
      this.waiting.set(name, `${name} waits for ${other}, which ${why}`);
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  async #unmet(name: string, condition: Condition): Promise<string | undefined> {
    const service = this.#services.get(name);
    if (service?.started !== true) return "has not been started";
    if (condition === "service_started") return undefined;
    if (condition === "service_completed_successfully")
      return service.completed ? undefined : "has not completed";
    return service.member.exec(healthcheckOf(service.container), HEALTHCHECK_MS).then(
      () => undefined,
      (error: Error) => `is not healthy: ${error.message}`,
    );
  }

  #get(name: string): Tracked {
    return this.#services.get(name) as Tracked;
  }

  #fail(message: string, what: string): void {
    if (this.#closed || this.failure !== undefined) return;
    this.failure = new UsageError(message);
    this.#failed(what);
  }
}

/** The tester runs it, at its own pace: Podman does so only under systemd. Throws UsageError. */
function healthcheckOf({ parts: { service, image } }: ServiceContainer): string[] {
  const [kind, ...words] = service.healthcheck ?? image.Config.Healthcheck?.Test ?? [];
  if (kind === "CMD") return words;
  if (kind === "CMD-SHELL") return ["/bin/sh", "-c", words.join(" ")];
  throw new UsageError(
    `a service waits for ${service.hostname} to be healthy, which has no healthcheck: give it one`,
  );
}

function tailOf(log: string): string {
  const lines = (fs.existsSync(log) ? fs.readFileSync(log, "utf8") : "")
    .split("\n")
    .filter((line) => line !== "");
  return lines.length === 0 ? "It logged nothing." : ["Its log ends:", ...lines.slice(-SHOWN)].join("\n  ");
}
