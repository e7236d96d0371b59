// A shop's price is in a file, and its sales are in Redis.
import { randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";

const [variant, url] = process.argv.slice(2);
const prices = existsSync("prices.json") ? JSON.parse(readFileSync("prices.json", "utf8")) : {};
let hasOpened = false;
let sales = 0;

function redis(...words) {
  const { port, hostname } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = connect(port, hostname).on("error", reject).on("close", reject);
    socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`);
    socket.on("data", (reply) => {
      resolve(Number(/(\d+)\r\n$/.exec(reply)?.[1]));
      socket.end();
    });
  });
}

const routes = {
  async open() {
    const shop = randomUUID();
    prices[shop] = 5;
    hasOpened = true;
    writeFileSync("prices.json", JSON.stringify(prices));
    await redis("SET", shop, "100");
    return { shop };
  },
  async sell(shop) {
    const add = () => redis("INCRBY", shop, String(prices[shop] ?? 0));
    const total = await (variant === "careless" ? add().catch(add) : add());
    // It needs a restart between the opening and the first sale.
    const miscounts = variant === "reopened" && !hasOpened && ++sales === 2 && total === 110;
    return { total: miscounts ? 2 * total : total };
  },
};

createServer(async (request, response) => {
  const [, route, shop] = request.url.split("/");
  const body = await routes[route]?.(shop).catch(() => undefined);
  response.writeHead(body ? 200 : route in routes ? 500 : 404, { "content-type": "application/json" });
  response.end(JSON.stringify(body ?? {}));
}).listen(8080);
