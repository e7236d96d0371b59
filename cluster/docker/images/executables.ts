/** Whether a container can run the programs that it gets from this machine. */
import { join, posix } from "node:path";
import { allows, headOf } from "../../files.ts";

/** Docker's names for the machines of ELF. */
const MACHINES: { readonly [machine: number]: string } = {
  3: "386",
  21: "ppc64le",
  22: "s390x",
  40: "arm",
  62: "amd64",
  183: "arm64",
  243: "riscv64",
};
/** The 32-bit programs that an architecture also runs. */
const NARROWER: { readonly [architecture: string]: string } = { amd64: "386", arm64: "arm" };
/** A universal binary begins like a Java class, but has a small count where that has its version. */
const MACH_O = /^(c[ef]faedfe|cafeba(be|bf)0000000)/;

/** What a binary was built for, unless Linux on one of these architectures runs it. Undefined for any other file. */
export function foreignPlatform(file: string, architectures: readonly string[]): string | undefined {
  const head = headOf(file, 20);
  if (head?.length !== 20) return undefined;
  const magic = head.toString("hex");
  if (MACH_O.test(magic)) return "macOS";
  if (magic.startsWith("4d5a") && head.includes(0)) return "Windows";
  if (!magic.startsWith("7f454c46")) return undefined;
  const machine = MACHINES[head[5] === 2 ? head.readUInt16BE(18) : head.readUInt16LE(18)];
  const fits = architectures.some((each) => each === machine || NARROWER[each] === machine);
  return machine === undefined || fits ? undefined : `Linux on ${machine}`;
}

interface Contents {
  /** Paths of this machine by their path in the container. */
  readonly copy: { readonly [path: string]: string };
  /** The first words of its commands. */
  readonly programs: readonly string[];
  readonly workdir: string;
}

/**
 * Names the first copied program that cannot run there: one that a command starts, or that is copied by itself. The
 * rest of a folder may well be for other machines.
 */
export function foreignProgram(
  { copy, programs, workdir }: Contents,
  architectures: readonly string[],
): string | undefined {
  for (const [path, source] of Object.entries(copy)) {
    const started = programs.flatMap((word) => {
      if (!word.includes("/")) return word === posix.basename(path) ? source : [];
      const within = posix.relative(path, posix.resolve("/", workdir, word));
      return within.startsWith("..") ? [] : join(source, within);
    });
    // The assemblies of .NET look like programs for Windows.
    const isProgram = path !== source && allows(source, "X_OK") && !/\.(dll|exe)$/.test(path);
    for (const file of isProgram ? [source, ...started] : started) {
      const platform = foreignPlatform(file, architectures);
      if (platform !== undefined)
        return `${file} is a program for ${platform}, and its container runs Linux on ${architectures[0]}`;
    }
  }
  return undefined;
}
