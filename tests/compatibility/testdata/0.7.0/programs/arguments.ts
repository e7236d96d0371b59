/** The arguments that the library gained. */
import { defineSystem, type Fault, parsePlan, readEnvFile, type RunResult } from "faultline";

export const plan = parsePlan({
  essentialNodes: ["n1"],
  outageWait: 5,
  script: [{ fault: "stall", target: "leader", value: { call: "fsync", in: "save" }, optional: true }, { f: "delete", key: "x" }],
});

export const system = defineSystem({
  name: "store",
  ports: [8080],
  program: () => ({ command: ["./kv"], env: readEnvFile(".env") }),
  admin: { rebuild: ({ http }) => http.post("/rebuild"), state: ({ http }) => http.get("/state") },
  clients: {
    set: ({ http }) => ({
      requestIds: true,
      add: (element, id) => http.post("/add", { element, id }),
      delete: (element, id) => http.post("/delete", { element, id }),
      read: () => http.get("/elements"),
    }),
  },
});

export const degrading = (fault: Fault): Fault => ({ ...fault, effect: "degraded" });

export const caveats = ({ livelocks = [], remarks = [], missedSteps = [] }: RunResult): readonly string[] => [...livelocks.map(({ node }) => node), ...remarks, `${missedSteps.length} missed steps`];
