/** The machine as a guest sees it: the same on every real one. */
import { machine } from "node:os";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { osConstants } from "../files/constants.ts";
import { LOOPBACK } from "../network/addresses.ts";
import type { Guest } from "./guest.ts";
import { USER } from "./process.ts";

export const CORES = 2;

/** The exports of `node:os` that differ from Node's. */
export function osOf(guest: Guest): object {
  const { directory, runtime, surroundings } = guest;
  const address = surroundings.addresses.of(runtime.node);
  const mac = `02:00:00:00:00:${Number(address.split(".")[3]).toString(16).padStart(2, "0")}`;
  const network = (ip: string, netmask: string, bits: number, hardware: string): object[] => [
    { address: ip, netmask, family: "IPv4", mac: hardware, internal: ip === LOOPBACK, cidr: `${ip}/${bits}` },
  ];
  const core = (): object => ({
    model: "simulated",
    speed: 2_000,
    times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 },
  });
  return {
    constants: osConstants,
    EOL: "\n",
    devNull: "/dev/null",
    platform: () => guest.process.platform,
    type: () => "Linux",
    machine: () => (process.arch === "arm64" ? "aarch64" : machine()),
    hostname: () => guest.host.project?.hostname ?? runtime.node,
    homedir: () => (guest.image ? guest.process.env.HOME : directory),
    tmpdir: () => (guest.image ? (guest.process.env.TMPDIR ?? "/tmp") : directory),
    release: () => "6.1.0",
    version: () => "simulated",
    uptime: () => Math.floor(guest.monotonic() / (SECOND / 100)) / 100,
    totalmem: () => 8 * 2 ** 30,
    freemem: () => 4 * 2 ** 30,
    loadavg: () => guest.adopt([0, 0, 0]),
    availableParallelism: () => CORES,
    cpus: () => guest.adopt(Array.from({ length: CORES }, core)),
    getPriority: () => 0,
    setPriority: () => guest.ignore("os.setPriority", "code took no time at any priority"),
    userInfo: () =>
      guest.adopt({ uid: USER, gid: USER, username: "node", homedir: directory, shell: "/bin/sh" }),
    networkInterfaces: () =>
      guest.adopt({
        lo: network(LOOPBACK, "255.0.0.0", 8, "00:00:00:00:00:00"),
        eth0: network(address, "255.255.255.0", 24, mac),
      }),
  };
}
