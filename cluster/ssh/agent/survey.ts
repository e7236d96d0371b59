/** What this host can do. In a container, root may lack some of root's capabilities. */
import { networkInterfaces } from "node:os";
import { lacksCommands } from "../../installation.ts";
import { lacksCapabilities, lacksFeature } from "../../privileges.ts";
import { machineLacks } from "../../processes/abilities.ts";
import { lacksNamespaces } from "../../processes/namespaces.ts";
import { MACHINE } from "../../real/machines.ts";
import type { Survey } from "../protocol.ts";

export function survey(): Survey {
  const unfit =
    lacksCapabilities("NET_ADMIN", "SYS_ADMIN", "SYS_CHROOT") ??
    lacksNamespaces() ??
    lacksCommands("bridge", "unshare", "mount");
  const lacks = Object.fromEntries(MACHINE.map((ability) => [ability, machineLacks(ability)]));
  return {
    node: process.execPath,
    version: process.version,
    addresses: Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ family, internal }) => family === "IPv4" && !internal)
      .map(({ address }) => address),
    unfit,
    lacks,
    // The trial of packet faults has made such a tunnel.
    lacksOverlay: lacks.packets === undefined ? undefined : lacksOverlay(),
    // Without SYS_PTRACE, root can neither move the clock of another user's process, nor find the process by its mark.
    lacksUsers: lacksCapabilities(
      "CHOWN",
      "DAC_OVERRIDE",
      "FOWNER",
      "KILL",
      "SETGID",
      "SETUID",
      "SYS_PTRACE",
    ),
  };
}

function lacksOverlay(): string | undefined {
  return lacksFeature({
    name: "tunnels between hosts",
    programs: ["ip"],
    namespaces: ["net"],
    commands: ["ip link add name attempt type vxlan id 1 dstport 4789"],
    modules: "vxlan",
  });
}
