// A store of one node, to which others may redirect. It loses writes if its settings say so, and keeps the others in the file DATA.
const fs = require("node:fs");
const { json } = require("node:stream/consumers");

const read = (file) => JSON.parse((fs.existsSync(file) && fs.readFileSync(file, "utf8")) || "{}");
const { DATA = "saved.json", SYNCS, LEADER } = process.env;
const values = read(DATA);
const { dropsWrites } = { ...read("settings.json"), ...read("/etc/kv/settings.json"), ...process.env };
if (process.argv.length > 2) throw new Error(`unexpected arguments: ${process.argv.slice(2)}`);
const file = fs.openSync(DATA, fs.existsSync(DATA) ? "r+" : "w");
require("node:http")
  .createServer(async (request, response) => {
    if (LEADER) return response.writeHead(307, { location: LEADER + request.url }).end();
    const body = request.method === "PUT" && (await json(request));
    if (body && !dropsWrites) {
      values[request.url] = body.value;
      fs.writeSync(file, JSON.stringify(values).padEnd(500), 0);
      if (SYNCS) fs.fsyncSync(file);
    }
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ value: values[request.url] ?? null }));
  })
  .listen(process.env.PORT ?? 7000);
