/**
 * Sees what happens to the pods of etcd, and shares no code with Faultline. Each tick, a sidecar in each pod sends a
 * datagram to the other pods and asks its etcd for its health. A collector beside the cluster prints what the sidecars
 * report, the state of each etcd process, and the calls of the preStop hook, as lines of JSON.
 */
const dgram = require("node:dgram");
const dns = require("node:dns");
const fs = require("node:fs");
const http = require("node:http");
const net = require("node:net");

const [COLLECTOR, PORT, TICK_MS] = ["10.240.0.1", 7000, 250];
const { POD, PEERS } = process.env;
/** All processes share the monotonic clock, and no fault moves it. */
const now = () => Number(process.hrtime.bigint() / 1_000_000n);
const ignore = () => {};
const socket = dgram.createSocket("udp4").on("error", ignore).bind(PORT);

function sidecar() {
  const report = (fact) => socket.send(JSON.stringify({ pod: POD, at: now(), ...fact }), PORT, COLLECTOR, ignore);
  socket.on("message", (bytes) => report({ kind: "link", ...JSON.parse(bytes) }));
  process.on("SIGTERM", () => process.exit());
  setInterval(() => {
    const since = now();
    report({ kind: "sidecar" });
    for (const peer of PEERS.split(",").filter((name) => !name.startsWith(`${POD}.`)))
      dns.resolve4(peer, (_, [address] = []) => {
        if (address) socket.send(JSON.stringify({ from: POD, since: now() }), PORT, address, ignore);
      });
    http
      .get("http://127.0.0.1:2379/health", (reply) => {
        const date = Date.parse(reply.resume().headers.date);
        report({ kind: "store", since, date, isHealthy: reply.statusCode === 200 });
      })
      .on("error", ignore);
  }, TICK_MS);
}

function collector() {
  const origin = Date.now() - now();
  const print = ({ at = now(), since = at, date, ...fact }) => {
    const hoursAhead = date && Math.round((date - Date.now()) / 3_600_000) + 0;
    console.log(JSON.stringify({ ...fact, since: origin + since, at: origin + at, hoursAhead }));
  };
  const read = (pid, file) => {
    try {
      return fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
    } catch {
      return "";
    }
  };
  socket.on("message", (bytes) => print(JSON.parse(bytes)));
  net.createServer((caller) => print({ kind: "hook", address: caller.on("error", ignore).resume().remoteAddress })).listen(PORT, COLLECTOR);
  setInterval(() => {
    const [since, processes] = [now(), {}];
    for (const pid of fs.readdirSync("/proc").filter(Number)) {
      const [, pod] = /^etcd\0--name=([^\0]+)/.exec(read(pid, "cmdline")) ?? [];
      if (pod) processes[pod] = { pid, isStopped: /\) T /.test(read(pid, "stat")) };
    }
    print({ kind: "processes", since, processes });
  }, TICK_MS);
}

if (POD === undefined) collector();
else sidecar();
