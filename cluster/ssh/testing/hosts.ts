/**
 * Three hosts with Debian's sshd, each in network and mount namespaces of its own, on a bridge in one more. They see
 * neither this repository nor this machine's /tmp, and the third has no Node. All of it goes with this process.
 */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { code } from "../../installation.ts";
import { quoted } from "../../shell.ts";

export const HOSTS = ["h1", "h2", "h3"] as const;
export const addressOf = (host: string): string => `192.168.77.${host.slice(1)}`;

export interface TestHosts {
  /** A folder with a program `ssh` that knows the hosts, and no others. */
  readonly bin: string;
  /** Runs a script on a host, without ssh. */
  on(host: string, script: string): string;
  /** The same where the bridge is. It has a port with the name of each host, and the tester's address. */
  onBridge(script: string): string;
  close(): Promise<void>;
}

/** With `ownPids`, each host sees only its own processes. */
export async function testHosts({ ownPids }: { readonly ownPids: boolean }): Promise<TestHosts> {
  const bin = fs.mkdtempSync(join(tmpdir(), "faultline-hosts-"));
  const write = (name: string, lines: readonly string[]): void =>
    fs.writeFileSync(join(bin, name), `${lines.join("\n")}\n`, { mode: 0o700 });
  for (const key of ["host", "user"])
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(bin, key)]);
  write("known_hosts", [`* ${fs.readFileSync(join(bin, "host.pub"), "utf8")}`]);
  write("shadow", ["root:*:1::::::", "nobody:*:1::::::"]);
  write("sshd_config", [
    "HostKey /run/keys/host",
    "AuthorizedKeysFile /run/keys/user.pub",
    "StrictModes no",
    "PidFile none",
    "KexAlgorithms curve25519-sha256",
  ]);
  write("config", [
    ...HOSTS.flatMap((host) => [`Host ${host}`, `HostName ${addressOf(host)}`]),
    "Host *",
    `HostName ${addressOf("h254")}`,
    `IdentityFile ${bin}/user`,
    "IdentityAgent none",
    `UserKnownHostsFile ${bin}/known_hosts`,
    "StrictHostKeyChecking yes",
  ]);

  const lan = await hold(
    ["--net"],
    "ip link add lan type bridge && ip addr add 192.168.77.254/24 dev lan && ip link set lan up && ip link set lo up",
  );
  const onBridge = (script: string): string => enter(["--target", String(lan.pid), "--net"], script);
  write("ssh", ["#!/bin/sh", `exec nsenter --target ${lan.pid} --net /usr/bin/ssh -F ${bin}/config "$@"`]);

  const hidden = quoted([fileURLToPath(code.root), "/tmp", "/var/cache"]);
  const boot = (host: string): string => `
    for inherited in $(findmnt -rno TARGET | grep -E '^/(run|tmp|var/tmp)/' | sort -r); do umount -nl $inherited || :; done
    mount -t tmpfs run /run && mkdir /run/sshd && cp -r ${bin} /run/keys && mount --bind /run/keys/shadow /etc/shadow
    cd / && for folder in ${hidden}; do mount -t tmpfs -o mode=1777 own "$folder"; done
    ${host === "h3" ? `mount --bind /dev/null ${fs.realpathSync(process.execPath)}` : ""}
    ip link set lo up
    /usr/sbin/sshd -D -f /run/keys/sshd_config -E /run/sshd.log </dev/null >/dev/null &
    trap "kill $!" EXIT
    until [ -n "$(ss -Hlt)" ]; do kill -0 $! && sleep 0.05; done`;
  const kinds = ["--net", "--mount", ...(ownPids ? ["--pid", "--fork", "--mount-proc"] : [])];
  const holders = await Promise.all(HOSTS.map((host) => hold(kinds, boot(host))));
  const on = (host: string, script: string): string => {
    const spaces = `/proc/${holders[HOSTS.indexOf(host as "h1")]?.pid}/ns`;
    const pids = ownPids ? [`--pid=${spaces}/pid_for_children`] : [];
    return enter([`--net=${spaces}/net`, `--mount=${spaces}/mnt`, ...pids], script);
  };
  for (const [i, host] of HOSTS.entries()) {
    onBridge(
      `ip link add ${host} type veth peer name eth0 netns ${holders[i]?.pid} && ip link set ${host} master lan up`,
    );
    on(host, `ip addr add ${addressOf(host)}/24 dev eth0 && ip link set eth0 addrgenmode none up`);
  }
  return {
    bin,
    on,
    onBridge,
    async close() {
      await Promise.all([lan, ...holders].map((holder) => holder.stdin?.end() && once(holder, "exit")));
      fs.rmSync(bin, { recursive: true });
    },
  };
}

function enter(spaces: readonly string[], script: string): string {
  return execFileSync("nsenter", [...spaces, "sh", "-ec", script], { encoding: "utf8" });
}

/** A shell in new namespaces that runs `script`, and then collects orphans until its input closes. */
function hold(kinds: readonly string[], script: string): Promise<ChildProcess> {
  const whole = `${script}\necho; exec 3<&0; cat <&3 & wait $!`;
  const holder = spawn("unshare", [...kinds, "sh", "-ec", whole], { stdio: ["pipe", "pipe", "inherit"] });
  return new Promise((resolve, reject) => {
    holder.stdout.once("data", () => resolve(holder));
    holder.once("exit", (status) => reject(new Error(`unshare ${kinds.join(" ")} ended with ${status}`)));
  });
}
