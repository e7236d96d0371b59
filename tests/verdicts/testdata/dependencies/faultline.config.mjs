import { defineConfig, defineSystem, defineWorkload, mariadb, postgres, z } from "faultline";

const likes = defineWorkload({
  name: "likes",
  operations: ({ read, write }) => ({
    like: write({ run: ({ http }) => http.post("/like") }),
    likes: read({ run: ({ http }) => http.get("/likes") }),
  }),
});
const address = ({ url, address, port }) => (url.startsWith("mysql") ? `root@tcp(${address}:${port})${new URL(url).pathname}` : url);
const system = (name, db) =>
  defineSystem({
    name,
    options: z.object({ fixed: z.boolean().default(false) }),
    defaults: { place: "simulated" },
    services: {
      db,
      api: {
        ports: [8080],
        program: ({ listen, options, services }) => ({
          command: ["./service", name],
          env: { HOST: listen, FIXED: `${options.fixed}`, DB: address(services.db) },
        }),
      },
    },
    workloads: [likes],
  });

export default defineConfig({ systems: [system("clean-close", postgres()), system("mysql-demote", mariadb())] });
