/**
 * `node:module` of one set of modules. `require` takes the same steps as in Node, each through the property that hooks
 * replace: `require`, `_load`, `_resolveFilename`, `load`, `_extensions` and `_compile`.
 */

import { createRequire, isBuiltin } from "node:module";
import { unlessThrown } from "../../../../core/attempt.ts";
import { hostPath } from "../../files/host-paths.ts";
import type { Method } from "../current.ts";
import type { Guest } from "../guest.ts";
import type { Paths } from "../paths.ts";
import { withReviewed } from "../review/exports.ts";

interface CommonJsModule {
  id: string;
  path: string;
  filename: string | null;
  paths: string[];
  parent: CommonJsModule | null | undefined;
  children: CommonJsModule[];
  exports: unknown;
  loaded: boolean;
  require(request: string): unknown;
  load(file: string): void;
  _compile(text: string, file: string): unknown;
}

type Parent = Partial<CommonJsModule> | null | undefined;
type Extension = (module: CommonJsModule, file: string) => void;

export interface ModuleClass {
  new (id?: string, parent?: Parent): CommonJsModule;
  readonly prototype: CommonJsModule;
  readonly _cache: { [file: string]: CommonJsModule };
  readonly _extensions: { [ending: string]: Extension };
  wrapper: string[];
  wrap(text: string): string;
  _load(request: string, parent: Parent, isMain?: boolean): unknown;
  _resolveFilename(request: string, parent: Parent, isMain?: boolean, options?: { paths?: string[] }): string;
  _nodeModulePaths(directory: string): string[];
  createRequire(from: string | URL): (request: string) => unknown;
}

/** What modules need of their process. */
export interface ModuleOwner extends Pick<Guest, "globals" | "cwd" | "refuse"> {
  readonly process: {
    readonly env: NodeJS.ProcessEnv;
    readonly argv: readonly string[];
    mainModule?: unknown;
  };
}

/** What the steps do unless they are replaced. */
export interface Steps {
  /** An absolute path, or "node:" and a name. Throws as Node does. */
  resolve(request: string, parent: string): string;
  builtin(name: string): unknown;
  read(file: string): string;
  /** The function of Node's module wrapper, or the exports of an ES module. */
  compile(text: string, file: string): { readonly wrapper: Method } | { readonly exports: unknown };
  importFrom(file: string): (specifier: unknown) => Promise<object>;
  /** Runs the body of a module. */
  during(file: string, body: () => void): void;
  addon(file: string): unknown;
  mapStacks(): void;
  /** `module.register`. */
  register(specifier: unknown): void;
}

const WRAPPER = ["(function (exports, require, module, __filename, __dirname) { ", "\n});"];
const USUAL_ENDINGS = [".js", ".json", ".node"];
/** Imports are always live, and each file is compiled once anyway. */
const IDLE = [
  "syncBuiltinESMExports",
  "flushCompileCache",
  "getCompileCacheDir",
  "findSourceMap",
  "_initPaths",
];

export function createModuleClass(owner: ModuleOwner, naming: Paths, steps: Steps): ModuleClass {
  const { globals } = owner;
  const { basename, delimiter, dirname, fileURLToPath, isAbsolute, join, resolve } = naming;
  // No class: programs call it on objects of their own.
  const Module = function Module(this: CommonJsModule, id = "", parent?: CommonJsModule) {
    this.id = id;
    this.path = dirname(id);
    this.exports = new globals.Object();
    this.filename = null;
    this.loaded = false;
    this.children = [];
    this.paths = [];
    this.parent = parent;
    parent?.children?.push(this);
  } as unknown as ModuleClass;

  function requireOf(module: CommonJsModule): (request: string) => unknown {
    const find = (request: string, options?: { paths?: string[] }): string =>
      Module._resolveFilename(request, module, false, options);
    find.paths = (request: string) =>
      createRequire(hostPath(fileOf(module)))
        .resolve.paths(request)
        ?.map(naming.fromHost) ?? null;
    const require = (request: string): unknown => module.require(request);
    const { _cache: cache, _extensions: extensions } = Module;
    return Object.assign(require, { resolve: find, cache, extensions, main: owner.process.mainModule });
  }

  const fileOf = (module: Parent): string => module?.filename ?? join(owner.cwd, "[eval]");
  const wrap = (text: string): string => Module.wrapper[0] + text + Module.wrapper[1];

  /** In the first of `directories` that has it, with any ending that a hook has added. */
  function findIn(request: string, directories: readonly string[]): string | undefined {
    const added = Object.keys(Module._extensions).filter((ending) => !USUAL_ENDINGS.includes(ending));
    const endings = ["", ...added, ...added.map((ending) => `/index${ending}`)];
    for (const directory of directories)
      for (const ending of endings) {
        try {
          return steps.resolve(resolve(owner.cwd, directory, request + ending), fileOf(undefined));
        } catch {}
      }
    return undefined;
  }

  Object.assign(Module.prototype, {
    require(this: CommonJsModule, request: string): unknown {
      return Module._load(String(request), this, false);
    },
    load(this: CommonJsModule, file: string): void {
      this.filename = file;
      this.paths = Module._nodeModulePaths(dirname(file));
      const name = basename(file);
      let ending = ".js";
      for (let dot = name.lastIndexOf("."); dot > 0; dot = name.lastIndexOf(".", dot - 1))
        if (name.slice(dot) in Module._extensions) ending = name.slice(dot);
      steps.during(file, () => Module._extensions[ending]?.(this, file));
      this.loaded = true;
    },
    _compile(this: CommonJsModule, text: string, file: string): unknown {
      const isUsual = Module.wrap === wrap && WRAPPER.every((part, i) => Module.wrapper[i] === part);
      const code = isUsual
        ? steps.compile(text, file)
        : { wrapper: globals.eval(`${Module.wrap(text)}\n//# sourceURL=${file}`) as Method };
      if ("exports" in code) return void Object.assign(this, code);
      const { exports } = this;
      return code.wrapper.call(
        exports,
        exports,
        requireOf(this),
        this,
        file,
        dirname(file),
        steps.importFrom(file),
      );
    },
  });

  const idle = Object.fromEntries(IDLE.map((name) => [name, () => {}]));
  return Object.assign(withReviewed(owner, "module", Module), idle, {
    Module,
    wrap,
    wrapper: [...WRAPPER],
    globalPaths: [],
    enableCompileCache: () => ({ status: 0 }),
    setSourceMapsSupport: (enabled: boolean) => enabled && steps.mapStacks(),
    register: steps.register,
    runMain: (file = String(owner.process.argv[1])) => Module._load(file, null, true),
    createRequire(from: string | URL) {
      const path = String(from).startsWith("file:") ? fileURLToPath(from) : String(from);
      const filename = path.endsWith("/") ? `${path}index.js` : path;
      const paths = Module._nodeModulePaths(dirname(filename));
      return requireOf(Object.assign(new Module(filename), { filename, paths }));
    },
    _preloadModules(requests: readonly string[] = []) {
      for (const request of requests) Module._load(request, undefined);
    },
    _cache: Object.create(null),
    _pathCache: Object.create(null),
    _extensions: Object.assign(Object.create(null), {
      ".js": (module, file) => module._compile(steps.read(file), file),
      ".json": (module, file) => Object.assign(module, { exports: globals.JSON.parse(steps.read(file)) }),
      ".node": (module, file) => Object.assign(module, { exports: steps.addon(file) }),
    } satisfies ModuleClass["_extensions"]),
    _nodeModulePaths: (directory: string) => [...nodeModulePaths(resolve(owner.cwd, directory), naming)],
    _resolveLookupPaths(request: string, parent: Parent): string[] | null {
      if (isBuiltin(request)) return null;
      return /^\.\.?(\/|$)/.test(request) ? [dirname(fileOf(parent))] : [...(parent?.paths ?? [])];
    },
    _findPath: (request: string, paths?: string[]) => findIn(request, paths?.length ? paths : ["."]) ?? false,
    _resolveFilename(
      request: string,
      parent: Parent,
      _isMain?: boolean,
      options?: { paths?: string[] },
    ): string {
      const from = fileOf(parent);
      if (options?.paths !== undefined) {
        // The folders may be an image's, which Node itself does not see.
        const parents = isBuiltin(request)
          ? []
          : options.paths.map((path) => resolve(owner.cwd, path, "[eval]"));
        const [file] = parents.flatMap((each) => unlessThrown(() => steps.resolve(request, each)) ?? []);
        if (file?.startsWith("/")) return file;
        const paths = options.paths.map((path) => hostPath(resolve(owner.cwd, path)));
        return naming.fromHost(createRequire(hostPath(from)).resolve(hostPath(request), { paths }));
      }
      try {
        const file = steps.resolve(request, from);
        return file.startsWith("node:") && isBuiltin(request) ? request : file;
      } catch (error) {
        const usual = nodeModulePaths(dirname(from), naming);
        const others = [...(parent?.paths ?? []), ...(owner.process.env.NODE_PATH?.split(delimiter) ?? [])];
        const directories = /^[./]/.test(request)
          ? [dirname(from)]
          : others.filter((path) => !usual.includes(path));
        const file = findIn(request, directories);
        if (file === undefined) throw error;
        return file;
      }
    },
    _load(request: string, parent: Parent, isMain = false): unknown {
      const file = Module._resolveFilename(request, parent, isMain);
      const known = Module._cache[file];
      if (known !== undefined) return known.exports;
      if (!isAbsolute(file)) return steps.builtin(file);
      const module = new Module(file, parent);
      if (isMain) owner.process.mainModule = Object.assign(module, { id: "." });
      Module._cache[file] = module;
      try {
        module.load(file);
      } catch (error) {
        delete Module._cache[file];
        throw error;
      }
      return module.exports;
    },
  });
}

const searched = new Map<string, readonly string[]>();

/** Where packages are looked for from a directory. */
function nodeModulePaths(directory: string, naming: Paths): readonly string[] {
  const { basename, dirname, join } = naming;
  let paths = searched.get(directory);
  if (paths === undefined) {
    const own = basename(directory) === "node_modules" ? [] : [join(directory, "node_modules")];
    paths = directory === dirname(directory) ? own : [...own, ...nodeModulePaths(dirname(directory), naming)];
    searched.set(directory, paths);
  }
  return paths;
}
