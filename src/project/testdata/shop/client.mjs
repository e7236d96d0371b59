// The client of system.yaml: node client.mjs URL
import { createInterface } from "node:readline";

for await (const line of createInterface({ input: process.stdin })) {
  const { id, method, args } = JSON.parse(line);
  const path = { add: `/add/${args[0]}`, read: "/get" }[method];
  const outcome = path === undefined ? { result: null } : await call(path);
  console.log(JSON.stringify({ id, ...outcome }));
}

function call(path) {
  return fetch(process.argv[2] + path)
    .then((response) => response.json())
    .then(
      (result) => ({ result }),
      ({ message }) => ({ error: message }),
    );
}
