import { postgres } from "faultline";
import { service } from "./define.mjs";

export default service("signup", {
  services: { db: postgres({ schema: "create table users (badge int generated always as identity, name text unique)" }) },
  operations: ({ read, write }) => ({
    join: write({ run: ({ http }) => http.post("/users") }),
    users: read({ run: ({ http }) => http.get("/users") }),
  }),
});
