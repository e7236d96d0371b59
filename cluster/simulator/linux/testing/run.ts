/** Runs one command on Linux, or as the program of a simulated node, and returns the lines that it prints. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { completePlan } from "../../../../core/system.ts";
import { type Launch, ProgramFields } from "../../../services/launch.ts";
import type { SimulatedSystem } from "../../definition.ts";
import type { ProgramEnd } from "../../launcher.ts";
import { Machines } from "../../machines.ts";
import { Addresses } from "../../network/addresses.ts";
import { Remarks } from "../../world/remarks.ts";
import { World } from "../../world/world.ts";
import { LinuxNodes } from "../nodes.ts";

/** Compiles testdata/NAME.c into `folder`. */
export function compiled(name: string, folder: string): string {
  const source = fileURLToPath(new URL(`../testdata/${name}.c`, import.meta.url));
  execFileSync("cc", ["-w", "-pthread", "-o", join(folder, name), source]);
  return join(folder, name);
}

export function onLinux([program = "", ...args]: readonly string[]): string[] {
  const cwd = mkdtempSync(join(tmpdir(), "faultline-linux-"));
  try {
    // A test's own timeout cannot end a synchronous call.
    const limits = { maxBuffer: 2 ** 28, timeout: 300_000, killSignal: "SIGKILL" } as const;
    return execFileSync(program, args, { cwd, encoding: "utf8", ...limits })
      .trimEnd()
      .split("\n");
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

export interface Setting {
  readonly launch?: Partial<Launch>;
  readonly durableBoot?: boolean;
  readonly syncsDirectories?: boolean;
  /** Stands for a fault that waits for a call. */
  called?(name: string, target: string, machines: Machines): void;
  /** Gets each option or flag that has no effect. */
  ignored?(setting: string): void;
  ended?(end: ProgramEnd): void;
}

/** The node is called n1. `onLine` may inject faults. A last line says if the command has not exited with 0. */
export function simulated(
  command: readonly string[],
  seed = 1,
  onLine?: (line: string, machines: Machines) => void,
  { launch, called, ignored, ended, ...fields }: Setting = {},
): string[] {
  const lines: string[] = [];
  const errors: unknown[] = [];
  let isOver = false;
  const system: SimulatedSystem = {
    ...fields,
    name: "command",
    node: (runtime) =>
      nodes.start(
        runtime,
        (line) => lines.push(line) && onLine?.(line, machines),
        (end) => {
          const { code, signal } = end;
          ended?.(end);
          isOver = true;
          if (code !== 0) lines.push(`ended with ${code ?? signal}`);
        },
      ),
  };
  const world = new World(seed);
  const machines = new Machines(
    world,
    system,
    completePlan({ place: "simulated", nodes: 1, seed }, system),
    false,
  );
  const wire = {
    addresses: new Addresses(machines.links, machines.nodes, new Remarks()),
    split: 0,
    sent() {},
    ignored: (_node: string, setting: string) => ignored?.(setting),
  };
  const nodes = new LinuxNodes(
    {
      machines,
      wire,
      called: (_node, name, target) => called?.(name, target, machines),
      isAiming: () => called !== undefined,
      abort: (error) => errors.push(error),
    },
    new Map([["n1", { ...ProgramFields.parse({ commands: [command] }), ...launch }]]),
  );
  try {
    machines.start("n1");
    world.runUntil(() => isOver || errors.length > 0, 3_600 * SECOND);
  } finally {
    nodes.close();
  }
  if (errors.length + world.crashes.length > 0) throw errors[0] ?? world.crashes[0]?.error;
  return isOver ? lines : [...lines, "did not end"];
}
