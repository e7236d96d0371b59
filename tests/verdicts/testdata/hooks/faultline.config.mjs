import { defineConfig, defineSystem } from "faultline";
import { register, store } from "./store.mjs";

class Client {
  #http;
  constructor({ http }) {
    this.#http = http;
  }
  read(key) {
    return this.#http.get(`/get/${key}`);
  }
  write(key, value) {
    return this.#http.put(`/put/${key}/${value}`);
  }
  ping() {}
}

const systems = {
  moving: { admin: { move: ({ http, value, random }) => http.post(`/move/${value ?? `r${random.below(3)}`}`) } },
  refusing: { admin: { compact: ({ http }) => http.post("/compact") } },
  slow: {
    admin: { compact: ({ http }) => http.post("/slow/8") },
    program: (node) => ({ ...store.program(node), setup: [["node", "-e", "setTimeout(() => {}, 40_000)"]] }),
  },
  defective: { admin: { move: ({ http, value }) => http.post(`/move/${value.key}`) } },
  compared: { admin: { state: async ({ http }) => ({ position: 1, parts: { digest: await http.get("/digest") } }) } },
  misspelt: {
    lead: () => true,
    admin: { stat: () => {} },
    clients: { register: (context) => ({ ...register(context), compareAndSet() {} }), registre: register },
  },
  classy: { clients: { register: (context) => new Client(context) } },
  watched: {
    clients: {
      watch: (context) => ({
        write: register(context).write,
        async *watch(key, { lines }) {
          for await (const line of lines(`/watch/${key}`)) yield Number(line);
        },
      }),
    },
  },
};

export default defineConfig({
  systems: Object.entries(systems).map(([name, fields]) => defineSystem({ ...store, name, ...fields })),
});
