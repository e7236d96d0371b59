/**
 * A shell command on a running node of any kind. It has a kernel of its own, on the node's files and network. Its
 * computing takes none of the other nodes' time, which passes only while it waits.
 */
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import { type Network, type NodeRuntime, SECOND } from "../../../../core/runtime/runtime.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { ProgramEnd } from "../../launcher.ts";
import { LinuxComputer, run } from "../../linux/computer.ts";
import { E, fail, OUT } from "../../linux/kernel/abi.ts";
import { File } from "../../linux/kernel/files/file.ts";
import { type Computer, Kernel } from "../../linux/kernel/kernel.ts";
import { MachineError } from "../../linux/kernel/machine.ts";
import type { Machines } from "../../machines.ts";
import { Addresses } from "../../network/addresses.ts";
import type { Wire } from "../../network/socket.ts";
import { Remarks } from "../../world/remarks.ts";
import { copyFiles, KEYS_FILE } from "./files.ts";
import { interiors } from "./interior.ts";
import { shellOf } from "./shell.ts";

export interface ShellCommand {
  readonly node: NodeId;
  /** For `sh -c`. */
  readonly command: string;
  /** In the command's own virtual time. */
  readonly timeout: Nanos;
}

export interface Outcome {
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** How it ended, or why it was ended. */
  readonly end: ProgramEnd | UsageError;
}

const MOST_OUTPUT = 256 * 2 ** 20;

/** Calls `done` or `abort` once. Throws UsageError. */
export function runCommand(
  machines: Machines,
  { node, command, timeout }: ShellCommand,
  done: (outcome: Outcome) => void,
  abort: (error: unknown) => void,
): void {
  const own = machines.host(node).beside();
  const obstacles = obstaclesOf(machines, node);
  const { wire = modelsWire(machines), computer: usual, launch } = interiors.get(machines)?.(node) ?? {};
  const around = { machines, wire, called() {}, abort };
  const computer = usual ?? new LinuxComputer(node, around, launch?.project, undefined, true);
  if (usual === undefined) copyFiles(machines, node, computer.machine.root, launch?.project?.folder);

  let isOver = false;
  const finish = (end: Outcome["end"]): void => {
    if (isOver) return;
    isOver = true;
    // The kernel may be in the middle of a call.
    const fire = (): void => {
      kernel.end();
      if (usual === undefined) computer.close();
      done({ stdout: stdout.bytes, stderr: stderr.bytes, end });
    };
    machines.world.at(0, machines.world.lane(0, 0), { kind: "visit", fire });
  };
  const refuse = (message: string): void => finish(new UsageError(message));
  const tooMuch = (): void =>
    refuse(`the command printed more than ${MOST_OUTPUT / 2 ** 20} MB; filter its output, as with head`);
  const [stdout, stderr] = [new Capture(tooMuch), new Capture(tooMuch)];
  const timedOut = (): void =>
    refuse(
      `the command did not end within ${timeout / SECOND} virtual seconds${obstacles}; ask a node that can respond, or raise --exec-timeout`,
    );

  let lead: Nanos = 0;
  let kernel: Kernel;
  let deadline = Infinity;
  const monotonic = (): Nanos => {
    lead = Math.max(lead, (kernel?.now ?? 0) - own.clock.monotonic());
    if (own.clock.monotonic() + lead > deadline) timedOut();
    return own.clock.monotonic() + lead;
  };
  kernel = new Kernel(
    {
      node,
      network: networkOf(machines, own, wire, refuse),
      clock: { monotonic, wall: () => own.clock.wall() + lead },
      random: own.random,
      timer: (delay, body) => own.timer(delay, body),
    },
    unobserved(computer, (error) =>
      error instanceof MachineError
        ? refuse(`the command cannot be simulated: ${error.message}`)
        : abort(error),
    ),
  );
  deadline = kernel.now + timeout;
  own.timer(timeout, timedOut);
  machines.onEvent((event) => {
    if (event.node === node && machines.state(node) === "dead")
      refuse(`${node} went down while the command ran; give another time, or another node`);
  });
  run(kernel, shellOf(machines, node, command, launch), [undefined, stdout, stderr], finish);
}

/** The node's computer, on which no fault waits for the command's calls. */
function unobserved(computer: LinuxComputer, abort: Computer["abort"]): Computer {
  const { machine, storage, wire, lingering, refused, hosts, hostname, onCall } = computer;
  const ignore = (): void => {};
  return {
    ...{ machine, storage, wire, lingering, refused, hosts, hostname, onCall, abort },
    ...{
      called: ignore,
      wrote: ignore,
      read: ignore,
      waits: ignore,
      asserted: ignore,
      beforeCall: undefined,
    },
    wallOffset: () => computer.wallOffset(),
    isPaused: () => false,
    isAimedAt: () => false,
  };
}

/**
 * The node's network. The programs that call other services would go on changing their data, so they are paused until
 * the command connects to one of them. Its `localhost` also has the ports of the node's own address.
 */
function networkOf(
  machines: Machines,
  own: NodeRuntime,
  wire: Wire,
  refuse: (message: string) => void,
): Network {
  const callers = machines.services.flatMap(({ nodes, dependsOn }) => (dependsOn.length > 0 ? nodes : []));
  const held = callers.filter((other) => machines.state(other) === "running");
  for (const other of held) machines.host(other).pause();
  return {
    listen: (...args) => own.network.listen(...args),
    bind: (...args) => own.network.bind(...args),
    dial(address, protocol, handlers) {
      const [, host = "", port = ""] = /^([^:]*):(.*)/.exec(address) ?? [];
      if (callers.includes(host)) for (const other of held.splice(0)) machines.resume(other);
      if (machines.nodes.includes(host) && isModel(machines, host))
        refuse(
          `${host} is a model written for the simulator, and has no sockets; ${machines.service(host).hooks.listKeys ? `read its keys at this moment with --on ${host} --exec 'cat ${KEYS_FILE}'` : "a command can only read its files"}`,
        );
      const isOutward = host === own.node && !wire.addresses.isOpen(host, port);
      return own.network.dial(isOutward ? address.replace(/@lo\d$/, "") : address, protocol, handlers);
    },
  };
}

function isModel(machines: Machines, node: NodeId): boolean {
  return (interiors.get(machines)?.(node).launch ?? machines.service(node).hooks.directory) === undefined;
}

function modelsWire({ links, nodes }: Machines): Wire {
  return { addresses: new Addresses(links, nodes, new Remarks()), split: 0, sent() {}, ignored() {} };
}

/** The faults that may have kept a command waiting, as a clause. */
function obstaclesOf(machines: Machines, node: NodeId): string {
  const cut = machines.nodes.filter((other) => machines.isCut(node, other) || machines.isCut(other, node));
  const stopped = machines.nodes.filter((other) => machines.state(other) !== "running");
  const facts = [
    ...(cut.length > 0 ? [`${node} is cut off from ${cut.join(", ")}`] : []),
    ...stopped.map((other) => `${other} is ${machines.state(other) === "dead" ? "down" : "paused"}`),
  ];
  return facts.length > 0 ? ` (${facts.join("; ")})` : "";
}

/** An output stream, as bytes. */
class Capture extends File {
  readonly #chunks: Buffer[] = [];
  readonly #overflowed: () => void;
  #length = 0;

  constructor(overflowed: () => void) {
    super();
    this.#overflowed = overflowed;
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#chunks);
  }

  override poll(): number {
    return OUT;
  }

  override read(): never {
    return fail(E.EBADF);
  }

  override write(bytes: Buffer): number {
    this.#length += bytes.length;
    if (this.#length > MOST_OUTPUT) this.#overflowed();
    else this.#chunks.push(Buffer.from(bytes));
    return bytes.length;
  }
}
