/** The arguments that the library gained. */
import { defineSystem, type FunctionForm, type Members, parsePlan, type ServiceContext, testCertificate, tlsOf, z } from "faultline";

export const plan = parsePlan({
  script: [{ f: "write", key: "x", value: 1 }, { fault: "transfer", target: "follower", on: "leader" }, { f: "read", key: "x", expect: 1 }],
});

export const system = defineSystem({
  name: "store",
  quorum: "majority",
  protocol: { name: "raft", fields: { conflict: "mismatch" }, ignore: (_message, _route, via) => via.port === 9090 },
  ports: [8443],
  tls: () => ({ ...testCertificate("client"), servername: "store" }),
  program: () => ({ command: ["node", "server.js"] }),
  admin: {
    snapshot: ({ http }) => http.post("/snapshot"),
    transfer: ({ http }, to) => http.post("/transfer", { id: to.id }),
    remove: ({ http }, { name }) => http.post("/leave", { name }),
    add: ({ http }, { address, port }) => http.post("/join", { address, port }),
  },
  clients: {
    counter: ({ http }) => ({ add: (amount) => http.post("/add", { amount }), read: () => http.get("/total") }),
  },
});

export const add: FunctionForm = { argument: z.int(), example: 1, draw: (serial) => serial, key: "k", keys: z.string(), isRead: false, result: z.int(), resultOf: (output) => output, unique: (value) => [value] };

export const driverSettings = (context: ServiceContext) => ({ host: context.address, tls: tlsOf(context) });

export const replace = async (members: Members) => [await members.remove("n2", "n1"), await members.add("n2", false, "n1"), await members.transferLeader("n2", "n1")];
