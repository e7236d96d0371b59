// A server whose ids are a count, which it starts again if its clock goes back.
import { defineSystem } from "faultline";

const SERVER = `let [last, count] = [0, 0];
require("http").createServer((_, response) => {
  if (Date.now() < last - 1000) count = 0;
  last = Date.now();
  response.end(String(++count));
}).listen(8470);`;

const system = (name, script) =>
  defineSystem({
    name,
    image: {},
    ports: [8470],
    program: () => ({ files: { "server.cjs": SERVER }, command: ["sh", "-c", script] }),
    clients: {
      "unique-ids": ({ address }) => ({ generate: async () => (await fetch(`http://${address}:8470`)).json() }),
    },
  });

export default {
  // Without NODE_OPTIONS, Node is like any other program.
  systems: [system("scripted", "node server.cjs"), system("native", "NODE_OPTIONS= node server.cjs")],
};
