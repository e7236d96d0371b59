/** The functions and source lines of an executable or a shared library. */
import { readFileSync, statSync } from "node:fs";
import { functionAt, type Section, sectionsOf } from "../../../elf.ts";
import { spawnOnHost } from "../../host-process.ts";
import { type FrameEntry, frameEntryAt } from "./call-frames.ts";

export interface SourceLine {
  readonly name: string;
  /** "file:line" */
  readonly position: string;
}

const ADDR2LINE_TIMEOUT_MS = 20_000;
/** By file and addresses. The shrinker repeats one crash many times. */
const knownLines = new Map<string, string>();

export class NativeBinary {
  readonly #path: string;
  readonly #file: Buffer;
  readonly #sections: readonly Section[];

  /** Throws unless the file can be read as ELF. */
  constructor(path: string) {
    this.#path = path;
    this.#file = readFileSync(path);
    this.#sections = sectionsOf(this.#file);
  }

  /** The address that the file's own tables use for the code at an offset in the file. */
  addressOf(offset: number): number {
    const section = this.#sections.find(
      ({ isCode, start, size }) => isCode && start <= offset && offset < start + size,
    );
    return section ? section.address + offset - section.start : offset;
  }

  frameEntryAt(address: number): FrameEntry | undefined {
    const table = this.#sections.find(({ name }) => name === ".eh_frame");
    return (
      table &&
      frameEntryAt(this.#file.subarray(table.start, table.start + table.size), table.address, address)
    );
  }

  functionAt(address: number): string | undefined {
    const symbol = functionAt(this.#file, address);
    return symbol && demangled(symbol);
  }

  /**
   * The lines of each address, those of inlined functions first. They come from `addr2line`, which also finds the debug
   * information of a distribution's packages. Without that program or that information, an address has none.
   */
  linesAt(addresses: readonly number[]): SourceLine[][] {
    const words = addresses.map((address) => address.toString(16));
    const { size, mtimeMs } = statSync(this.#path);
    const key = [size, mtimeMs, ...words].join();
    const output = knownLines.get(key) ?? addr2line(this.#path, words);
    knownLines.set(key, output);
    const parts = output.split(/^0x[\da-f]+\n/m).slice(1);
    return addresses.map((_, i) =>
      Array.from(parts[i]?.matchAll(/^(.+)\n([^?\n].*:[1-9]\d*)(?: \(.*\))?$/gm) ?? [], (found) => ({
        name: found[1] as string,
        position: found[2] as string,
      })),
    );
  }
}

/** Empty if the program is not installed. */
function addr2line(path: string, addresses: readonly string[]): string {
  const settings = { encoding: "utf8", timeout: ADDR2LINE_TIMEOUT_MS } as const;
  return spawnOnHost("addr2line", ["-afiC", "-e", path, ...addresses], settings).stdout ?? "";
}

/** The name of a function of C++ or Rust without its types and its hash, and without a compiler's suffix such as `.cold`. */
export function demangled(symbol: string): string {
  let rest = /^_Z(?:NK?|L)?(\d.*)/.exec(symbol)?.[1];
  if (rest === undefined) return symbol.replace(/(?<=.)(?:\.(?:cold|part|isra|constprop|lto_priv)|@).*/, "");
  const parts: string[] = [];
  do {
    const digits: string = String(Number.parseInt(rest, 10));
    parts.push(rest.slice(digits.length, digits.length + Number(digits)));
    rest = rest.slice(digits.length + Number(digits)).replace(/^L/, "");
  } while (symbol.startsWith("_ZN") && /^\d/.test(rest));
  return parts.filter((part) => !/^h[\da-f]{16}$/.test(part)).join("::");
}
