/**
 * The modules of a guest that runs in an image. The guest knows a module by its path in the image. It is compiled under
 * its path in the project, which stack traces, coverage and source maps need.
 */

import { isBuiltin } from "node:module";
import { basename, dirname, extname, join, resolve } from "node:path/posix";
import { unlessThrown } from "../../../../core/attempt.ts";
import { contentsOf, find, type ImageFolder, sourceOf, walk } from "../../../services/image/tree.ts";
import { realPath, seenFrom } from "../../../services/start/files.ts";
import { packageAt, upwards } from "../../../services/start/packages.ts";
import { guestPath } from "../../files/host-paths.ts";
import { fileURLToPath } from "../paths.ts";
import type { How } from "./linker.ts";
import { type Compiled, PLAIN, type Sources } from "./sources.ts";
import { type Dialect, prefersTypeScript, runnerCandidates } from "./typescript.ts";

export type ModuleSources = Pick<Sources, keyof Sources> & {
  /** The file of this machine behind a module. */
  local?(file: string): string;
};

const ENDINGS = [".js", ".json", ".node"];

/** For each image, its paths by the files and installed folders of this machine that they show. */
const places = new WeakMap<ImageFolder, ReadonlyMap<string, string>>();

export class ImageSources implements ModuleSources {
  readonly addons: Sources["addons"];
  readonly counters: Sources["counters"];
  readonly #sources: Sources;
  readonly #image: ImageFolder;
  /** The files of this machine behind the modules of packages, whose folders need not be listed for that. */
  readonly #packaged = new Map<string, string>();

  constructor(sources: Sources, image: ImageFolder) {
    this.addons = sources.addons;
    this.counters = sources.counters;
    this.#sources = sources;
    this.#image = image;
  }

  local(file: string): string {
    return this.#packaged.get(file) ?? guestPath(sourceOf(this.#image, file) ?? file);
  }

  replacement(specifier: string, main: string): string | undefined {
    const file = this.#sources.replacement(specifier, this.local(main));
    if (file !== undefined) this.#packaged.set(file, file);
    return file;
  }

  resolve(specifier: string, parent: string, how: How, dialect = PLAIN): string {
    if (isBuiltin(specifier)) return this.#sources.resolve(specifier, parent, how);
    const name = specifier.startsWith("file:") ? fileURLToPath(specifier) : specifier;
    const from = (local: string): string =>
      this.#inImage(this.#sources.resolve(specifier, local, how, this.#localDialect(dialect)));
    if (!/^(\.\.?(\/|$)|\/)/.test(name)) {
      const packages = this.#packaged.has(parent) ? undefined : this.#packagesWith(name, parent);
      return from(packages === undefined ? this.local(parent) : join(packages, "..", basename(parent)));
    }
    const path = resolve(dirname(parent), name);
    if (this.#packaged.has(path)) return path;
    const isWithinPackage = name[0] === "." && this.#packaged.has(parent);
    const packaged = isWithinPackage ? unlessThrown(() => from(this.local(parent))) : undefined;
    const prefersTypes = prefersTypeScript(parent, dialect);
    const isTyped = dialect.runner !== undefined || prefersTypes;
    const file = packaged ?? this.#fileAt(name.endsWith("/") ? `${path}/` : path, how, isTyped, prefersTypes);
    if (file !== undefined) return file;
    if (find(this.#image, path).isOfBase) return from(parent);
    throw Object.assign(new Error(`Cannot find module '${specifier}' from ${dirname(parent)} of the image`), {
      code: how === "import" ? "ERR_MODULE_NOT_FOUND" : "MODULE_NOT_FOUND",
    });
  }

  read(file: string): string {
    const entry = this.#packaged.has(file) ? undefined : find(this.#image, file).entry;
    const isInline = entry?.kind === "file" && typeof entry.source !== "string";
    return isInline ? contentsOf(entry).toString() : this.#sources.read(this.local(file));
  }

  compile(file: string, text: string, dialect: Dialect): Compiled {
    const local = this.local(file);
    const own = this.#localDialect(dialect);
    if (this.#packaged.has(file)) return this.#sources.compile(local, text, own);
    const { type } = seenFrom(this.#image, () => packageAt(dirname(file))).manifest;
    const inImage = { path: file, type: String(type) };
    return this.#sources.compile(extname(local) === extname(file) ? local : file, text, { ...own, inImage });
  }

  #localDialect(dialect: Dialect): Dialect {
    return { ...dialect, tsconfig: dialect.tsconfig && this.local(dialect.tsconfig) };
  }

  /** The folder of this machine behind the nearest `node_modules` that has the package. */
  #packagesWith(name: string, parent: string): string | undefined {
    const [top = ""] = /^(@[^/]+\/)?[^/]+/.exec(name) ?? [];
    const folder = upwards(dirname(parent))
      .map((each) => join(each, "node_modules"))
      .find((each) => find(this.#image, join(each, top), false).entry !== undefined);
    return folder && sourceOf(this.#image, folder) && this.local(folder);
  }

  /** As Node finds a file by its path, or a runner if the program `isTyped`. */
  #fileAt(path: string, how: How, isTyped: boolean, prefersTypes: boolean): string | undefined {
    const image = this.#image;
    const isFile = (file: string): boolean => !file.endsWith("/") && find(image, file).entry?.kind === "file";
    const named = (base: string): string[] => ENDINGS.map((ending) => base + ending);
    const hasManifest = isFile(join(path, "package.json"));
    const main = hasManifest ? seenFrom(image, () => packageAt(path)).manifest.main : undefined;
    const start = typeof main === "string" ? [join(path, main)] : [];
    const required = [path, ...named(path), ...start.flatMap((each) => [each, ...named(each)])];
    const usual =
      how === "import"
        ? [path]
        : [...required, ...[...start, path].flatMap((each) => named(join(each, "index")))];
    const typed = isTyped ? runnerCandidates(path) : [];
    const file = (prefersTypes ? [...typed, ...usual] : [...usual, ...typed]).find(isFile);
    return file && find(image, file).path;
  }

  /** A file that the image does not have, such as a package further up, keeps its path. */
  #inImage(local: string): string {
    const known = places.get(this.#image) ?? placesOf(this.#image);
    places.set(this.#image, known);
    const shown = upwards(local).find((each) => known.has(each));
    const file = shown === undefined ? local : known.get(shown) + local.slice(shown.length);
    if (shown !== local) this.#packaged.set(file, local);
    return file;
  }
}

function placesOf(image: ImageFolder): ReadonlyMap<string, string> {
  const all = new Map<string, string>();
  for (const [path, entry] of walk(image)) {
    if (entry.kind === "file" && typeof entry.source === "string") all.set(guestPath(entry.source), path);
    if (entry.kind === "directory" && entry.installed) all.set(guestPath(realPath(entry.installed)), path);
  }
  return all;
}
