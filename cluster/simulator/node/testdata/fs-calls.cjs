// Makes the calls of a JSON file, each sequence in an empty directory. Prints a line for each call: its result, the
// events of a watcher, and all files afterwards.
const fs = require("node:fs");
const { promisify } = require("node:util");

const sequences = JSON.parse(fs.readFileSync(process.argv[2], "utf8"));
/** Guests are not root. */
const USER = 1000;
/** All times are set back to this after each call, so a time that has changed is seen without waiting. */
const OLD = 5;
/** Node makes these of other system calls than the simulator does, and may report other errors. */
const COMPOSITE = ["rm", "cp", "realpath"];
const METHODS = { fstat: "stat", ftruncate: "truncate", fchmod: "chmod", futimes: "utimes", fsync: "sync" };

function attempt(body) {
  try {
    return body();
  } catch (error) {
    return error.code;
  }
}

function shown(value) {
  if (value instanceof fs.Stats) {
    const { mode, nlink, size, mtimeMs } = value;
    // The size and links of a directory depend on the file system.
    const counts = value.isDirectory() ? "" : ` ${nlink} ${size}`;
    return `${mode.toString(8)}${counts} ${mtimeMs > 1e9 ? "now" : Math.round(mtimeMs)}`;
  }
  if (value instanceof fs.Dirent) return `${value.name} ${value.isFile()} ${value.isDirectory()} ${value.isSymbolicLink()}`;
  if (Array.isArray(value)) return value.map(shown).sort();
  return Buffer.isBuffer(value) || typeof value === "string" ? String(value).replace(process.cwd(), "") : value;
}

function snapshot(path, lines = []) {
  const stats = attempt(() => fs.lstatSync(path));
  const contents = attempt(() => (stats.isFile() ? fs.readFileSync(path) : fs.readlinkSync(path)));
  lines.push([path, `${shown(stats)} ${contents}`]);
  const entries = stats.isDirectory?.() && attempt(() => fs.readdirSync(path));
  if (Array.isArray(entries)) for (const entry of entries) snapshot(`${path}/${entry}`, lines);
  return lines;
}

function setBack(found) {
  for (const [path] of found) attempt(() => fs.lutimesSync(path, OLD, OLD));
}

function invoke(form, name, given) {
  if (form === "sync") return fs[`${name}Sync`](...given);
  return form === "callback" ? promisify(fs[name])(...given) : fs.promises[name](...given);
}

/** `files` are the handles that have been opened; `file` chooses one. */
async function perform({ form, name, given, file }, files) {
  if (name === "open") return void files.push(await fs.promises.open(...given));
  if (file === undefined) return invoke(form, name, given);
  const handle = files[file % files.length];
  if (handle === undefined) return "none";
  // Node's callback gets no error of a descriptor that cannot be read.
  if (name === "readFile" && form === "callback") return fs.readFileSync(handle.fd);
  const buffer = Buffer.alloc(6, ".");
  const all = name === "read" ? [buffer, 0, ...given] : given;
  const result = await (form === "promise" ? handle[METHODS[name] ?? name](...all) : invoke(form, name, [handle.fd, ...all]));
  return name === "read" ? `${result.bytesRead ?? result} ${buffer}` : (result?.bytesWritten ?? result);
}

/** The events of the directory "." that `body` causes. A mark that comes through the same queue ends them. */
async function watched(body) {
  const events = [];
  const watcher = fs.watch(".", (type, name) => events.at(-1) === `${type} ${name}` || events.push(`${type} ${name}`));
  const result = await body();
  await new Promise((resolve) => {
    const mark = fs.watch("../mark", () => resolve(mark.close()));
    fs.utimesSync("../mark", OLD, OLD);
  });
  watcher.close();
  return [result, events];
}

function unlock(path) {
  if (!fs.lstatSync(path).isDirectory()) return;
  fs.chmodSync(path, 0o700);
  for (const entry of fs.readdirSync(path)) unlock(`${path}/${entry}`);
}

async function main() {
  if (process.getuid() === 0) {
    fs.chownSync(".", USER, USER);
    process.setgid(USER);
    process.setuid(USER);
  }
  process.umask(0o027);
  const home = process.cwd();
  for (const [i, calls] of sequences.entries()) {
    fs.mkdirSync(`${home}/${i}/cwd/a`, { recursive: true });
    fs.writeFileSync(`${home}/${i}/mark`, "");
    // A link may lead out of the directory, but nothing can be made there.
    fs.chmodSync(`${home}/${i}`, 0o500);
    process.chdir(`${home}/${i}/cwd`);
    fs.writeFileSync("b", "contents");
    const files = [];
    for (const call of calls) {
      const isComposite = COMPOSITE.includes(call.name) || call.given.at(-1)?.recursive === true;
      // Node names the path of a failed read, but only in some forms of `readFile`.
      const failure = ({ code, syscall, path, dest }) => (isComposite ? (call.given.at(-1).force ? undefined : "failed") : [code, syscall, syscall === "read" ? undefined : path, dest]);
      const [result, events] = await watched(() => perform(call, files).then(shown, failure));
      // Node gives the copy of an empty file the old time.
      if (call.name === "copyFile") setBack(snapshot("."));
      const found = snapshot(".");
      console.log(JSON.stringify({ sequence: i, call, result, events: isComposite ? [] : events, files: found.map((line) => line.join(" ")) }));
      setBack(found);
    }
    for (const handle of files) await handle.close();
    unlock(`${home}/${i}`);
  }
}

main();
