/** `doctor --hosts` in pods and containers, which namespaces and a bounding set of capabilities imitate. */
import fs from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { background } from "../../src/cli/testing/background-command.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { quoted } from "../shell.ts";

const USUAL = ["chown", "dac_override", "fowner", "kill", "setgid", "setuid", "setpcap", "sys_chroot"];
const ADMIN = ["net_admin", "sys_admin"];
const ALL = [...USUAL, ...ADMIN, "sys_ptrace"];
const USERS = "control of nodes that do not run as root";
const { home } = folder("cluster/ssh/testdata/register");

/** Runs a command on a host that has no /dev/fuse, and cannot write its sysctls and cgroups. */
function onHost(line: string, { capabilities = ALL, readOnly = "", isPod = true, user = 0 }) {
  const script = `cd / && ip link set lo up
    for folder in /run /tmp; do mount -n -t tmpfs own $folder; done
    mkdir -p /run/dev/shm && touch /run/.containerenv
    for name in null urandom; do touch /run/dev/$name && mount -n --bind /dev/$name /run/dev/$name; done
    mount -n --rbind /run/dev /dev && mount -n --bind -o ro /proc/sys /proc/sys && mount -n -t tmpfs -o ro own /sys/fs/cgroup
    for folder in ${readOnly}; do mount -n -o remount,bind,ro $folder; done
    umount -n /etc/hosts 2>/dev/null || :
    unset TMPDIR KUBERNETES_SERVICE_HOST
    ${isPod ? "KUBERNETES_SERVICE_HOST=127.0.0.1" : ""} setpriv --reuid ${user} --no-new-privs --inh-caps -all --bounding-set -all,+${capabilities.join(",+")} sh`;
  const words = ["unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "sh", "-ec", script];
  fs.writeFileSync(join(home, "enter"), `exec ${quoted(words)}`);
  return background([...line.split(" "), "--hosts", "h", "--ssh-command", "sh enter"], home).ended;
}

const lacks = (text: RegExp) => ({ lacks: expect.stringMatching(text) });

it.each([
  [{ capabilities: USUAL }, { nodes: lacks(/NET_ADMIN, SYS_ADMIN: .*securityContext[^,]*$/) }],
  [{ capabilities: ADMIN, isPod: false }, { nodes: lacks(/with --cap-add=SYS_CHROOT$/) }],
  [{ user: 65_534 }, { nodes: lacks(/runAsUser/) }],
  [{ readOnly: "/tmp" }, { nodes: lacks(/read-only; mount a writable volume/) }],
  [
    { capabilities: [...USUAL, ...ADMIN] },
    { [USERS]: lacks(/capability SYS_PTRACE/), "disk faults": lacks(/fuse.*securityContext\.privileged/) },
  ],
  [{ readOnly: "/run" }, { nodes: { has: expect.any(String) }, [USERS]: { has: "" } }],
])("says what is true of %j", async (traits, features) => {
  const { stdout } = await onHost("doctor --json", traits);
  expect(JSON.parse(stdout).hosts).toMatchObject([{ features }]);
});

it("runs the faults that doctor has promised in a pod", async () => {
  const faults = ["delay", "clock", "pause"];
  const value = { target: "all", delayMs: 20, jitterMs: 0, kind: "jump-forward", byMs: 500 };
  const script = faults.flatMap((fault, i) => [
    { at: 2 * i, f: `start-${fault}`, value },
    { at: 2 * i + 1, thread: 0, f: "write", key: "r0", value: i },
    { at: 2 * i + 2, f: `heal-${fault}` },
  ]);
  fs.writeFileSync(join(home, "script.json"), JSON.stringify({ faults, script }));
  const traits = { capabilities: [...USUAL, ...ADMIN], readOnly: "/run" };
  const ended = await onHost("run --system etcd -w register --nodes 2 --plan script.json -s 1", traits);
  expect(ended.status, ended.output).toBe(0);
});
