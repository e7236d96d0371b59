// One service for each mistake. Its finding must show one of the lines that end in "// !".
import { randomUUID } from "node:crypto";
import { db, deliver, redis, refuse, right, send, serve, sleep, transaction } from "./serve.mjs";

const counters = async () => (await db.query("select name, n from counters order by name")).rows;
const items = async () => (await db.query("select name, state from items order by name, state")).rows;
const A = "select n from counters where name = 'a'";
const ADD = "update counters set n = n + 1 where name = 'a'";
const INSERT = "insert into items (name) values ($1)";
const NEW = "select name from items where state = 'new' order by id limit 1";
const DONE = "update items set state = 'done' where name = $1";
const enqueue = async ({ id }) => void (await db.query(INSERT, [id]));
let remembered;
let turn = Promise.resolve();

const services = {
  // Races
  "lost-update": {
    read: counters,
    write: () => transaction(async (tx) => {
      const { rows } = await tx.query(right ? `${A} for update` : A); // !
      await tx.query("update counters set n = $1 where name = 'a'", [rows[0].n + 1]); // !
    }),
  },
  "double-signup": {
    read: async () => (await db.query("select id, token, name, created from items order by id")).rows,
    write: () => transaction(async (tx) => {
      if (right) await tx.query("select pg_advisory_xact_lock(1)");
      if ((await tx.query("select 1 from items where name = 'user'")).rowCount > 0) refuse(409); // !
      return (await tx.query("insert into items (name, token) values ('user', $1) returning *", [randomUUID()])).rows[0]; // !
    }),
  },
  "ship-and-cancel": {
    read: counters,
    async write() {
      if ((await db.query(A)).rows[0].n !== 1) refuse(409); // !
      const { rowCount } = await db.query(`update counters set n = 2 where name = 'a' ${right ? "and n = 1" : ""}`); // !
      return rowCount === 1 ? "shipped" : refuse(409);
    },
    other: async () => (await db.query("update counters set n = 3 where name = 'a' and n = 1")).rowCount === 1 ? "cancelled" : refuse(409),
  },
  "rewritten-list": {
    read: async () => right ? redis.lrange("cart", 0, -1) : JSON.parse((await redis.get("cart")) ?? "[]"),
    async write({ id }) {
      if (right) return void (await redis.rpush("cart", id));
      const cart = JSON.parse((await redis.get("cart")) ?? "[]"); // !
      await redis.set("cart", JSON.stringify([...cart, id])); // !
    },
  },

  // Retries
  "retried-commit": {
    read: counters,
    async write() {
      for (let attempt = 1; ; attempt++)
        try {
          return void (await transaction((tx) => tx.query(ADD))); // !
        } catch (error) {
          if (attempt === 3 || (right && !["40001", "40P01"].includes(error.code))) throw error;
        }
    },
  },
  "key-per-attempt": {
    async write({ id }) {
      const charge = () => deliver(`/charges/${id}`, right ? id : randomUUID()); // !
      await charge().catch(() => sleep(100).then(charge)); // !
    },
  },
  "ignored-status": {
    async write({ id }) {
      const { ok } = await send(`/mails/${id}`); // !
      if (right && !ok) throw new Error("not sent");
    },
  },

  // Transactions
  "outside-transaction": {
    read: counters,
    write: () => transaction(async (tx) => { // !
      await tx.query("update counters set n = n - 1 where name = 'b'"); // !
      await (right ? tx : db).query(ADD); // !
    }),
  },
  "write-skew": {
    read: counters,
    ...Object.fromEntries([["write", "a"], ["other", "b"]].map(([route, name]) => [route, () =>
      transaction(async (tx) => {
        if ((await tx.query("select 1 from counters where n = 1")).rowCount < 2) refuse(409); // !
        await tx.query("update counters set n = 0 where name = $1", [name]); // !
      }, `begin isolation level ${right ? "serializable" : "repeatable read"}`).catch((error) => {
        throw error.code === "40001" ? refuse(409) : error;
      })])),
  },
  "unawaited-write": {
    read: items,
    async write({ id }) {
      const saved = db.query(INSERT, [id]); // !
      if (right) await saved;
      else saved.catch((error) => console.error(error.message));
    },
  },
  "leaked-connection": {
    read: counters,
    async write() {
      const client = await db.connect();
      try {
        await client.query(ADD); // !
      } catch (error) {
        if (right) client.release(true);
        throw error;
      }
      client.release();
    },
  },

  // Caches
  "invalidated-first": {
    async read() {
      const known = await redis.get("a");
      if (known !== null) return Number(known);
      const { n } = (await db.query(A)).rows[0]; // !
      await redis.set("a", n, ...(right ? ["EX", 2] : [])); // !
      return n;
    },
    async write() {
      await redis.del("a"); // !
      await db.query(ADD); // !
    },
  },
  "cached-rejection": {
    async read() {
      remembered ??= db.query(A); // !
      if (right) remembered.catch(() => (remembered = undefined));
      return (await remembered).rows[0].n;
    },
  },

  // Queues
  "popped-job": {
    read: async () => (await redis.smembers("done")).sort(),
    write: async ({ id }) => void (await redis.rpush("jobs", id)),
    async work() {
      const id = await (right ? redis.lindex("jobs", 0) : redis.lpop("jobs")); // !
      if (id === null) return;
      await redis.sadd("done", id); // !
      if (right) await redis.lrem("jobs", 1, id);
    },
  },
  "dual-write": {
    read: items,
    async write({ id }) {
      await db.query(INSERT, [id]); // !
      if (!right) await redis.rpush("jobs", id); // !
    },
    async work() {
      const id = right ? (await db.query(NEW)).rows[0]?.name : await redis.lindex("jobs", 0);
      if (!id) return;
      await db.query(DONE, [id]);
      await redis.lrem("jobs", 1, id);
    },
  },
  "resent-outbox": {
    read: items,
    write: enqueue,
    async work() {
      for (const { name } of (await db.query(NEW)).rows) {
        await deliver(`/mails/${name}`, right ? name : undefined); // !
        await db.query(DONE, [name]); // !
      }
    },
  },

  // Locks
  "endless-lock": {
    read: counters,
    async write() {
      if ((await redis.set("lock", "1", "NX", ...(right ? ["PX", 1000] : []))) === null) refuse(409); // !
      try {
        await db.query(ADD); // !
      } finally {
        await redis.del("lock"); // !
      }
    },
  },
  "local-mutex": {
    read: counters,
    write: () => (turn = turn.catch(() => {}).then(async () => {
      const { n } = (await db.query(A)).rows[0]; // !
      const { rowCount } = await db.query(`update counters set n = $1 + 1 where name = 'a' ${right ? "and n = $1" : ""}`, [n]); // !
      if (rowCount === 0) refuse(409);
    })),
  },

  // Idempotency
  "key-before-work": {
    read: counters,
    write({ id }) {
      const pay = async (tx) => {
        if ((await tx.query("insert into keys values ($1) on conflict do nothing", [id])).rowCount === 0) return; // !
        await tx.query(ADD); // !
      };
      return right ? transaction(pay) : pay(db);
    },
  },
  "key-after-work": {
    read: async () => Number(await redis.get("paid")),
    async write({ id }) {
      if (right) return void (await redis.eval("if redis.call('sadd', 'keys', ARGV[1]) == 1 then redis.call('incr', 'paid') end", 0, id));
      if (await redis.sismember("keys", id)) return; // !
      await redis.incr("paid"); // !
      await redis.sadd("keys", id); // !
    },
  },
};

serve(services[process.argv[2]]);
