/** `npm ci` chooses the binaries of a platform from the lock file alone, so an incomplete entry installs on every machine. */
import { expect, it } from "vitest";
import lock from "../package-lock.json" with { type: "json" };

interface Entry {
  readonly integrity?: string;
  readonly resolved?: string;
  readonly link?: boolean;
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly libc?: readonly string[];
}

const downloaded = Object.entries<Entry>(lock.packages).filter(
  ([path, { link }]) => path.includes("node_modules/") && !link,
);
const pathsWhere = (isWrong: (entry: Entry, path: string) => boolean): string[] =>
  downloaded.filter(([path, entry]) => isWrong(entry, path)).map(([path]) => path);

const BINARY = /[/-](aix|android|darwin|\w+bsd|linux|openharmony|sunos|win32)-[\w-]+$/;

it("limits each binary to its operating system and processor", () => {
  expect(pathsWhere((_, path) => BINARY.test(path))).toContain("node_modules/@esbuild/linux-x64");
  expect(pathsWhere(({ os, cpu }, path) => BINARY.test(path) && !(os && cpu))).toEqual([]);
});

it("limits binaries that exist for both musl and glibc to their C library", () => {
  const hasTwin = (path: string): boolean => `${path.replace(/-(gnu|musl)$/, "")}-musl` in lock.packages;
  expect(pathsWhere((_, path) => hasTwin(path))).toContain("node_modules/@biomejs/cli-linux-x64");
  expect(
    pathsWhere(
      ({ libc }, path) => hasTwin(path) && `${libc}` !== (path.endsWith("-musl") ? "musl" : "glibc"),
    ),
  ).toEqual([]);
});

it("has a checksum for each package, and names no registry", () => {
  expect(pathsWhere(({ integrity, resolved }) => integrity === undefined || resolved !== undefined)).toEqual(
    [],
  );
});

it("leaves buf to npm run generate, which downloads it", () => {
  expect(pathsWhere((_, path) => /@bufbuild\/buf(-|$)/.test(path))).toEqual([]);
});
