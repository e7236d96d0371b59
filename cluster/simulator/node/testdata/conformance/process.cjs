const os = require("node:os");
const path = require("node:path");
const util = require("node:util");

console.log(process.argv.slice(2), path.basename(process.argv[1]), require.main === module, process.env.GIVEN);
console.log(process === require("node:process"), process.platform === os.platform(), typeof process.pid);
console.log(typeof os.hostname(), os.cpus().length > 0, os.freemem() > 0, os.EOL, os.availableParallelism() > 0);
console.log(typeof process.memoryUsage().heapUsed, typeof process.cpuUsage().user, process.stdout.isTTY);
console.log(process.report.getReport().header.glibcVersionRuntime, process.setuid(process.getuid()));
console.log(typeof performance.nodeTiming.nodeStart, console.timeStamp("nothing is printed"));
const idle = setTimeout(() => {}, 1);
process.unref(idle);
console.log(idle.hasRef(), typeof process.threadCpuUsage().user, typeof process.finalization.register);
process.env.NUMBER = 5;
console.log([process.env.NUMBER], "%s and %d");
console.log("%s and %j", "text", { a: [1] }, new Map([[1, { b: 2 }]]), new Set("x"), [, 1n], util.inspect(/r/));
console.table([{ a: 1 }]);
process.stdout.write("no line feed, ");
process.stdout.write(Buffer.from("then one\n"), () => console.log("written"));

process.on("unhandledRejection", (error) => console.log("rejection", error.message));
process.once("uncaughtException", (error, origin) => {
  console.log(origin, error.message);
  const alive = setTimeout(() => {}, 60_000);
  process.once("SIGUSR2", (name) => console.log(name, clearTimeout(alive)));
  process.kill(process.pid, "SIGUSR2");
});
process.once("beforeExit", () => setTimeout(() => {
  console.log("after beforeExit");
  process.exitCode = 0;
  process.exit();
}, 1));
process.on("exit", (code) => console.log("exit", code));
setTimeout(() => {
  Promise.reject(new Error("nobody catches"));
  setTimeout(() => {
    throw new Error("thrown");
  }, 5);
}, 5);
