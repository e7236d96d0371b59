// A counter that speaks only TLS, and asks for a client certificate.
import { defineSystem, testCertificate } from "faultline";

const SERVER = `let last = 0;
  require("https").createServer({ ...require("./tls.json"), requestCert: true }, (_, response) => response.end(String(++last))).listen(8443);`;

export default defineSystem({
  name: "secure",
  defaults: { workload: "unique-ids", faults: [], rate: 20, duration: 1 },
  ports: [8443],
  tls: () => testCertificate("client"),
  program: ({ name }) => ({
    files: { "tls.json": JSON.stringify(testCertificate(name)), "secure.cjs": SERVER },
    command: [process.execPath, "secure.cjs"],
  }),
  clients: { "unique-ids": ({ http }) => ({ generate: () => http.post("/") }) },
});
