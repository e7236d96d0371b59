// Runs the statements that a request lists on a new connection. Another connection inserts a row and reads meanwhile.
const { once } = require("node:events");
const { setTimeout: sleep } = require("node:timers/promises");
const mariadb = require("mariadb");
const pg = require("pg");

/** Each returns a function that gives a statement's result with the state of the session, and one that closes. */
const drivers = {
  async postgres() {
    const client = new pg.Client(process.env.POSTGRES);
    await client.connect();
    const plain = ({ command, rowCount, rows }) => ({ command, rowCount, rows });
    const run = async (sql, values) => {
      const ready = once(client.connection, "readyForQuery");
      const result = await client.query(sql, values).then(
        (results) => (Array.isArray(results) ? results.map(plain) : plain(results)),
        ({ code, position }) => ({ code, position }),
      );
      return { ...result, state: (await ready)[0].status };
    };
    return [run, () => client.end()];
  },
  async mariadb() {
    const { hostname: host, port, username: user, pathname } = new URL(process.env.MARIADB);
    const connection = await mariadb.createConnection({ host, port, user, database: pathname.slice(1), bigIntAsNumber: true, insertIdAsNumber: true });
    const run = async (sql, values) => {
      const statement = values && (await connection.prepare(sql));
      const result = await (statement ? statement.execute(values) : connection.query(sql)).then(
        (rows) => (Array.isArray(rows) ? { rows } : rows),
        ({ errno }) => ({ errno }),
      );
      // The lowest bits say whether a transaction is open, and whether autocommit is on.
      return { ...result, state: connection.info.status & 3 };
    };
    return [run, () => connection.end()];
  },
};

require("node:http")
  .createServer(async (request, response) => {
    const { server, statements } = JSON.parse(Buffer.concat(await request.toArray()));
    const [[own, close], [other, closeOther]] = [await drivers[server](), await drivers[server]()];
    await other("drop table if exists t");
    await other(`create table t (id serial primary key, n int unique${server === "postgres" ? " deferrable initially deferred" : ""})`);
    const meanwhile = sleep(200).then(async () => {
      await other("insert into t (n) values (0)");
      return (await other("select id from t order by id")).rows.map(({ id }) => id);
    });
    const results = [];
    const began = Date.now();
    for (const statement of statements) results.push(await own(...[statement].flat(1)));
    const isDelayed = Date.now() - began > 100;
    const visible = await meanwhile;
    results.push(await other("select n from t order by n"));
    await Promise.all([close(), closeOther()]);
    response.setHeader("content-type", "application/json").end(JSON.stringify({ results, visible, isDelayed }));
  })
  .listen(8080);
