import { defineConfig, defineSystem } from "faultline";

const SERVER = new URL("server", import.meta.url).pathname;

/** Every client talks to n1, so that the search takes the two nodes for one store without a leader. */
const systemOf = (name, command) =>
  defineSystem({
    name,
    defaults: { place: "simulated", nodes: 2 },
    quorum: "all",
    ports: [8000],
    program: ({ directory }) => ({ command: command(directory) }),
    clients: {
      register: ({ addressOf, timeoutMs }) => {
        const ask = async (key, request) => {
          const signal = AbortSignal.timeout(timeoutMs);
          return (await fetch(`http://${addressOf("n1")}:8000/${key}`, { ...request, signal })).json();
        };
        return {
          read: async (key) => (await ask(key))?.value ?? null,
          write: async (key, value) => void (await ask(key, { method: "PUT", body: JSON.stringify({ value }) })),
        };
      },
    },
  });

export default defineConfig({
  systems: [
    systemOf("cached", (directory) => [SERVER, directory]),
    systemOf("wrapped", (directory) => ["sh", "-c", `exec ${SERVER} ${directory}`]),
    systemOf("other", () => ["tail", "-f", "/dev/null"]),
  ],
});
