// Servers that speak only TLS, and ask for a client certificate.
import { readFileSync } from "node:fs";
import { defineConfig, defineSystem, redisClients, testCertificate, z } from "faultline";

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
  program: ({ listen }) => ({
    files: filesOf(own()),
    command: `redis-server --bind ${listen} --protected-mode no --port 0 --tls-port 6379
      --tls-cert-file cert.pem --tls-key-file key.pem --tls-ca-cert-file ca.pem`.split(/\s+/),
  }),
});

/** A Linux program between the clients and a Node program. With `retries`, it sends a failed call again. */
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
    api: {
      ports: [8443],
      tls: () => testCertificate("client"),
      program: ({ services: { counter }, options }) => ({
        files: { ...filesOf(counter.tls), "relay.py": read("relay.py") },
        command: ["/usr/bin/python3", "relay.py", counter.url, options.retries],
      }),
    },
  },
  clients: {
    counter: ({ http }) => ({ add: (amount) => http.post(`/${amount}`), read: async () => Number(await http.get("/0")) }),
  },
});

export default defineConfig({ systems: [gateway, cache, relay] });
