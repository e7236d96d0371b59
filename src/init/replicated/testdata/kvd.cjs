// kvd FILE: the file has the node's address, and then that of the node which keeps the data. The others forward to it.
// kvd open ADDRESS: lets that node serve, with the word on the standard input.
const { appendFileSync, existsSync, readFileSync, writeFileSync } = require("node:fs");
const { createServer, request } = require("node:http");

const [file, target] = process.argv.slice(2);
if (file === "open")
  request(`http://${target}/open`, { method: "POST" }, (reply) => process.exit(reply.statusCode === 200 ? 0 : 1)).end(readFileSync(0));
else {
  const [own, first] = readFileSync(file, "utf8").match(/[\d.]+:\d+/g);
  const records = () => (existsSync("log") ? readFileSync("log", "utf8").trim().split("\n").map(JSON.parse) : []);
  createServer((incoming, response) => {
    const { method, url } = incoming;
    if (own !== first) {
      const relay = (reply) => reply.pipe(response.writeHead(reply.statusCode));
      return incoming.pipe(request(`http://${first}${url}`, { method }, relay).on("error", () => response.destroy()));
    }
    let body = "";
    incoming.on("data", (data) => (body += data)).on("end", () => {
      if (url === "/open" && body.trim() === "sesame") writeFileSync("opened", "");
      if (process.env.LOCKED && !existsSync("opened")) return response.writeHead(503).end();
      if (method === "PUT") appendFileSync("log", `${JSON.stringify([url, body])}\n`);
      const value = new Map(records()).get(url);
      response.writeHead(value === undefined && url !== "/open" ? 404 : 200).end(value);
    });
  }).listen(own.split(":")[1], own.split(":")[0]);
}
