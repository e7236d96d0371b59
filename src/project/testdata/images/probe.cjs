// Serves what it sees: its arguments, folder and variables, and the files under the paths in LOOK.
const fs = require("node:fs");
const os = require("node:os");

const files = {};
function look(path) {
  const stats = fs.lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return;
  const mode = (stats.mode & 0o777).toString(8);
  if (stats.isSymbolicLink()) files[path] = `-> ${fs.readlinkSync(path)}`;
  else if (stats.isFile()) files[path] = `${mode} ${stats.size} ${fs.readFileSync(path, "utf8").slice(0, 60)}`;
  else {
    files[path] = `${mode} folder`;
    for (const name of fs.readdirSync(path)) look(`${path}/${name}`);
  }
}
for (const path of ["/app", ...(process.env.LOOK?.split(" ") ?? [])]) look(path);
const seen = {
  files,
  argv: process.argv.slice(1),
  cwd: process.cwd(),
  env: process.env,
  module: __filename,
  loaded: globalThis.loaded,
  machine: [os.hostname(), os.homedir(), os.tmpdir()],
};
require("node:http")
  .createServer((_, response) => response.setHeader("content-type", "application/json").end(JSON.stringify(seen)))
  .listen(7000);
