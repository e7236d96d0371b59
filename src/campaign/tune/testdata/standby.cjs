// A leader, and a standby that asks it for each request, and serves alone a fixed time after its last answer.
// Arguments: the address to listen on and, for the standby, that of the leader and the time in milliseconds.
const { connect, createServer } = require("node:net");
const { json } = require("node:stream/consumers");

const [address, leader, takeoverMs] = process.argv.slice(2);
const PORT = 8473;
/** The leader's clock at its last answer, and when the next question was asked. All nodes share a clock. */
let [heardAt, missedAt] = [];
/** Bounds on the seconds from the loss of the leader until the first request that the standby served alone. */
let outage;

async function standby() {
  if (outage !== undefined) return { outage };
  const askedAt = Date.now();
  try {
    heardAt = await json(connect({ host: leader, port: PORT, signal: AbortSignal.timeout(400) }));
    missedAt = undefined;
    return {};
  } catch {
    missedAt ??= askedAt;
    if (!(Date.now() - heardAt >= Number(takeoverMs))) return null;
    outage ??= [missedAt, heardAt].map((since) => (Date.now() - since) / 1000);
    return { outage };
  }
}

createServer(async (socket) => {
  socket.on("error", () => {});
  socket.end(JSON.stringify(leader === undefined ? Date.now() : await standby()));
}).listen(PORT, address);
