/**
 * The files that `prepare` makes, for later runs. Its commands run in a simulation of their own, with
 * a fixed seed, so a run is the same whether it finds them here or not.
 */
import fs from "node:fs";
import { release } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { completePlan } from "../../../core/system.ts";
import { programWork } from "../../cpu-time.ts";
import { stampOf } from "../../digest.ts";
import type { Launch } from "../../services/launch.ts";
import { keep, recall } from "../../services/prepared/results.ts";
import { servicesOf } from "../../services/services.ts";
import type { SimulatedSystem } from "../definition.ts";
import { Machines } from "../machines.ts";
import { Addresses, directoryOf } from "../network/addresses.ts";
import { Remarks } from "../world/remarks.ts";
import { WALL_EPOCH, World } from "../world/world.ts";
import { LinuxComputer, run } from "./computer.ts";
import { environmentOf } from "./environment.ts";
import { AT_FDCWD, Failure } from "./kernel/abi.ts";
import type { Image } from "./kernel/disk/copying.ts";
import { absolute, BY_DIRECTORY, BY_PATH, resolved } from "./kernel/disk/paths.ts";
import { Kernel } from "./kernel/kernel.ts";
import { nameOf } from "./kernel/numbers.ts";
import type { Executable } from "./kernel/spawn.ts";
import { SHARED_MEMORY } from "./kernel/storage.ts";
import type { Thread } from "./kernel/thread.ts";
import { mappedBy, platformOf } from "./platform.ts";

type Images = ReadonlyMap<string, Image>;

/** The commands begin this long before a run does, and must end within that time. */
const LEAD = 60 * SECOND;

/**
 * The files that the first `count` commands make. The others have to run on the node itself, since the next one fails,
 * uses the network, or leaves more than files.
 */
export function preparedBy(
  commands: readonly Executable[],
  node: string,
  launch: Launch,
): { readonly images: Images; readonly count: number } {
  if (commands.length === 0) return { images: new Map(), count: 0 };
  // Another build or machine may make other bytes.
  const maker = [stampOf(fileURLToPath(import.meta.url)), release(), platformOf([])];
  const key = [maker, node, commands, commands.map(environmentOf), launch.files, launch.project];
  let result = recall<Images | undefined>(key, true);
  if (result === undefined) {
    const inputs = new Inputs(node, launch);
    const work = { ...programWork };
    result = { value: prepare(commands, node, launch, inputs), inputs: inputs.stamps };
    // A run must cost the same with a cold cache.
    Object.assign(programWork, work);
    // A failure may be one of this process.
    keep(key, result.value !== undefined, result);
  }
  return result.value
    ? { images: result.value, count: commands.length }
    : preparedBy(commands.slice(0, -1), node, launch);
}

function prepare(
  commands: readonly Executable[],
  node: string,
  launch: Launch,
  inputs: Inputs,
): Images | undefined {
  let outcome: "made" | "unfit" | undefined;
  const giveUp = (): void => {
    outcome = "unfit";
  };
  let kernel: Kernel | undefined;
  const proceed = (own: Kernel, [command, ...rest]: readonly Executable[]): void => {
    if (command === undefined) outcome ??= own.processes.size === 0 ? "made" : "unfit";
    else {
      inputs.started(command);
      run(own, command, [], ({ code }) => (code === 0 ? proceed(own, rest) : giveUp()));
    }
  };
  const system: SimulatedSystem = {
    name: "prepare",
    node(runtime) {
      kernel = new Kernel(runtime, computer);
      proceed(kernel, commands);
    },
  };
  const world = new World(0, { epoch: WALL_EPOCH - LEAD });
  const plan = completePlan({ place: "simulated", nodes: 1, seed: 0 }, system);
  const services = servicesOf(system, plan).map((service) => ({ ...service, nodes: [node] }));
  const machines = new Machines(world, system, plan, false, services);
  const addresses = new Addresses(machines.links, machines.nodes, new Remarks());
  // No run knows an outside host, such as one that a tool asks for updates. A name without a dot may be another node's.
  addresses.lookUp = (name) => void (name.includes(".") || giveUp());
  const wire = { addresses, split: 0, sent() {}, ignored() {} };
  const around = { machines, wire, called() {}, abort: giveUp };
  const computer: LinuxComputer = new LinuxComputer(node, around, launch.project, (thread) =>
    reachesOut(thread) ? giveUp() : inputs.called(thread),
  );
  try {
    computer.storage.install(launch.files);
    machines.start(node);
    world.runUntil(() => outcome !== undefined, LEAD);
    const isFit =
      outcome === "made" &&
      !computer.storage.hasPipes &&
      fs.readdirSync(computer.machine.root + SHARED_MEMORY).length === 0;
    return isFit ? computer.storage.mirror.images() : undefined;
  } finally {
    kernel?.end();
    computer.close();
  }
}

/** Whether the call connects or sends to an address other than loopback. */
function reachesOut(thread: Thread): boolean {
  const [AF_INET, AF_INET6, LOOPBACK] = [2, 10, 127];
  const { task } = thread;
  const position = { connect: 1, sendto: 4 }[nameOf(task.number)];
  if (position === undefined) return false;
  const address = Buffer.alloc(24);
  task.read(task.argument(position), address);
  // Java maps the addresses of IPv4 into IPv6.
  const isMapped = address[0] === AF_INET6 && address.readUInt16BE(18) === 0xffff;
  if (address[0] !== AF_INET && !isMapped) return false;
  return address[isMapped ? 20 : 4] !== LOOPBACK;
}

/** The host's files that the commands have looked at, also those that were missing, as they then were. */
class Inputs {
  readonly stamps = new Map<string, string>();
  readonly #seen = new Set<string>();
  /** Those whose program is known. */
  readonly #processes = new WeakSet<object>();
  readonly #directory: string;
  readonly #project: Launch["project"];

  constructor(node: string, { project }: Launch) {
    this.#directory = directoryOf(node);
    this.#project = project;
  }

  started(executable: Executable): void {
    const [name = ""] = executable.command;
    const folders = name.includes("/") ? ["."] : (environmentOf(executable).PATH ?? "").split(":");
    for (const folder of folders) this.#add(resolve(executable.cwd, folder, name));
  }

  called(thread: Thread): void {
    const { task, process, kernel } = thread;
    const name = nameOf(task.number);
    if (!this.#processes.has(process)) for (const file of mappedBy(task.proc)) this.#add(file);
    this.#processes[name.startsWith("execve") ? "delete" : "add"](process);
    try {
      if (name.startsWith("getdents")) this.#add(`${absolute(thread, task.argument(0))}/`);
      const path = BY_PATH.test(name)
        ? absolute(thread, AT_FDCWD, task.argument(0))
        : BY_DIRECTORY.test(name) && absolute(thread, task.argument(0), task.argument(1));
      if (path && !this.#seen.has(path))
        this.#add(path, resolved(kernel.machine.root, path, true, process.pid));
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }

  #add(...paths: string[]): void {
    for (const path of paths) {
      this.#seen.add(path);
      const isOwn = path.startsWith(`${this.#directory}/`);
      const file = isOwn
        ? this.#project && join(this.#project.folder, path.slice(this.#directory.length))
        : path;
      if (file && !/^\/(?:dev|proc|sys)\//.test(file) && !this.stamps.has(file))
        this.stamps.set(file, stampOf(file));
    }
  }
}
