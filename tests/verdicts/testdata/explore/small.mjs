// SERVICE names one of small.api.mjs.
import { effects, redis } from "faultline";
import { service } from "./define.mjs";

const { SERVICE } = process.env;

export default service(SERVICE, {
  command: ["node", "small.api.mjs", SERVICE],
  services: SERVICE === "ping" ? { cache: redis() } : { out: effects() },
  operations: ({ read, write }) => ({
    write: write({ run: ({ http }) => http.post("/write") }),
    ...(SERVICE !== "impatient" && { other: write({ run: ({ http }) => http.post("/other") }) }),
    read: read({ run: ({ http }) => http.get("/read") }),
  }),
});
