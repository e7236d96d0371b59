import { fileURLToPath } from "node:url";
import { defineSystem, testCertificate } from "faultline";

export default defineSystem({
  name: "secure",
  defaults: { place: "simulated", nodes: 1, concurrency: 2, faults: [], duration: 2, rate: 10 },
  ports: [8443],
  tls: () => testCertificate("client"),
  program: ({ name, address }) => {
    const { ca, cert, key } = testCertificate(name, [address]);
    return { command: ["node", fileURLToPath(new URL("server.mjs", import.meta.url))], env: { TLS_CA: ca, TLS_CERT: cert, TLS_KEY: key } };
  },
  clients: {
    counter: ({ http }) => ({ add: (amount) => http.post("/add", { amount }), read: () => http.get("/total") }),
  },
});
