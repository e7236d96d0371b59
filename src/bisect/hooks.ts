/**
 * Modules that Node and Python load before a node's program, a build or Faultline itself. They note each file of the working
 * tree that it opens. Node also notes what it copies or hands to another program, and ends a folder's path with a separator.
 * A file that cannot be noted cannot be opened.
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
  return `const fs = require("node:fs"), { resolve, sep } = require("node:path"), { fileURLToPath } = require("node:url");
const ${constants}, noted = new Set(), realpath = fs.realpathSync.native, { appendFileSync } = fs;
function note(file, end = "") {
  if (typeof file !== "string" && !(file instanceof URL && file.protocol === "file:")) return;
  let path = resolve(file instanceof URL ? fileURLToPath(file) : file);
  if (noted.has(path + end) || path === log) return;
  const given = path + end;
  if (!path.startsWith(top)) try { path = realpath(path); } catch { return; }
  if ((path + end).startsWith(top)) appendFileSync(log, path + end + "\\n");
  if (noted.size > 1e5) noted.clear();
  noted.add(given);
}
function noteStart(words) {
  for (const word of words.flat())
    if (typeof word === "string") for (const rest of word.split(top).slice(1)) note(top + rest.split(/[\\s"':;,]/)[0]);
    else if (word?.cwd) note(word.cwd, sep);
}
const first = ([file]) => note(file);
for (const [owner, names, see] of [
  [fs, ["open", "openSync", "readFile", "readFileSync", "copyFile", "copyFileSync"], first],
  [fs.promises, ["open", "readFile", "copyFile"], first],
  ...[fs, fs.promises].map((owner) => [owner, ["cp", "cpSync"].filter((name) => owner[name]), ([from]) => note(from, sep)]),
  [require("node:child_process"), ["spawn", "spawnSync", "exec", "execSync", "execFile", "execFileSync", "fork"], noteStart],
])
  for (const name of names)
    owner[name] = new Proxy(owner[name], { apply: (call, self, words) => (see(words), Reflect.apply(call, self, words)) });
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
        if path.endswith(".py") or not path.startswith(top): path = os.path.realpath(path)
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
