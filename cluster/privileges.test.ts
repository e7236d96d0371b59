import { afterEach, expect, it, vi } from "vitest";

const ALL = "1ffffffffff";
const OF_CONTAINER = "a80425fb";
const PROGRAMS = ["/bin/nft", "/bin/nsenter", "/bin/unshare"];
const FEATURE = { name: "cuts", programs: ["nft"], namespaces: ["net"], commands: [], modules: "veth" };

afterEach(() => {
  vi.unstubAllGlobals();
});

/** Imitates a machine on which every trial fails with `stderr`, if that is given. */
async function machine({
  platform = "linux",
  uid = 0,
  bound = ALL,
  files = PROGRAMS,
  stderr = "",
  users = 2 ** 32 - 1,
}) {
  const spawnSync = vi.fn(() => ({ status: stderr === "" ? 0 : 1, stderr }));
  vi.resetModules();
  vi.doMock("node:child_process", () => ({ spawnSync }));
  vi.doMock("which", () => ({ default: { sync: (name) => files.find((file) => file === `/bin/${name}`) } }));
  vi.doMock("node:fs", () => ({
    existsSync: (file) => ["/proc/self/status", ...files].includes(file.replaceAll("\\", "/")),
    readFileSync: (file) =>
      file.endsWith("uid_map")
        ? `  0  0 ${users}\n`
        : `CapEff:\t${uid === 0 ? bound : 0}\nCapBnd:\t${bound}\n`,
  }));
  const { lacksFeature } = await import("./privileges.ts");
  vi.stubGlobal("process", { ...process, platform, getuid: () => uid, env: { PATH: "/bin" } });
  return { spawnSync, lacks: () => lacksFeature(FEATURE) };
}

it("a feature is tried once", async () => {
  const { lacks, spawnSync } = await machine({});
  expect([lacks(), lacks()]).toEqual([undefined, undefined]);
  expect(spawnSync).toHaveBeenCalledOnce();
});

const user = { uid: 1000, stderr: "Operation not permitted", files: ["/bin/sudo"] };

it.each([
  ["macOS", { ...user, platform: "darwin" }, /^cuts need Linux: use --place simulated$/],
  ["a user", user, /: run it with sudo$/],
  ["a user without sudo", { ...user, files: [] }, /: run it as root$/],
  ["a user with user namespaces", { ...user, stderr: "" }, /sudo, or use unshare -Urnm/],
  [
    "a container",
    { ...user, bound: OF_CONTAINER, files: ["/bin/sudo", "/.dockerenv"] },
    /: start .* --privileged$/,
  ],
  ["a confined root", { stderr: "Permission denied" }, /\(Permission denied\): .* outside of this sandbox$/],
  [
    "a small kernel",
    { stderr: "Unknown device type\nmore" },
    /\(Unknown device type\): run modprobe -a veth$/,
  ],
  ["a user namespace", { users: 1, stderr: "Permission denied" }, /outside of this user namespace$/],
  ["Debian", { files: ["/usr/bin/apt-get"] }, /: run apt-get install nftables$/],
  ["another Linux", { files: [] }, /: install what Debian calls nftables$/],
  ["a short PATH", { files: ["/usr/sbin/nft"] }, /: add \/usr\/sbin to the PATH$/],
])("the remedy suits %s", async (_, traits, remedy) => {
  expect((await machine(traits)).lacks()).toMatch(remedy);
});
