/** The files of this machine that programs need on a host: those named, and what scripts among them import. */
import { createHash } from "node:crypto";
import fs from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, extname, join, relative, resolve, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { resolve as resolveImport } from "import-meta-resolve";
import { code } from "../installation.ts";
import type { Entry } from "./protocol.ts";

/** What belongs to a machine's operating system: a host has its own. */
const SYSTEM = /^\/(?:usr|s?bin|lib\w*|etc|dev|proc|sys|run|snap|nix|var\/(?:lib|log|run)|opt\/homebrew)\//;
const JAVASCRIPT = /\.[cm]?[jt]sx?$/;
/** Scripts that load their neighbours in ways of their own. */
const SCRIPT = /\.(?:py|rb|sh|pl|lua|php|exs)$/;
const RELATIVE = /["'`](\.\.?\/[^"'`\n]*)["'`]/g;
const PACKAGE = /\b(?:from|import|require)\s*\(?\s*["'](((?:@[\w.-]+\/)?\w[\w.-]*)(?:\/[^"'\n]*)?)["']/g;
const ENDINGS = ["", ".js", ".ts", ".tsx", ".json", "/index.js", "/index.ts"];

export function isInside(folder: string, path: string): boolean {
  return folder !== sep && path.startsWith(join(folder, sep));
}

/** Whether a file is the project's, or of this installation. */
export function isOwn(path: string): boolean {
  return isInside(process.cwd(), path) || isInside(fileURLToPath(code.root), path);
}

export function isOfSystem(path: string): boolean {
  return SYSTEM.test(path) && !isOwn(path);
}

/** Undefined also for text that is no path. */
export function statsOf(path: string): fs.Stats | undefined {
  try {
    return fs.statSync(path);
  } catch {
    return undefined;
  }
}

/** Without links among its folders. */
export function plainPath(path: string): string {
  return join(fs.realpathSync(dirname(path)), basename(path));
}

export class Manifest {
  readonly #entries = new Map<string, Entry>();
  readonly #followed = new Set<string>();

  get entries(): Entry[] {
    return [...this.#entries.values()];
  }

  /** A file or directory, and what it needs. */
  add(path: string): void {
    const real = this.#link(path);
    if (real === undefined || !this.#isNew(real)) return;
    const installed = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(real)?.[0];
    // Most of this installation and of its dependencies is for the tester alone.
    if (installed !== undefined && basename(installed) !== "faultline") this.#package(installed);
    this.#tree(real);
    if (JAVASCRIPT.test(real) && (installed === undefined || basename(installed) === "faultline"))
      this.#imports(real);
    if (SCRIPT.test(real) && isOwn(real)) this.#neighbours(dirname(real), extname(real));
  }

  #isNew(key: string): boolean {
    return this.#followed.size < this.#followed.add(key).size;
  }

  /** Keeps a link as one. Returns what it leads to, unless that is missing or the host's own. */
  #link(given: string): string | undefined {
    if (statsOf(given) === undefined) return undefined;
    const [path, real] = [plainPath(given), fs.realpathSync(given)];
    if (path === real) return real;
    const isHosts = isOfSystem(real) && !real.includes("/node_modules/");
    this.#entries.set(path, { path, link: isHosts ? real : relative(dirname(path), real) });
    return isHosts ? undefined : real;
  }

  #tree(path: string, except?: string): void {
    const stats = fs.statSync(path);
    if (stats.isFile() && !this.#entries.has(path)) {
      const hash = createHash("sha256").update(fs.readFileSync(path)).digest("hex");
      this.#entries.set(path, { path, hash, size: stats.size, mode: stats.mode & 0o777 });
    }
    if (!stats.isDirectory() || !this.#isNew(`tree ${path}`)) return;
    for (const name of fs.readdirSync(path).filter((each) => each !== except && each !== ".git")) {
      const inner = this.#link(join(path, name));
      if (inner !== undefined) this.#tree(inner);
    }
  }

  /** Finds imports by patterns, which may find too much but need no parser for each dialect. */
  #imports(file: string): void {
    if (!fs.statSync(file).isFile()) return;
    const text = fs.readFileSync(file, "utf8").replace(/^import type\b[^"']*["'].*/gm, "");
    for (const name of ["package.json", "tsconfig.json"]) this.#nearest(dirname(file), name);
    for (const [, named = ""] of text.matchAll(RELATIVE)) {
      const path = resolve(dirname(file), named);
      const candidates = [...ENDINGS.map((ending) => path + ending), path.replace(/js$/, "ts")];
      const found = candidates.find((each) => statsOf(each)?.isFile());
      if (found !== undefined && !isOfSystem(found)) this.add(found);
    }
    for (const [, specifier = "", name = ""] of text.matchAll(PACKAGE)) {
      this.#installed(name, file);
      const ways = [
        () => createRequire(file).resolve(specifier),
        () => fileURLToPath(resolveImport(specifier, pathToFileURL(file).href)),
      ];
      for (const way of ways) {
        const found = unlessThrown(way);
        if (found?.startsWith(sep)) this.add(found);
      }
    }
  }

  #nearest(folder: string, name: string): void {
    if (fs.existsSync(join(folder, name))) this.add(join(folder, name));
    else if (dirname(folder) !== folder) this.#nearest(dirname(folder), name);
  }

  /** The folder of a package, as Node finds it from `file`. */
  #installed(name: string, file: string): string | undefined {
    const folders = (createRequire(file).resolve.paths(name) ?? []).map((folder) => join(folder, name));
    const found = folders.find((folder) => fs.existsSync(join(folder, "package.json")));
    const real = found && this.#link(found);
    if (real !== undefined) this.#tree(join(real, "package.json"));
    return real;
  }

  /** A whole package, since it may read any of its files, and those that it depends on. */
  #package(folder: string): void {
    const file = join(folder, "package.json");
    if (!fs.existsSync(file) || !this.#isNew(`package ${folder}`)) return;
    this.#tree(folder, "node_modules");
    const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(
      fs.readFileSync(file, "utf8"),
    );
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies })) {
      const found = this.#installed(name, file);
      if (found !== undefined) this.#package(found);
    }
  }

  /** Adds the neighbouring files in the same language, and Python's packages. */
  #neighbours(folder: string, extension: string): void {
    for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (entry.isFile() && path.endsWith(extension)) this.#tree(path);
      if (entry.isDirectory() && fs.existsSync(join(path, `__init__${extension}`)))
        this.#neighbours(path, extension);
    }
  }
}

function unlessThrown(find: () => string): string | undefined {
  try {
    return find();
  } catch {
    return undefined;
  }
}
