/**
 * Modules that Node and Python load before a node's program. They note each file of the working tree that it opens. A file
 * that cannot be noted cannot be opened.
 */
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join, sep } from "node:path";
import { HOOKS } from "../../cluster/used-files.ts";

/** Writes the modules into `folder`, and returns the path of the empty file to which they append the paths. */
export function writeHooks(folder: string, top: string, hasPython: boolean): string {
  const log = join(folder, "opened");
  const constants = `top = ${JSON.stringify(top + sep)}, log = ${JSON.stringify(log)}`;
  const write = (file: string, text: string, mode: number): void => {
    writeFileSync(file, text);
    chmodSync(file, mode);
  };
  // Under root, a node may run as another user.
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o755);
  write(join(folder, HOOKS.node), nodeHook(constants), 0o644);
  if (hasPython) write(join(folder, HOOKS.python), pythonHook(constants), 0o644);
  write(log, "", 0o622);
  return log;
}

/** The loaders of both kinds of modules read through these functions. A loader's own hooks would cost a thread. */
function nodeHook(constants: string): string {
  return `const fs = require("node:fs"), { resolve } = require("node:path"), { fileURLToPath } = require("node:url");
const ${constants}, noted = new Set();
function note(file) {
  if (typeof file !== "string" && !(file instanceof URL && file.protocol === "file:")) return;
  const path = resolve(file instanceof URL ? fileURLToPath(file) : file);
  if (!path.startsWith(top) || noted.has(path) || path === log) return;
  fs.appendFileSync(log, path + "\\n");
  noted.add(path);
}
for (const [owner, names] of [[fs, ["open", "openSync", "readFile", "readFileSync"]], [fs.promises, ["open", "readFile"]]])
  for (const name of names)
    owner[name] = new Proxy(owner[name], { apply: (open, self, words) => (note(words[0]), Reflect.apply(open, self, words)) });
require("node:module").syncBuiltinESMExports();
`;
}

/** The module then makes way for the next one of its name. */
function pythonHook(constants: string): string {
  return `import os, sys
def watch(${constants}, noted = set()):
    def hook(event, words):
        if event != "open" or not isinstance(words[0], (str, bytes, os.PathLike)): return
        path = os.path.abspath(os.fsdecode(words[0]))
        folder, name = os.path.split(path)
        if folder.endswith("__pycache__"): path = os.path.join(os.path.dirname(folder), name.split(".")[0] + ".py")
        if path.endswith(".py"): path = os.path.realpath(path)
        if not path.startswith(top) or path in noted or path == log: return
        with open(log, "ab") as file: file.write(os.fsencode(path + "\\n"))
        noted.add(path)
    if hasattr(sys, "addaudithook"): sys.addaudithook(hook)
watch()
sys.path[:] = [path for path in sys.path if path != os.path.dirname(__file__)]
own = sys.modules.pop("sitecustomize")
try:
    import sitecustomize
except ImportError:
    sys.modules["sitecustomize"] = own
`;
}
