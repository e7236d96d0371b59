/** Writes the `register` client for a gRPC service, from the project's .proto file. */
import { posix } from "node:path";
import type { Note } from "../application/server.ts";
import { literal } from "../application/source.ts";
import type { Tree } from "../application/tree.ts";
import type { Client } from "./http-client.ts";

export const GRPC_PACKAGES = ["@grpc/grpc-js", "@grpc/proto-loader"];

interface Field {
  readonly type: string;
  readonly name: string;
}

interface Method {
  readonly name: string;
  readonly request: readonly Field[];
  readonly response: readonly Field[];
}

interface Service {
  readonly file: string;
  /** With its package. */
  readonly name: string;
  readonly methods: readonly Method[];
}

const BY_NAMES: Note = [
  "unsure",
  "the client tells a refusal by the names of the reply's fields; compare that with your server",
];

/** For a method that takes a key and a value, and one that returns the value. Undefined if no service has both. */
export function grpcClientIn(tree: Tree): Client | undefined {
  for (const service of servicesIn(tree)) {
    const keyed = service.methods.filter(({ request }) => named(request, /^key$/i));
    const write = keyed.find(
      ({ name, request }) => /put|set|write/i.test(name) && named(request, /^val(ue)?$/i),
    );
    const read = keyed.find(({ name, response }) => /get|read/i.test(name) && named(response, /^val(ue)?$/i));
    const remove = keyed.find(({ name }) => /^(del|delete|remove)(key|value)?$/i.test(name));
    if (write && read) return clientOf(service, write, read, remove);
  }
  return undefined;
}

function servicesIn({ files, text }: Tree): Service[] {
  return files
    .filter((file) => file.endsWith(".proto"))
    .flatMap((file) => {
      const source = text(file).replace(/\/\/.*|\/\*[\s\S]*?\*\//g, "");
      const [, space] = /\bpackage\s+([\w.]+)/.exec(source) ?? [];
      const services = source.matchAll(/\bservice\s+(\w+)\s*\{((?:[^{}]|\{[^{}]*\})*)\}/g);
      return [...services].map(([, service, body = ""]) => ({
        file,
        name: [space, service].filter(Boolean).join("."),
        methods: [...body.matchAll(/\brpc\s+(\w+)\s*\(\s*([\w.]+)\s*\)\s*returns\s*\(\s*([\w.]+)\s*\)/g)].map(
          ([, name = "", request = "", response = ""]) => ({
            name,
            request: fieldsOf(request, source),
            response: fieldsOf(response, source),
          }),
        ),
      }));
    });
}

function fieldsOf(message: string, source: string): Field[] {
  const [, body = ""] =
    new RegExp(`\\bmessage\\s+${message.split(".").at(-1)}\\s*\\{((?:[^{}]|\\{[^{}]*\\})*)\\}`).exec(
      source,
    ) ?? [];
  return [...body.matchAll(/([\w.]+)[ \t]+(\w+)\s*=\s*\d/g)].map(([, type = "", name = ""]) => ({
    type,
    name,
  }));
}

function named(fields: readonly Field[], pattern: RegExp): Field | undefined {
  return fields.find(({ name }) => pattern.test(name));
}

/** The code that is true if a reply is a refusal. Taking too much for one loses evidence, but raises no false alarm. */
function refusalOf({ response }: Method, isRead: boolean): string {
  const conditions = response.flatMap(({ type, name }) => {
    const field = `reply.${name}`;
    if (type === "bool" && /^(ok|success|is_?leader)$/i.test(name)) return `!${field}`;
    if (/^(err|error\w*|(wrong|not)_?leader|redirect\w*)$/i.test(name) && /^(bool|string)$/.test(type))
      return field;
    if (/^(err|error|status|code)$/i.test(name) && !/int/.test(type))
      return `!/^$|null|ok|success|none|not_?found|no_?key/i.test(${field})`;
    const isHint = /leader/i.test(name) && !named(response, /^(ok|success|err|error)$/i);
    return isHint
      ? `(${field}${isRead ? ` && !reply.${named(response, /^val(ue)?$/i)?.name}?.length` : ""})`
      : [];
  });
  return conditions.join(" || ");
}

function clientOf(service: Service, write: Method, read: Method, remove: Method | undefined): Client {
  const requestOf = ({ request }: Method): string => {
    const fields = [named(request, /^key$/i), named(request, /^val(ue)?$/i)].flatMap((field, i) => {
      const argument = i === 0 ? "key" : "value";
      const text = i === 0 ? argument : `String(${argument})`;
      const code =
        field?.type === "bytes" ? `Buffer.from(${text})` : field?.type === "string" ? text : argument;
      return field === undefined ? [] : field.name === code ? code : `${field.name}: ${code}`;
    });
    return `{ ${fields.join(", ")} }`;
  };
  const check = (refusal: string): string[] =>
    refusal ? [`      if (${refusal}) throw new Error(JSON.stringify(reply));`] : [];
  const value = `reply.${named(read.response, /^val(ue)?$/i)?.name}`;
  const found = named(read.response, /^(found|exists)$/i);
  return {
    ...connected(service, [
      "    async write(key, value) {",
      `      const reply = await call(${literal(write.name)}, ${requestOf(write)});`,
      ...check(refusalOf(write, false)),
      "    },",
      "    async read(key) {",
      `      const reply = await call(${literal(read.name)}, ${requestOf(read)}).catch((error) =>`,
      "        error.code === grpc.status.NOT_FOUND ? null : Promise.reject(error),",
      "      );",
      "      if (reply === null) return null;",
      ...check(refusalOf(read, true)),
      `      return ${found ? `reply.${found.name}` : `/^\\d+$/.test(${value})`} ? Number(${value}) : null;`,
      "    },",
      ...(remove
        ? [
            "    async delete(key) {",
            `      const reply = await call(${literal(remove.name)}, ${requestOf({ ...remove, request: remove.request.filter(({ name }) => /^key$/i.test(name)) })});`,
            ...check(refusalOf(remove, false)),
            "    },",
          ]
        : []),
    ]),
    notes: [
      [
        "client",
        `${write.name}${remove ? `, ${remove.name}` : ""} and ${read.name} of ${service.name} in ${service.file}`,
      ],
      BY_NAMES,
    ],
  };
}

/** A client whose `methods` may use `call`. */
function connected(
  { file, name }: Service,
  methods: readonly string[],
): Required<Pick<Client, "imports" | "helpers" | "lines">> {
  const options = `{ keepCase: true, defaults: true, enums: String, includeDirs: [${literal(posix.dirname(file))}, "."] }`;
  return {
    imports: ['import grpc from "@grpc/grpc-js";', 'import protoLoader from "@grpc/proto-loader";'],
    helpers: [
      `const proto = protoLoader.loadSync(${literal(posix.basename(file))}, ${options});\nconst Service = grpc.loadPackageDefinition(proto).${name};`,
    ],
    lines: [
      "({ address, port, timeoutMs }) => {",
      "  // Each request is sent once, on a connection of this client's own.",
      '  const options = { "grpc.enable_retries": 0, "grpc.use_local_subchannel_pool": 1 };',
      `  const client = new Service(\`\${address}:\${port}\`, grpc.credentials.createInsecure(), options);`,
      "  const call = (method, request) =>",
      "    new Promise((resolve, reject) =>",
      "      client[method](request, { deadline: Date.now() + timeoutMs }, (error, reply) => (error ? reject(error) : resolve(reply))),",
      "    );",
      "  return {",
      ...methods,
      "    close: () => client.close(),",
      "  };",
      "}",
    ],
  };
}
