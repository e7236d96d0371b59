// The store's client as a program, for the YAML definition.
let origin;
const methods = {
  open({ address }) {
    origin = `http://${address}:7000`;
  },
  read: async (key) => (await fetch(`${origin}/get/${key}`)).json(),
  write: async (key, value) => (await fetch(`${origin}/put/${key}/${value}`)).json(),
};
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", async (line) => {
    const { id, method, args } = JSON.parse(line);
    try {
      console.log(JSON.stringify({ id, result: (await methods[method](...args)) ?? null }));
    } catch (error) {
      console.log(JSON.stringify({ id, error: String(error.cause ?? error) }));
    }
  });
