// A counter in MariaDB. It is ready once it has used each of the other services by its URL.
import { createServer } from "node:http";
import { connect } from "node:net";
import { Redis } from "ioredis";
import { createConnection } from "mariadb";

const { HOST, DB, ZK, CACHES, MAIL } = process.env;

async function query(sql) {
  const db = await createConnection(DB.replace("mysql:", "mariadb:"));
  return db
    .on("error", () => {})
    .query(sql)
    .finally(() => db.destroy());
}

async function ready() {
  await query("create table if not exists amounts (amount int)");
  const [host, port] = ZK.split(":");
  const zk = connect({ host, port });
  zk.write("srvr");
  if (!(await zk.toArray()).join("").includes("Mode:")) throw new Error("ZooKeeper does not serve");
  const ids = new Set();
  for (const url of CACHES.split(",")) {
    const cache = new Redis(url, { retryStrategy: null }).on("error", () => {});
    await cache.set("ready", 1);
    ids.add(/run_id:(\w+)/.exec(await cache.info("server"))[1]);
    cache.disconnect();
  }
  if (ids.size !== 3) throw new Error(`${ids.size} Redis servers`);
  return (await fetch(MAIL, { method: "POST" })).json();
}

const routes = {
  ready,
  add: (amount) => query(`insert into amounts values (${Number(amount)})`).then(() => null),
  get: async () => Number((await query("select sum(amount) total from amounts"))[0].total),
};

createServer((request, response) => {
  const [, route, argument] = request.url.split("/");
  routes[route](argument).then(
    (result) => response.end(JSON.stringify(result)),
    ({ message }) => response.writeHead(500).end(message),
  );
}).listen(8080, HOST);
