// A correct store of one node, whose watchdog ends it after a stall of 5 s.
import http from "node:http";

const values = new Map();
let last = Date.now();
setInterval(() => {
  if (Date.now() - last > 5000) throw new Error("watchdog");
  last = Date.now();
}, 250);
http
  .createServer((request, response) => {
    const [, key, value] = request.url.split("/");
    if (value) values.set(key, Number(value));
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ value: values.get(key) ?? null }));
  })
  .listen(8080);
