/** The environment of the commands in a checkout, in which no variable leads into the working tree. */
import fs from "node:fs";
import { basename, delimiter, dirname, isAbsolute, join } from "node:path";
import { headOf, isFile, namesIn, plainTextOf, statsOf } from "../../cluster/files.ts";
import { quoted } from "../../cluster/shell.ts";
import type { Relocation } from "./relocation.ts";

/** These lead to the user's credentials, caches and settings, and to no code, even if those lie in the working tree. */
const PERSONAL = [
  /^(HOME|TE?MP(DIR)?|KUBECONFIG|NETRC|DOCKER_(CONFIG|HOST)|XDG_.*|GIT_(CONFIG.*|SSH.*|ASKPASS|CEILING_.*))$/,
  /(CACHE|CERTS?|CA_BUNDLE|CREDENTIALS|USERCONFIG)(_DIR|_FILE|_FOLDER|_PATH)?$/i,
];
/** The lists of folders in which programs and modules are looked up by name. */
const SEARCHED = /^(PATH|NODE_PATH|PYTHONPATH|RUBYLIB|PERL5LIB|LD_LIBRARY_PATH)$/i;

/** A build may need tools that the user keeps in a folder which Git ignores. A test must not run anything from there. */
export type Purpose = "build" | "test";

/** These folders have thousands of programs, which take long to examine. */
function isOfSystem(folder: string): boolean {
  return /^(\/usr)?\/(s?bin|lib(64)?)\/?$/.test(folder);
}

/** Returns the variables that differ from those of this process. `folder` is emptied, and gets the files that they need. */
export function variablesFor(purpose: Purpose, relocation: Relocation, folder: string): NodeJS.ProcessEnv {
  fs.rmSync(folder, { recursive: true, force: true });
  let overlays = 0;
  const searched = (name: string, entry: string): string[] => {
    if (!isAbsolute(entry)) return [entry];
    const overlay = new Overlay(join(folder, `${overlays++}`), relocation, name.toUpperCase() === "PATH");
    return overlay.around(entry, purpose);
  };
  const relocated = (name: string, value: string): string =>
    SEARCHED.test(name)
      ? value
          .split(delimiter)
          .flatMap((entry) => searched(name, entry))
          .join(delimiter)
      : relocation.text(value, (path) => !statsOf(path)?.isSocket());
  const changed = Object.entries(process.env).flatMap(([name, value = ""]) => {
    const own = PERSONAL.some((pattern) => pattern.test(name)) ? value : relocated(name, value);
    return own === value ? [] : [[name, own]];
  });
  return Object.fromEntries(changed);
}

/** A folder on a search path that hides those entries of another folder which lead into the working tree. */
class Overlay {
  readonly #folder: string;
  readonly #relocation: Relocation;
  readonly #hasPrograms: boolean;

  constructor(folder: string, relocation: Relocation, hasPrograms: boolean) {
    this.#folder = folder;
    this.#relocation = relocation;
    this.#hasPrograms = hasPrograms;
  }

  /** Returns the folders that take the place of `entry` on the search path. */
  around(entry: string, purpose: Purpose): string[] {
    const moved = this.#relocation.path(entry);
    const own = (): string[] => (fs.existsSync(this.#folder) ? [this.#folder] : []);
    if (moved === undefined) {
      if (!isOfSystem(entry)) for (const name of this.#namesIn(entry)) this.#hide(entry, name, purpose);
      return [...own(), entry];
    }
    if (!this.#hasPrograms) return [moved];
    if (purpose === "build" || entry === dirname(process.execPath)) return [moved, entry];
    // Otherwise a later folder might supply a program of the same name, which would be the same for every commit.
    if (basename(dirname(entry)) !== "node_modules")
      for (const name of namesIn(entry))
        if (isFile(join(entry, name)) && !fs.existsSync(join(moved, name)))
          this.#standIn(name, join(entry, name), join(moved, name));
    return [moved, ...own()];
  }

  #namesIn(folder: string): string[] {
    return namesIn(folder).flatMap((name) =>
      name.startsWith("@") ? namesIn(join(folder, name)).map((each) => join(name, each)) : name,
    );
  }

  /** Covers a link into the working tree, or a script that names a path there. */
  #hide(folder: string, name: string, purpose: Purpose): void {
    const path = join(folder, name);
    const moved = this.#relocation.path(path);
    if (moved === undefined) {
      const isScript = this.#hasPrograms && isFile(path) && headOf(path, 2)?.toString() === "#!";
      const text = isScript && plainTextOf(path);
      if (text && this.#relocation.text(text) !== text)
        this.#relocation.copyFile(path, this.#place(name), true);
    } else if (this.#hasPrograms && purpose === "test" && !fs.existsSync(moved))
      this.#standIn(name, path, moved);
    else fs.symlinkSync(moved, this.#place(name));
  }

  /** The system's own build may yet make the program. */
  #standIn(name: string, original: string, moved: string): void {
    const message = `${original} is a program of your working tree that this checkout lacks; give the command that makes it with --build`;
    const script = `#!/bin/sh
if [ -e ${quoted([moved])} ]; then exec ${quoted([moved])} "$@"; fi
echo ${quoted([message])} >&2
exit 127
`;
    fs.writeFileSync(this.#place(name), script, { mode: 0o755 });
  }

  #place(name: string): string {
    const path = join(this.#folder, name);
    fs.mkdirSync(dirname(path), { recursive: true });
    return path;
  }
}
