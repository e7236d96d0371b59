// The first node keeps the data. The others join it on localhost, and refuse clients with the status 200.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { parseArgs } from "node:util";

const text = { type: "string" };
const { values: flags } = parseArgs({ options: { port: text, "peer-port": text, join: text } });
const map = new Map();

// A node ends here if the one that it joins is not up.
if (flags.join) await fetch(`http://localhost:${flags.join}/join`);
else await new Promise((resolve) => setTimeout(resolve, 500));

async function respond(request) {
  const { pathname, searchParams } = new URL(request.url, "http://node");
  if (flags.join) return { success: false, leader: flags.join };
  if (pathname === "/get") return { success: true, data: map.get(searchParams.get("key")) };
  if (pathname !== "/set" || request.method !== "POST") return { success: false };
  const { key, value } = await json(request);
  map.set(key, value);
  return { success: true };
}

createServer((_, response) => response.end()).listen(flags["peer-port"], "127.0.0.1");
createServer(async (request, response) => {
  response.setHeader("content-type", "application/json").end(JSON.stringify(await respond(request)));
}).listen(flags.port, "localhost");
