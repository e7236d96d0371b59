const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");
const { pathToFileURL } = require("node:url");

function show(name, body) {
  try {
    console.log(name, body());
  } catch (error) {
    console.log(name, error instanceof Error, error.code, error.syscall, error.errno, error.path);
  }
}

show("missing", () => fs.readFileSync("missing"));
try {
  fs.renameSync("missing", "other");
} catch (error) {
  console.log(error.message, error.dest);
}
show("no parent", () => fs.writeFileSync("a/b", ""));
show("mkdir", () => path.basename(fs.mkdirSync("a/b/c", { recursive: true })));
show("mkdir again", () => fs.mkdirSync("a/b/c", { recursive: true }));
show("mkdir exists", () => fs.mkdirSync("a"));
fs.writeFileSync("a/f", "héllo");
fs.appendFileSync(Buffer.from("a/f"), new Uint8Array([33]));
show("read", () => fs.readFileSync(pathToFileURL("a/f"), "utf8"));
show("hex", () => fs.readFileSync("a/f", { encoding: "hex" }));
show("buffer", () => fs.readFileSync("a/f") instanceof Uint8Array);
show("exclusive", () => fs.openSync("a/f", "wx"));
show("through a file", () => fs.statSync("a/f/x"));
show("write a directory", () => fs.writeFileSync("a", ""));
show("not empty", () => fs.rmdirSync("a"));
show("no path", () => fs.readFileSync(undefined));
show("no data", () => fs.writeFileSync("n", 5));

const fd = fs.openSync("a/g", "w+", 0o600);
show("write", () => [fs.writeSync(fd, "abcdef"), fs.writeSync(fd, Buffer.from("XYZ"), 1, 2, 2), fs.writeSync(fd, "!", 8)]);
show("writev", () => fs.writevSync(fd, [Buffer.from("1"), Buffer.from("2")]));
const buffer = Buffer.alloc(12, 46);
show("pread", () => [fs.readSync(fd, buffer, 1, 11, 0), buffer.toString()]);
show("read options", () => [fs.readSync(fd, buffer, { length: 3 }), fs.readSync(fd, buffer)]);
fs.ftruncateSync(fd, 11);
fs.fsyncSync(fd);
fs.fdatasyncSync(fd);
show("fstat", () => [fs.fstatSync(fd).size, fs.fstatSync(fd).mode.toString(8), fs.fstatSync(fd, { bigint: true }).size]);
fs.unlinkSync("a/g");
show("unlinked", () => [fs.readSync(fd, buffer, 0, 12, 0), fs.existsSync("a/g")]);
fs.closeSync(fd);
show("closed", () => fs.closeSync(fd));
show("read only", () => fs.writeSync(fs.openSync("a/f"), "x"));
const directory = fs.openSync("a", "r");
fs.fsyncSync(directory);
show("read a directory", () => fs.readSync(directory, buffer));

fs.copyFileSync("a/f", "a/b/h");
show("copy", () => fs.copyFileSync("a/f", "a/b/h", fs.constants.COPYFILE_EXCL));
fs.cpSync("a", "copy", { recursive: true });
fs.renameSync("copy", "moved");
show("readdir", () => [fs.readdirSync("."), fs.readdirSync("moved", { recursive: true }).sort()]);
show("dirents", () => fs.readdirSync("a", { withFileTypes: true }).map((entry) => [entry.name, entry.isDirectory()]));
fs.utimesSync("a/f", 1000, new Date(2_000_000));
const stats = fs.statSync("a/f");
show("stat", () => [stats instanceof fs.Stats, stats.isFile(), stats.size, stats.mtime, stats.mtime instanceof Date]);
show("fresh", () => Math.abs(fs.statSync("a/b/h").mtimeMs - Date.now()) < 600_000);
show("no entry", () => fs.statSync("none", { throwIfNoEntry: false }));
show("realpath", () => fs.realpathSync("a/../a/f") === path.join(process.cwd(), "a/f"));
show("rm", () => [fs.rmSync("moved", { recursive: true }), fs.rmSync("none", { force: true }), fs.readdirSync(".")]);
show("own source", () => fs.readFileSync(__filename, "utf8").slice(0, 8));
show("beside it", () => fs.readdirSync(__dirname).includes(path.basename(__filename)));
const temporary = fs.mkdtempSync(path.join(os.tmpdir(), "conformance-"));
fs.writeFileSync(path.join(temporary, "t"), "t");
show("temporary", () => fs.readdirSync(temporary));
fs.rmSync(temporary, { recursive: true });
show("devices", () => [fs.writeFileSync("/dev/null", "x"), fs.readSync(fs.openSync("/dev/urandom"), buffer)]);
fs.writeSync(1, "by descriptor\n");

// The times of a file are also instants.
fs.writeFileSync("timed", "");
fs.utimesSync("timed", 1, 2.5);
for (const bigint of [false, true]) {
  try {
    const { atimeInstant, mtimeInstant } = fs.statSync("timed", { bigint });
    console.log(String(atimeInstant), String(mtimeInstant), mtimeInstant && mtimeInstant instanceof Temporal.Instant);
  } catch (error) {
    // Node can be built without Temporal.
    if (error.code !== "ERR_NO_TEMPORAL") throw error;
    console.log(error.message);
  }
}
