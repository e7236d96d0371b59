/**
 * Tests a system of your own as a real process, from code. The system is an HTTP server that keeps each key in a file.
 * It may also be lazy, and respond a while before it writes. A kill then loses writes that it has acknowledged.
 */
import { defineSystem, type PlanInput, runPlan, type StoredRun, z } from "faultline";

const PORT = 8080;

/** Usually a program of its own. Arguments: address, directory, milliseconds before it writes. */
const SERVER = `
const fs = require("node:fs");
const [address, directory, lazy] = process.argv.slice(1);
const notes = new Map(fs.readdirSync(directory).map((key) => [key, fs.readFileSync(directory + "/" + key, "utf8")]));
require("node:http").createServer((request, response) => {
  const key = request.url.slice(1);
  response.setHeader("Content-Type", "application/json");
  if (request.method === "GET") return response.end(notes.get(key) ?? "null");
  let text = "";
  request.on("data", (part) => { text += part; }).on("end", () => {
    notes.set(key, text);
    const write = () => {
      fs.writeFileSync(directory + "/.new", text);
      fs.renameSync(directory + "/.new", directory + "/" + key);
    };
    if (lazy === "0") write();
    else setTimeout(write, Number(lazy));
    response.end("null");
  });
}).listen(${PORT}, address);`;

const notebook = defineSystem({
  name: "notebook",
  summary: "a server that keeps notes in files",
  options: z.object({ lazyMs: z.int().min(0).default(0) }),
  defaults: { nodes: 1, workload: "register" },
  ports: [PORT],
  program: ({ listen, directory, options }) => ({
    command: [process.execPath, "-e", SERVER, "--", listen, directory, options.lazyMs],
  }),
  clients: {
    register: ({ http }) => ({
      read: async (key) => (await http.get<{ value: number } | null>(`/${key}`))?.value ?? null,
      write: (key, value) => http.put(`/${key}`, { value }),
    }),
  },
});

/** Runs the plan, and writes the run's history and report into the folder `store`. */
export function runNotebook(input: PlanInput, lazyMs: number, store = "store"): Promise<StoredRun> {
  return runPlan({ ...input, system: notebook, place: "processes", options: { lazyMs } }, { store });
}
