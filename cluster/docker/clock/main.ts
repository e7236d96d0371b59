/** The program of the helper container that moves the nodes' clocks. It serves the tester on its standard streams. */
import { exit, stdin, stdout } from "node:process";
import type { NodeId } from "../../../core/history/op.ts";
import { targetOf } from "../../files.ts";
import { allPids, readProc } from "../../proc.ts";
import { Channel } from "../../real/channel.ts";
import { ProcessClocks } from "../../real/clock/clocks.ts";
import { PreloadedClock } from "../../real/clock/preloaded.ts";
import { lacksClocks } from "../../real/clock/trial.ts";
import { RealRuntime } from "../../real/runtime.ts";
import { ALL_CLOCKS, CLOCK_MOUNT, type ClockCalls } from "./protocol.ts";

/** The processes that have this volume as their clock. Unlike a process id, it cannot pass to another container. */
function pidsWith(volume: string): number[] {
  const isClock = (line: string): boolean =>
    line.includes(`/${volume}/`) && line.split(" ")[4] === CLOCK_MOUNT;
  const known = new Map<string, boolean>();
  return allPids().filter((pid) => {
    const namespace = targetOf(`/proc/${pid}/ns/mnt`);
    if (namespace === undefined) return false;
    if (!known.has(namespace)) known.set(namespace, readProc(pid, "mountinfo").split("\n").some(isClock));
    return known.get(namespace);
  });
}

/** A daemon may ignore what it does not allow. Process 1 is then this container's own. */
function lacksSight(): string | undefined {
  return targetOf("/proc/1/ns/mnt") === targetOf("/proc/self/ns/mnt")
    ? "the daemon ignores --pid host, which the helper container needs: allow that"
    : undefined;
}

const channel = new Channel(stdin, stdout);
channel.patience = Number.POSITIVE_INFINITY;
const running = new Map<NodeId, boolean>();
let clocks: ProcessClocks;

channel.serve<ClockCalls>({
  open(volumes, whyBlind) {
    const whyUnpatched = whyBlind ?? lacksSight() ?? lacksClocks();
    const preloaded = new Map(
      Object.keys(volumes).map((node) => [node, new PreloadedClock(`${ALL_CLOCKS}/${node}`)]),
    );
    clocks = new ProcessClocks(new RealRuntime(0), (node) => pidsWith(volumes[node] as string), {
      preloaded,
      whyUnpatched,
      isRunning: (node) => running.get(node) === true,
    });
    return whyUnpatched ?? null;
  },
  async act(method, node, isRunning, value) {
    running.set(node, isRunning);
    return { result: (await clocks[method](node, value)) ?? null, remarks: clocks.remarks() };
  },
});
await channel.lost;
exit();
