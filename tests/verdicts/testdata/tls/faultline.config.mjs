// Servers that speak only TLS, and ask for a client certificate.
import { readdirSync, readFileSync } from "node:fs";
import { defineConfig, defineSystem, mariadbClients, postgresClients, redisClients, replies, testCertificate, z } from "faultline";

const defaults = { place: "simulated", faults: [], duration: 1, rate: 20 };
const read = (name) => readFileSync(new URL(name, import.meta.url), "utf8");
/** The test makes these files with `openssl`: the key is of RSA, and the certificate is valid from today. */
const own = () => ({ ca: read("own.crt"), cert: read("own.crt"), key: read("own.key") });
const filesOf = ({ ca, cert, key }) => ({ "ca.pem": ca, "cert.pem": cert, "key.pem": key });
const CLIENTS = {
  right: own,
  paths: () => ({ ca: "own.crt" }),
};

/** Go's TLS 1.2: the JSON gateway of Debian 12's etcd. */
const gateway = defineSystem({
  name: "gateway",
  options: z.object({ client: z.enum(Object.keys(CLIENTS)).default("right") }),
  defaults,
  services: {
    api: {
      ports: [2379],
      ready: "/health",
      tls: ({ client }) => CLIENTS[client](),
      program: ({ listen, address }) => ({
        files: filesOf(own()),
        command: `etcd --listen-client-urls=https://${listen}:2379 --advertise-client-urls=https://${address}:2379
          --listen-peer-urls=http://${listen}:2380 --cert-file=cert.pem --key-file=key.pem --trusted-ca-file=ca.pem`.split(/\s+/),
      }),
    },
  },
  clients: {
    "unique-ids": ({ http }) => ({ generate: async () => (await http.post("/v3/kv/put", { key: "aw==" })).header.revision }),
  },
});

/** OpenSSL's TLS 1.3, in a system without services. */
const cache = defineSystem({
  name: "cache",
  ...redisClients(),
  defaults: { ...defaults, nodes: 1 },
  ports: [6379],
  tls: own,
  ready: replies("PING\r\n", /^\+PONG/),
  program: ({ listen }) => ({
    files: filesOf(own()),
    command: `redis-server --bind ${listen} --protected-mode no --port 0 --tls-port 6379
      --tls-cert-file cert.pem --tls-key-file key.pem --tls-ca-cert-file ca.pem`.split(/\s+/),
  }),
});

/** A Linux program between the clients and a Node program. With `retries`, it sends a failed call again. */
const relaying = (next) => ({
  ports: [8443],
  tls: () => testCertificate("client"),
  program: ({ services, options, name, address }) => ({
    files: { ...filesOf(testCertificate(name, [address])), "relay.py": read("relay.py") },
    command: ["/usr/bin/python3", "relay.py", services[next].url, options.retries],
  }),
});

const relay = defineSystem({
  name: "relay",
  options: z.object({ retries: z.number().default(0) }),
  defaults: { ...defaults, duration: 4, faultInterval: 1, rate: 10 },
  services: {
    counter: {
      ports: [8443],
      tls: () => testCertificate("api"),
      program: ({ name, address }) => ({
        command: ["node", "counter.mjs"],
        env: { TLS: JSON.stringify(testCertificate(name, [address])) },
      }),
    },
    api: relaying("counter"),
  },
  clients: {
    counter: ({ http }) => ({ add: (amount) => http.post(`/${amount}`), read: async () => Number(await http.get("/0")) }),
  },
});

/** The simulator cannot read what two Linux programs send each other. */
const relays = defineSystem({ ...relay, name: "relays", services: { ...relay.services, front: relaying("api") } });

/** The protocols of SQL begin in plain text, and then switch to TLS. */
const sql = { defaults: { ...defaults, nodes: 1, workload: "append", concurrency: 2 }, tls: own };
const postgresProgram = (name) => `/usr/lib/postgresql/${readdirSync("/usr/lib/postgresql").at(-1)}/bin/${name}`;

const postgres = defineSystem({
  name: "own-postgres",
  ...sql,
  ...postgresClients(),
  ports: [5432],
  program: ({ listen }) => ({
    user: "nobody",
    files: { ...filesOf(own()), "hba.conf": "hostssl all all all trust clientcert=verify-ca\n" },
    init: [["chmod", "600", "key.pem"], [postgresProgram("initdb"), "--no-sync", "-U", "postgres", "data"]],
    command: `${postgresProgram("postgres")} -D data -h ${listen} --unix-socket-directories= --hba-file=hba.conf
      --ssl=on --ssl-cert-file=../cert.pem --ssl-key-file=../key.pem --ssl-ca-file=../ca.pem`.split(/\s+/),
  }),
});

const mariadb = defineSystem({
  name: "own-mariadb",
  ...sql,
  ...mariadbClients({ database: "shop" }),
  ports: [3306],
  tls: () => testCertificate("client"),
  program: ({ listen, directory }) => ({
    user: "nobody",
    files: { ...filesOf(testCertificate("server")), "shop/db.opt": "" },
    command: `/usr/sbin/mariadbd --no-defaults --datadir=${directory} --bind-address=${listen} --socket=socket
      --skip-grant-tables --skip-name-resolve --innodb-log-file-size=8M --innodb-use-native-aio=0
      --require-secure-transport --ssl-cert=cert.pem --ssl-key=key.pem --ssl-ca=ca.pem`.split(/\s+/),
  }),
});

export default defineConfig({ systems: [gateway, cache, relay, relays, postgres, mariadb] });
