// What Node does differently on other platforms.
const { fork } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");
const path = require("node:path");
const url = require("node:url");
const util = require("node:util");

const sorted = (table) => JSON.stringify(Object.entries(table).sort());

async function main() {
  console.log(process.platform, os.platform(), os.type(), [os.EOL, os.devNull], path.basename(process.execPath));
  console.log(path.sep, path.delimiter, path.join("a", "b\\c"), path.isAbsolute("C:/a"), path.normalize("//a/../b"));
  console.log(url.pathToFileURL("/a b\\c").href, url.fileURLToPath("file:///a%20b/c"));
  console.log(__filename, module.paths.at(-1), require.resolve("./platform.cjs", { paths: [__dirname] }));
  console.log(new Error().stack.includes(__filename), fs.statSync(url.pathToFileURL(__filename)).isFile());
  console.log(process.env.GIVEN, process.env.given);
  for (const table of ["errno", "signals", "dlopen"]) console.log(sorted(os.constants[table]));
  console.log(sorted(fs.constants), require("node:constants").O_CREAT, util.getSystemErrorName(-2));
  console.log(util.getSystemErrorMap().get(-111), require("node:zlib").gzipSync("").toString("hex"));
  const [refused] = await once(net.connect(1, "127.0.0.1"), "error");
  const missing = await fs.promises.open("missing").catch((error) => error);
  for (const { message, code, errno } of [refused, missing]) console.log(message, code, errno);
  const child = fork(url.pathToFileURL(__filename));
  await once(child, "message");
  child.kill("SIGUSR2");
  console.log(await once(child, "exit"));
}

if (process.send) process.on("message", () => {}).send("ready");
else main();
