/** The files of /etc, /proc and /sys that describe the host or change between runs, as programs read them instead. */
import { readFileSync } from "node:fs";
import type { Random } from "../../../../core/runtime/random.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { E, EPOCH_SECONDS, fail, USER } from "./abi.ts";
import { MOST_REQUESTS } from "./calls/aio.ts";
import { MEMORY, RELEASE, TICK } from "./calls/hardware.ts";
import type { Kernel } from "./kernel.ts";
import { DISK } from "./machine.ts";
import { steadyMaps } from "./mappings.ts";
import type { Process } from "./process.ts";
import { NAME_SERVER } from "./sockets/dns.ts";
import { SOCKET_TABLES } from "./sockets/tables.ts";
import type { Thread } from "./thread.ts";

const table = (rows: object): string =>
  Object.entries(rows)
    .map(([name, value]) => `${name}:\t${value}`)
    .join("\n");
const [ALL, NONE] = [`${MEMORY / 1_024} kB`, "0 kB"];
const MOUNTS = `root / ext4 ro 0 0\ndisk ${DISK} ext4 rw 0 0`;
const uuidOf = (random: Pick<Random, "below">): string =>
  "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replace(/x/g, () => random.below(16).toString(16));
const nameOf = ({ proc }: Process): string => readFileSync(`${proc}/comm`, "utf8").trim();
const parentOf = ({ parent }: Process): number => (parent?.hasEnded === false ? parent.pid : 1);

const OF_NODE: { readonly [path: string]: (kernel: Kernel) => string } = {
  ...SOCKET_TABLES,
  "/etc/hosts": ({ computer }) => computer.hosts,
  "/etc/hostname": ({ computer }) => computer.hostname,
  "/etc/resolv.conf": () => `nameserver ${NAME_SERVER.address}`,
  "/etc/nsswitch.conf": () => "passwd: files\ngroup: files\nhosts: files dns",
  "/proc/cpuinfo": () => "processor\t: 0\nmodel name\t: simulated\n",
  "/proc/mounts": () => MOUNTS,
  "/etc/mtab": () => MOUNTS,
  "/proc/sys/kernel/random/boot_id": ({ runtime }) => uuidOf(runtime.random.fork("boot")),
  "/proc/sys/vm/max_map_count": () => "65530",
  "/proc/loadavg": () => "0.00 0.00 0.00 1/1 1",
  "/proc/meminfo": () =>
    table({
      MemTotal: ALL,
      MemFree: ALL,
      MemAvailable: ALL,
      Buffers: NONE,
      Cached: NONE,
      SwapTotal: NONE,
      SwapFree: NONE,
    }),
  "/proc/stat": ({ now }) =>
    `${["cpu ", "cpu0"].map((name) => `${name} 0 0 0 ${Math.floor(now / TICK)} 0 0 0 0 0 0\n`).join("")}btime ${EPOCH_SECONDS}`,
  "/proc/uptime": ({ now }) => `${(now / SECOND).toFixed(2)} 0.00`,
  "/proc/version": () => `Linux version ${RELEASE}`,
  "/proc/net/if_inet6": () => `${"1".padStart(32, "0")} 01 80 10 80       lo`,
  "/proc/sys/fs/aio-max-nr": () => String(MOST_REQUESTS),
  "/proc/sys/fs/aio-nr": () => "0",
  "/proc/sys/kernel/hostname": ({ computer }) => computer.hostname,
  "/proc/sys/kernel/osrelease": () => RELEASE,
  "/proc/sys/kernel/random/uuid": ({ choices }) => uuidOf(choices),
  "/proc/sys/net/core/somaxconn": () => "4096",
  "/sys/devices/system/cpu/online": () => "0",
  "/sys/devices/system/cpu/possible": () => "0",
};

/** Each process has 256 MB of addresses, 64 MB of them resident. */
const OF_PROCESS = new Map<string, (process: Process) => string>([
  ["statm", () => "65536 16384 0 0 0 0 0"],
  // glibc finds the first thread's stack here.
  ["maps", ({ proc }) => steadyMaps(readFileSync(`${proc}/maps`, "utf8"))],
  ["mounts", () => MOUNTS],
  ["cgroup", () => "0::/"],
  [
    "stat",
    (process) =>
      `${process.pid} (${nameOf(process)}) S ${parentOf(process)} ${process.group} ${process.group} 0 -1 0 0 0 0 0 ${Math.floor(process.processorTime / TICK)} 0 0 0 20 0 ${process.threads.size} 0 0 ${2 ** 28} 16384${" 0".repeat(28)}`,
  ],
  [
    "status",
    (process) => {
      const [{ pid, threads }, ids] = [process, Array(4).fill(USER).join("\t")];
      const identity = {
        Name: nameOf(process),
        State: "S (sleeping)",
        Tgid: pid,
        Pid: pid,
        PPid: parentOf(process),
      };
      return table({
        ...identity,
        TracerPid: 0,
        Uid: ids,
        Gid: ids,
        VmSize: "262144 kB",
        VmRSS: "65536 kB",
        Threads: threads.size,
      });
    },
  ],
]);

/** What repeats by itself. */
const REAL = /^(?:(?:exe|cmdline|comm|environ|limits|task|)$|(?:fd|cwd)\b)/;

/** Common libraries look for these in every program, and do without them. */
const ROUTINE = /\/(?:filesystems|mountinfo|fips_enabled|overcommit_memory|ngroups_max|attr\/current)$/;

/** Undefined if the real file will do. Fails for one that is hidden. */
export function substituteFor({ kernel, process }: Thread, asked: string): string | undefined {
  const path = asked.replace(/^\/proc\/(?:self|thread-self|\d+)(?=\/net\/)/, "/proc");
  const hide = (): never =>
    fail(ROUTINE.test(path) ? E.ENOENT : -kernel.refuse(path.replace(/\/\d+/g, "/N"), "ENOENT"));
  if (Object.hasOwn(OF_NODE, path)) return `${OF_NODE[path]?.(kernel)}\n`;
  if (!/^\/proc\/./.test(path)) return undefined;
  const [, who, name = ""] = /^\/proc\/(self|thread-self|\d+)(?:\/task\/\d+)?\/?(.*?)\/?$/.exec(path) ?? [];
  if (who === undefined) hide();
  const owner = who?.endsWith("self")
    ? process
    : [...kernel.processes].find(({ pid }) => pid === Number(who));
  if (owner === undefined) fail(E.ENOENT);
  return REAL.test(name) ? undefined : `${OF_PROCESS.get(name)?.(owner) ?? hide()}\n`;
}
