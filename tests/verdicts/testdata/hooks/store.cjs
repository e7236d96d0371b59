// A store whose first node holds the data. The others redirect every request about a key to it.
// POST /move takes 300 ms, during which the key is only in memory if MISTAKE=forgetful-move.
const fs = require("node:fs");
const http = require("node:http");
const { MISTAKE, PRIMARY, ID } = process.env;
const data = new Map(fs.existsSync("data") ? JSON.parse(fs.readFileSync("data", "utf8")) : []);
const watches = new Set();

function save(entries = [...data]) {
  const file = fs.openSync("next", "w");
  fs.writeSync(file, JSON.stringify(entries));
  fs.fsyncSync(file);
  fs.renameSync("next", "data");
}

const routes = {
  get: (key) => data.get(key) ?? null,
  put(key, value) {
    data.set(key, Number(value));
    save();
    for (const watch of watches) if (watch.key === key) watch.response.write(`${value}\n`);
    return null;
  },
  repair: () => null,
  slow: (seconds) => new Promise((resolve) => setTimeout(resolve, 1000 * seconds, null)),
  async move(key) {
    if (MISTAKE === "forgetful-move") save([...data].filter(([each]) => each !== key));
    await new Promise((resolve) => setTimeout(resolve, 300));
    save();
    return null;
  },
};

http
  .createServer(async (request, response) => {
    const [, route, key, value] = request.url.split("/");
    response.setHeader("content-type", "application/json");
    if (route === "digest") return response.end(MISTAKE === "digests-differ" ? ID : "0");
    if (route === "local")
      return response.end(JSON.stringify({ id: ID, applied: 1, digest: MISTAKE === "digests-differ" && ID === "2" }));
    if (ID !== "1") return response.writeHead(307, { location: `http://${PRIMARY}${request.url}` }).end();
    if (route === "watch") {
      const watch = { key, response };
      watches.add(watch);
      return response.on("close", () => watches.delete(watch)).flushHeaders();
    }
    if (!Object.hasOwn(routes, route)) return response.writeHead(404).end();
    response.end(JSON.stringify(await routes[route](key, value)));
  })
  .listen(7000, () => console.log("listening"));
