/** The disks of nodes that are programs. A separate process serves them, and injects their faults. */
import { type ChildProcess, fork } from "node:child_process";
import fs from "node:fs";
import { join } from "node:path";
import type { DiskFault } from "../../core/cluster.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import type { DiskLoss } from "../disk/drive.ts";
import { program } from "../installation.ts";

/** What the server is started with. */
export interface Service {
  /** Each disk is mounted here, under its name. */
  readonly directory: string;
  readonly disks: readonly string[];
  readonly seed: number;
  /** Mean time of an fsync. */
  readonly syncLatency: Nanos;
  readonly isSteady?: boolean | undefined;
  /** The disks that have the journal of ext4. On the others, a name needs a sync of its directory. */
  readonly journaled: readonly string[];
}

export type Command =
  | { readonly kind: "inject"; readonly fault: DiskFault }
  | { readonly kind: "heal"; readonly only: readonly DiskFault[] | undefined }
  | {
      readonly kind: "end-faults" | "power-fails" | "power-off" | "power-on" | "write-back" | "wipe";
    }
  /** What is called `name` on the disk goes to a path of the machine that does not exist yet. */
  | { readonly kind: "copy"; readonly name: string; readonly to: string };

export type Reply =
  { readonly id: number; readonly result: Json } | { readonly id: number; readonly error: string };

/** The first time that a disk has refused an operation which a real disk performs. */
export interface Refusal {
  readonly disk: string;
  readonly operation: string;
  /** Milliseconds since 1970. */
  readonly at: number;
}

/** What is waited for. */
interface Pending {
  resolve(result: Json): void;
  reject(error: Error): void;
}

export class ServedDisks {
  readonly refusals: Refusal[] = [];
  /** Called with each new entry of `refusals`. */
  onRefusal: ((refusal: Refusal) => void) | undefined;
  readonly #service: Service;
  readonly #server: ChildProcess;
  readonly #pending = new Map<number, Pending>();
  #next = 0;

  private constructor(service: Service, environment: { readonly [name: string]: string }) {
    this.#service = service;
    // One thread waits for the requests of each disk. Nobody else's signals shall reach it.
    const threads = String(service.disks.length + 4);
    this.#server = fork(program("cluster/fuse/server"), [JSON.stringify(service)], {
      detached: true,
      cwd: "/",
      stdio: ["ignore", "ignore", "ignore", "ipc"],
      env: { ...process.env, ...environment, UV_THREADPOOL_SIZE: threads },
    });
    this.#server.on("message", (reply: Reply | Refusal) => {
      if ("operation" in reply) {
        this.refusals.push(reply);
        this.onRefusal?.(reply);
        return;
      }
      const pending = this.#pending.get(reply.id);
      this.#pending.delete(reply.id);
      if ("error" in reply) pending?.reject(new Error(`the server of disks: ${reply.error}`));
      else pending?.resolve(reply.result);
      this.#rest();
    });
    this.#server.once("exit", (code, signal) => this.#over(String(signal ?? code)));
  }

  /**
   * Mounts them. The server has `environment` besides the tester's own, and ends with the tester. Whoever owns the
   * directory unmounts what is in it, for the server may be killed.
   */
  static async mount(
    service: Service,
    environment: { readonly [name: string]: string },
  ): Promise<ServedDisks> {
    fs.mkdirSync(service.directory);
    const disks = new ServedDisks(service, environment);
    await disks.#reply();
    return disks;
  }

  /** Where a disk is mounted. */
  path(disk: string): string {
    return join(this.#service.directory, disk);
  }

  /** Adds a fault; "bit-flip" and "truncate" act at once. Resolves to how many bits or bytes they hit. */
  inject(disk: string, fault: DiskFault): Promise<Json> {
    return this.#ask(disk, { kind: "inject", fault });
  }

  /** Ends all faults. Resolves to what was hit since the last heal; the next heal still reports it. */
  async endFaults(disk: string): Promise<{ readonly [effect: string]: number }> {
    return (await this.#ask(disk, { kind: "end-faults" })) as { readonly [effect: string]: number };
  }

  /** Ends `only` these faults, or all. Resolves to what faults of their kinds have hit since their last heal. */
  async heal(disk: string, only?: readonly DiskFault[]): Promise<{ readonly [effect: string]: number }> {
    return (await this.#ask(disk, { kind: "heal", only })) as { readonly [effect: string]: number };
  }

  /**
   * The first of three steps of a power loss: decides what will be left. From now on nothing becomes durable, and
   * whoever waits for a sync waits on. Then nobody must hear from the member any more.
   */
  async powerFails(disk: string): Promise<DiskLoss> {
    return (await this.#ask(disk, { kind: "power-fails" })) as DiskLoss;
  }

  /** The second: lets go of whoever waits, for a process that waits for a disk cannot be killed. Then it must be. */
  async powerOff(disk: string): Promise<void> {
    await this.#ask(disk, { kind: "power-off" });
  }

  /** The last: shows what is left. */
  async powerOn(disk: string): Promise<void> {
    await this.#ask(disk, { kind: "power-on" });
  }

  /** Makes everything durable. */
  async writeBack(disk: string): Promise<void> {
    await this.#ask(disk, { kind: "write-back" });
  }

  /** Removes everything, durably. */
  async wipe(disk: string): Promise<void> {
    await this.#ask(disk, { kind: "wipe" });
  }

  /** Copies what is called `name` on a disk, if anything is, to a path of the machine that does not exist yet. */
  async copy(disk: string, name: string, to: string): Promise<void> {
    await this.#ask(disk, { kind: "copy", name, to });
  }

  #ask(disk: string, command: Command): Promise<Json> {
    const reply = this.#reply();
    this.#server.send({ id: this.#next - 1, disk, command }, (error) => {
      if (error !== null) this.#over(error.message);
    });
    return reply;
  }

  /** The answer to the next request; the first, which nobody asked for, is that all are mounted. */
  #reply(): Promise<Json> {
    this.#server.ref();
    this.#server.channel?.ref();
    return new Promise((resolve, reject) => this.#pending.set(this.#next++, { resolve, reject }));
  }

  #over(how: string): void {
    for (const { reject } of this.#pending.values())
      reject(new Error(`the server of disks has ended (${how})`));
    this.#pending.clear();
  }

  /** A tester that has nothing else to do ends. */
  #rest(): void {
    if (this.#pending.size > 0) return;
    this.#server.unref();
    this.#server.channel?.unref();
  }
}
