/**
 * Keeps a command from writing in one folder by Landlock, which needs no privilege. Landlock can only allow, so the
 * command is allowed everything beside the way to that folder. It can add no entry to the folders on that way.
 */
import { spawnSync } from "node:child_process";

/** Arguments: the folder, a folder that stays writable even within that, and the command. */
const LAUNCHER = `
const fs = require("fs"), { dirname, join } = require("path"), ffi = require("node:ffi");
const { functions: c } = ffi.dlopen(null, {
  syscall: { arguments: Array(5).fill("i64"), return: "i64" },
  prctl: { arguments: Array(5).fill("i32"), return: "i32" },
  signal: { arguments: ["i32", "i64"], return: "i64" },
});
const call = (...words) => Number(c.syscall(...[0, 1, 2, 3, 4].map((i) => {
  return Buffer.isBuffer(words[i]) ? ffi.getRawPointer(words[i]) : BigInt(words[i] ?? 0);
})));
const [CREATE_RULESET, ADD_RULE, RESTRICT_SELF, NO_NEW_PRIVS, O_PATH] = [444, 445, 446, 38, 0x200000];
const [folder, spared, ...command] = process.argv.slice(1);
// The first version forbids every rename between folders.
const version = call(CREATE_RULESET, 0, 0, 1);
if (version < 2) process.exit(1);
const OF_FILES = version < 3 ? 0x2 : 0x4002, OF_FOLDERS = OF_FILES | 0x3ff0;
const fields = Buffer.alloc(16);
fields.writeUInt32LE(OF_FOLDERS);
const rules = call(CREATE_RULESET, fields, 8);
const allow = (fd) => {
  fields.writeUInt32LE(fs.fstatSync(fd).isDirectory() ? OF_FOLDERS : OF_FILES);
  fields.writeInt32LE(fd, 8);
  call(ADD_RULE, rules, 1, fields);
};
const paths = [fs.realpathSync(spared)];
for (let path = fs.realpathSync(folder); path !== "/"; path = dirname(path)) {
  if (path === require("os").tmpdir()) process.env.TMPDIR = spared;
  try {
    paths.push(...fs.readdirSync(dirname(path)).map((name) => join(dirname(path), name)).filter((each) => each !== path));
  } catch {}
}
for (const path of paths)
  try {
    const fd = fs.openSync(path, O_PATH | fs.constants.O_NOFOLLOW);
    allow(fd);
    fs.closeSync(fd);
  } catch {}
// The log may lie in the folder, and /dev/stdout opens it again.
[1, 2].forEach(allow);
if (c.prctl(NO_NEW_PRIVS, 1, 0, 0, 0) !== 0 || call(RESTRICT_SELF, rules) !== 0) process.exit(1);
// Node ignores these signals, and the command would inherit that.
for (const name of ["SIGPIPE", "SIGXFSZ"]) c.signal(require("os").constants.signals[name], 0n);
const { FAULTLINE_NODE_OPTIONS: NODE_OPTIONS, NODE_OPTIONS: _, ...env } = process.env;
process.execve(command[0], command, { ...env, ...(NODE_OPTIONS && { NODE_OPTIONS }) });`;

/** The command's options of Node are not for the launcher. */
const WITHOUT_OPTIONS = [
  "/bin/sh",
  "-c",
  'FAULTLINE_NODE_OPTIONS=$NODE_OPTIONS NODE_OPTIONS= exec "$0" "$@"',
];

let isAvailable: boolean | undefined;

/**
 * The words before a command, whose program needs an absolute path, that forbid it to write in `folder`. It may write in
 * `spared`. Undefined if this machine has no Landlock.
 */
export function withoutWritesIn(folder: string, spared: string): readonly string[] | undefined {
  const node = [process.execPath, "--experimental-ffi", "--no-warnings", "-e", LAUNCHER, "--"];
  const [program = "", ...words] = [...WITHOUT_OPTIONS, ...node, folder, spared];
  isAvailable ||= spawnSync(program, [...words, "/bin/sh", "-c", ":"], { stdio: "ignore" }).status === 0;
  return isAvailable ? [program, ...words] : undefined;
}
