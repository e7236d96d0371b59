/** Imports the files of one project with jiti, and remembers what it takes to load them again. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { normalize, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { createJiti, type Jiti, type TransformOptions } from "jiti";
import * as checkers from "../../checkers/index.ts";
import { cached } from "../../cluster/simulator/node/modules/cache.ts";
import type { How } from "../../cluster/simulator/node/modules/linker.ts";
import { LoadEffects } from "./load-effects.ts";

const { version } = createRequire(import.meta.url)("jiti/package.json") as { version: string };

export class Importer {
  /** The files' imports of the package resolve to this installation, whether or not their folder has another. */
  readonly shared: { readonly [specifier: string]: object };
  /** The files that jiti compiles. It leaves the others to Node. */
  readonly transpiled = new Set<string>();
  readonly effects = new LoadEffects();
  /** The default exports, by file. */
  readonly exported = new Map<string, unknown>();
  readonly #jiti: Jiti;
  readonly #code = new Map<string, string>();
  readonly #urls = new Map<string, string>();

  constructor(faultline: object) {
    this.shared = { faultline, "faultline/checkers": checkers };
    const options = { fsCache: false, interopDefault: true, virtualModules: this.shared };
    const compiler = createJiti(import.meta.url, options);
    const transform = (given: TransformOptions): { code: string } => {
      const { async = false } = given;
      // jiti writes slashes on Windows too.
      const filename = normalize(given.filename ?? "");
      // Loading the compiler takes longer than a short run, and each thread would do it.
      const code = cached(["jiti", version, JSON.stringify(given)], () => compiler.transform(given));
      this.transpiled.add(filename);
      this.#code.set(`${async} ${filename}`, code);
      return { code };
    };
    this.#jiti = createJiti(import.meta.url, { ...options, transform });
  }

  async importDefault(file: string): Promise<unknown> {
    const filename = fileURLToPath(this.#jiti.esmResolve(resolve(file)));
    const exported = await this.effects.first(() => this.#jiti.import(filename, { default: true }));
    this.exported.set(filename, exported);
    return exported;
  }

  /** The body of jiti's module wrapper. */
  transpile(filename: string, async: boolean): string {
    return (
      this.#code.get(`${async} ${filename}`) ??
      this.#jiti.transform({
        filename,
        source: readFileSync(filename, "utf8"),
        ts: /ts$/.test(filename),
        async,
      })
    );
  }

  /** A URL. Throws as Node does. */
  resolve(specifier: string, parent: string, how: How): string {
    const key = `${how}\0${parent}\0${specifier}`;
    const options = { parentURL: pathToFileURL(parent).href, conditions: ["node", how] };
    // Only jiti's own file decides whether "./a.js" may mean a.ts, and where `require` looks.
    const url = this.#urls.get(key) ?? createJiti(parent, { fsCache: false }).esmResolve(specifier, options);
    this.#urls.set(key, url);
    return url;
  }
}
