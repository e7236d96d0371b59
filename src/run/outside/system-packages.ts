/** Asks the machine's package manager whether a file is somebody else's. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { namesIn, textOf } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";

/** A user's own package often installs into /opt or /usr/local, so only the files in these folders are looked up. */
const OF_SYSTEM = /^(\/usr)?\/(s?bin|lib\w*|share)\//;
/** The commands with which other managers than dpkg name the package of a file, and where they print that name. */
const QUERIES = [
  ["rpm", ["--query", "--queryformat=%{NAME}", "--file"], /^(\S+)$/],
  ["pacman", ["--query", "--quiet", "--owns"], /^(\S+)$/],
  ["apk", ["info", "--who-owns"], /owned by (\S+?)-\d/],
] as const;
/** The files in which a repository declares the packages that it makes. */
const RECIPES = ["*/control", "*.spec", "*nfpm*", "*goreleaser*", "*PKGBUILD", "*APKBUILD", "*Cargo.toml"];

const known = new Map<string, boolean>();

/** Whether a package has installed the file, other than a package of the repository at `top`. `file` is a real path. */
export function isOfSystemPackage(file: string, top: string): boolean {
  if (!OF_SYSTEM.test(file)) return false;
  // macOS lets nobody write to these folders.
  if (process.platform === "darwin") return true;
  const key = JSON.stringify([file, top]);
  if (!known.has(key)) {
    const name = debianPackageOf(file) ?? otherPackageOf(file);
    known.set(key, name !== undefined && !declares(top, name));
  }
  return known.get(key) === true;
}

/** dpkg records the MD5 of each file, so a file that `make install` has overwritten belongs to no package. */
function debianPackageOf(file: string): string | undefined {
  const folder = join(process.env.DPKG_ADMINDIR ?? "/var/lib/dpkg", "info");
  const digest = unlessThrown(() => createHash("md5").update(readFileSync(file)).digest("hex"));
  // A package may know /usr/bin under its old name /bin.
  const lines = [file, file.replace(/^\/usr/, "")].map((path) => `${digest}  ${path.slice(1)}\n`);
  return namesIn(folder)
    .filter((name) => name.endsWith(".md5sums"))
    .find((name) => {
      const sums = textOf(join(folder, name));
      return lines.some((line) => sums?.includes(line));
    })
    ?.replace(/(:.*)?\.md5sums$/, "");
}

function otherPackageOf(file: string): string | undefined {
  for (const [manager, words, pattern] of QUERIES) {
    const { status, stdout } = spawnSync(manager, [...words, file], { encoding: "utf8" });
    if (status === 0) return pattern.exec(stdout.trim())?.[1];
  }
  return undefined;
}

function declares(top: string, name: string): boolean {
  const field = `^[- ]*(package|name|package_name|project_name|pkgname) *[:=] *["']?${name.replace(/[.+]/g, "[$&]")}["']? *$`;
  return spawnSync("git", ["grep", "-qiE", field, "--", ...RECIPES], { cwd: top }).status === 0;
}
