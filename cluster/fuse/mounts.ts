/** What of a run is mounted, and whether this machine lets anything be. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { lacksFeature } from "../privileges.ts";

const MOUNTS = "/proc/self/mountinfo";
/** The modification time that marks a copy of a project's file. Until the file is written, no fault damages it. */
export const INSTALLED = new Date("2001-02-03T04:05:06Z");

/** The arguments of `mount`, before the directory, for a disk that is served through descriptor 3. */
export const MOUNTING: readonly string[] =
  "-i -n -t fuse -o fd=3,rootmode=40755,user_id=0,group_id=0,allow_other,default_permissions faultline".split(
    " ",
  );

/** Why this machine lets no program serve a disk, and what would help; undefined if it does. */
export function lacksFuse(): string | undefined {
  return lacksFeature({
    name: "disk faults",
    programs: ["mount"],
    namespaces: ["mount"],
    // Opening a missing device for writing would create a file.
    commands: [": </dev/fuse", `mount ${MOUNTING.join(" ")} /tmp 3<>/dev/fuse`],
    modules: "fuse",
    device: "/dev/fuse",
  });
}

/** Mount points in a directory, the innermost first. */
export function mountsIn(directory: string): string[] {
  if (!fs.existsSync(MOUNTS)) return [];
  return fs
    .readFileSync(MOUNTS, "utf8")
    .split("\n")
    .map((line) =>
      (line.split(" ")[4] ?? "").replace(/\\(\d{3})/g, (_, octal) =>
        String.fromCharCode(Number.parseInt(octal, 8)),
      ),
    )
    .filter((path) => path.startsWith(`${directory}/`))
    .reverse();
}

/**
 * Unmounts everything below a directory. Pending requests are aborted first, so this works even if the program that
 * served the mounts is dead or hangs.
 */
export async function unmountAll(directory: string): Promise<void> {
  for (const path of mountsIn(directory)) {
    const words = ["--internal-only", "--no-canonicalize", "--no-mtab", "--force", "--lazy", path];
    await once(spawn("umount", words, { stdio: "ignore" }), "close");
  }
}
