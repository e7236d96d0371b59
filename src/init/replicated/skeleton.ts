/** The client that `init` writes if no request has worked: the user fills in its write and its read. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are source code
import type { Note } from "../application/server.ts";
import type { Client } from "./http-client.ts";
import { described, type OpenPort } from "./ports.ts";

const NUMBER_IN = `// A read returns the number that was written, or null if the key is missing.
const numberIn = (value) => ([undefined, null, ""].includes(value) ? null : Number(value));`;

const TO_FILL_IN: Note = [
  "to do",
  "fill in the write and the read: the lines marked FILL IN in the client of faultline.config.mjs",
];

const EXCHANGE = `// Sends a request on a new connection. \`parse\` gets all bytes so far, and returns undefined until the reply is complete.
const exchange = ({ address, port, timeoutMs }, request, parse) =>
  new Promise((resolve, reject) => {
    let bytes = Buffer.alloc(0);
    const socket = connect({ host: address, port, timeout: timeoutMs });
    socket.on("error", reject).on("timeout", () => socket.destroy(new Error("the node did not reply")));
    socket.on("close", () => reject(new Error("the node closed the connection")));
    socket.on("data", (data) => {
      try {
        const reply = parse((bytes = Buffer.concat([bytes, data])));
        if (reply === undefined) return;
        resolve(reply);
        socket.destroy();
      } catch (error) {
        socket.destroy(error);
      }
    });
    socket.write(request);
  });`;

const RESP_CALL = `// One command of RESP, whose reply is a simple text, a number, a bulk string or null. An error is thrown.
const call = (node, ...words) =>
  exchange(node, \`*\${words.length}\\r\\n\${words.map((word) => \`$\${Buffer.byteLength(String(word))}\\r\\n\${word}\\r\\n\`).join("")}\`, (bytes) => {
    const [first, second, third] = String(bytes).split("\\r\\n");
    if (second === undefined) return undefined;
    if (first[0] === "-") throw new Error(first.slice(1));
    if (first[0] !== "$") return first.slice(1);
    return first === "$-1" ? null : third === undefined ? undefined : second;
  });`;

const LINE_IN = `const lineIn = (bytes) => (bytes.includes("\\n") ? String(bytes).trim() : undefined);`;
const CONNECT = 'import { connect } from "node:net";';

type Style = Pick<Client, "imports" | "helpers"> & {
  readonly parameter: string;
  readonly hint?: string;
  readonly write: string;
  readonly read: string;
};

const HTTP: Style = {
  helpers: [],
  parameter: "{ http }",
  write: "(key, value) => http.put(`/kv/${key}`, { value: String(value) })",
  read: "async (key) => numberIn((await http.get(`/kv/${key}`, { results: { 404: null } }))?.value)",
};

const STYLES: { readonly [protocol in OpenPort["protocol"]]: Style } = {
  HTTP,
  RESP: {
    imports: [CONNECT],
    helpers: [EXCHANGE, RESP_CALL],
    parameter: "node",
    write: '(key, value) => call(node, "SET", key, value)',
    read: 'async (key) => numberIn(await call(node, "GET", key))',
  },
  "plain TCP": {
    imports: [CONNECT],
    helpers: [EXCHANGE, LINE_IN],
    parameter: "node",
    hint: "Use exchange, the store's own driver with node.address and node.port, or a client in another language (docs/guides/clients.md). For a driver, make this function async, connect here, and add close: () => … to the client.",
    write:
      'async (key, value) => { if ((await exchange(node, `set ${key} ${value}\\n`, lineIn)) !== "OK") throw new Error("refused"); }',
    read: "async (key) => numberIn(await exchange(node, `get ${key}\\n`, lineIn))",
  },
};

/** `ports` are those of the first node, and the first of them is the one to which the client connects. */
export function skeletonFor(ports: readonly OpenPort[] = []): Client {
  const [first] = ports;
  const { imports = [], helpers, parameter, hint, write, read } = STYLES[first?.protocol ?? "HTTP"];
  const comments = [
    ...(first ? [`The first node has opened ${described(ports)}.`] : []),
    ...(ports.length > 1
      ? [
          "The client connects to the first of each node's ports. If that is the wrong one, change their order.",
        ]
      : []),
    ...(hint ? [hint] : []),
  ];
  return {
    isUnfinished: true,
    imports,
    helpers: [...helpers, NUMBER_IN],
    lines: [
      `(${parameter}) => ({`,
      ...comments.map((comment) => `  // ${comment}`),
      `  write: fillIn("write"), // FILL IN, and throw at a refusal, as in: ${write}`,
      `  read: fillIn("read"), // FILL IN, as in: ${read}`,
      "})",
    ],
    notes: [
      ...(first ? [["ports", `the first node has opened ${described(ports)}`] as const] : []),
      TO_FILL_IN,
    ],
  };
}
