// Loaded with --require on Linux, it imitates what macOS or Windows lack. It cannot imitate the paths of Windows.
const fs = require("node:fs");
const os = require("node:os");

Object.defineProperties(process, { platform: { value: "darwin" }, arch: { value: "arm64" } });
for (const name of ["getuid", "geteuid", "getgid", "getegid"]) delete process[name];
os.constants.signals = { SIGHUP: 1, SIGINT: 2, SIGKILL: 9, SIGTERM: 15 };
// No shell, and no other program.
process.env.PATH = "/nowhere";

function refuse(name, code, isRefused) {
  const real = fs[name];
  fs[name] = (...args) => {
    if (!isRefused(...args)) return real(...args);
    throw Object.assign(new Error(`${code}: ${name} ${args[0]}`), { code, syscall: name, path: args[0] });
  };
}

refuse("symlinkSync", "EPERM", (_target, _path, type) => type !== "junction");
refuse("renameSync", "EPERM", (_from, to) => fs.statSync(to, { throwIfNoEntry: false })?.isDirectory());
for (const name of ["mkdirSync", "writeFileSync", "appendFileSync"])
  refuse(name, "EINVAL", (path) => typeof path === "string" && /[<>:"|?*]/.test(path));
for (const name of ["exists", "open", "readFile", "readdir", "readlink", "stat"]) {
  const real = fs[`${name}Sync`];
  fs[`${name}Sync`] = (path, ...rest) => real(/^\/(proc|sys|dev)\b/.test(path) ? "/nowhere" : path, ...rest);
}
require("node:module").syncBuiltinESMExports();
