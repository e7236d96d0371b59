// A correct store with one file for each key. It lists its folder when it starts, and first looks for a peer.
import assert from "node:assert";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import settings from "./settings.cjs";

const [refusal] = await once(net.connect(7001, "127.0.0.1"), "error");
assert.equal(refusal.code, "ECONNREFUSED");

const folder = process.env.DATA_DIR;
fs.mkdirSync(folder, { recursive: true });
const values = {};
for (const name of fs.readdirSync(folder))
  if (name.endsWith(".key")) values[name] = JSON.parse(fs.readFileSync(join(folder, name), "utf8"));
http
  .createServer(async (request, response) => {
    const name = `${request.url.slice(1)}.key`;
    if (request.method === "PUT") {
      values[name] = (await json(request)).value;
      fs.writeFileSync(join(folder, "draft"), JSON.stringify(values[name]), { flush: true });
      fs.renameSync(join(folder, "draft"), join(folder, name));
    }
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ value: values[name] ?? null }));
  })
  .listen(settings.port);
