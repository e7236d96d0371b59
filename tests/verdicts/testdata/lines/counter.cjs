// A counter that loses updates, beside a poll. It is installed as a package.
const { createServer } = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");
const Redis = require("ioredis");

exports.start = () => {
  const cache = new Redis(process.env.REDIS_URL);
  const read = async (key) => Number(await cache.get(key));
  setInterval(() => cache.exists("jobs"), 100);
  createServer(async (request, response) => {
    const count = await read("count");
    if (request.method === "POST") {
      await sleep(200);
      await cache.set("count", count + 1);
    }
    response.end(String(count));
  }).listen(8080);
};
