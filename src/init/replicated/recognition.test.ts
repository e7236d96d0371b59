import { describe, expect, it } from "vitest";
import { folderWith } from "../../../cluster/services/start/testing/folder.ts";
import { treeAt } from "../application/tree.ts";
import { deletesFor } from "./deletes.ts";
import { clusterIn } from "./nodes.ts";
import { clientsFirst, numbersOf } from "./ports.ts";
import { candidatesIn, type Request } from "./requests.ts";
import { columnsOf } from "./trial.ts";

const found = (files: Parameters<typeof folderWith>[0]) => clusterIn(treeAt(folderWith(files)));
const composed = (services: object) => found({ "compose.yaml": { services } });
const built = (environment: object = {}, more: object = {}) => ({ build: ".", environment, ...more });

describe("a cluster", () => {
  const withUi = composed({
    nodeA: built({ P: "nodeB:1" }),
    nodeB: built({ P: "nodeA:1" }),
    ui: { image: "nginx" },
  });
  it("is the services that repeat and know each other", () => {
    expect(withUi?.compose).toEqual({ file: "compose.yaml", nodes: ["nodeA", "nodeB"] });
  });

  const overridden = found({
    "compose.yaml": { services: { kv1: built() } },
    "compose.override.yaml": { services: { kv2: built({ P: "kv1:1" }) } },
  });
  it("includes the override of its Compose file", () => {
    expect(overridden?.compose).toEqual({ file: "compose.yaml", override: "compose.override.yaml" });
  });

  const documented = found({
    "README.md": `$ go run ./cmd -id 1 -http :8001
      go run ./cmd -id 2 -http :8002 -join :8001 &
      go run ./cmd -id 3 -http :8003 -join :8001 # the last
      curl localhost:8001/kv/a`,
  });
  it("is the commands of a README, which may join in an order", () => {
    expect(documented?.build).toEqual(["go", "build", "-o", "faultline-app", "./cmd"]);
    expect(documented?.nodes.map(({ program }) => program?.startsAfter)).toEqual([undefined, ["n1"], ["n2"]]);
    expect(documented?.nodes[0].program?.command).toEqual(["./faultline-app", "-id", "1", "-http", ":8001"]);
  });

  const raft = "def append_entries(): pass\ndef request_vote(): pass";
  const numbered = {
    "start.sh": [1, 2, 3].map((id) => `python3 node${id}.py > ${id}.log 2>&1 &`).join("\n"),
  };
  const portless = found({ ...numbered, "raft.py": raft });
  it("is numbered commands without ports, if the source has Raft", () => {
    expect(portless?.nodes.map(({ program }) => program?.command)).toEqual(
      [1, 2, 3].map((id) => ["python3", `node${id}.py`]),
    );
  });

  it.each([
    ["its requests", found({ "raft.py": raft })],
    ["a library", found({ "main.go": 'import (\n\t"github.com/hashicorp/raft"\n)' })],
  ])("has no nodes yet if the project shows only Raft, by %s", (_, cluster) =>
    expect(cluster?.nodes).toEqual([]),
  );

  const three = (line) => ["a", "b", "c"].map((name, i) => line(name, i + 1));
  const procfile = (line, more = "") => ({
    Procfile: `\uFEFF# Nodes\r\n${three(line).join("\r\n")}\n${more}`,
  });
  const scripts = (line) => ({
    "package.json": {
      scripts: {
        start: "node kv.js",
        ...Object.fromEntries(["red", "green", "blue"].map((name, i) => [name, line(name, i + 1)])),
      },
    },
  });
  it.each(
    [
      [
        "a Procfile",
        procfile((name) => `${name}: ID=${name} perl kv.pl # c`, "ui: npm start"),
        { command: ["perl", "kv.pl"], env: { PORT: "5200", PS: "c.1", ID: "c" } },
      ],
      [
        "a Procfile with Foreman's ports",
        procfile((name) => `${name}: kv -p $PORT`),
        { command: ["kv", "-p", "5200"], env: { PORT: "5200", PS: "c.1" } },
      ],
      [
        "a Procfile for a shell",
        procfile((_, i) => `n${i}: cd ${i} && ../kv`),
        { command: ["sh", "-c", "cd 3 && ../kv"] },
      ],
      [
        "a Procfile that compiles",
        procfile((name) => `${name}: go run a.go b.go ${name}`),
        { command: ["./faultline-app", "c"] },
      ],
      [
        "a Procfile that compiles with a flag",
        procfile((name) => `${name}: go run -trimpath . ${name}`),
        { command: ["./faultline-app", "c"] },
      ],
      [
        "a Procfile with continued lines",
        procfile((name) => `nœud-${name}: kv \\\r\n  --peer \\\r\n  ${name}:7000`),
        { command: ["kv", "--peer", "c:7000"] },
      ],
      [
        "scripts named like a demonstration, beside Raft",
        {
          "package.json": {
            scripts: Object.fromEntries(three((_, i) => [`demo${i}`, `node kv.js 700${i}`])),
          },
          "raft.py": raft,
        },
        { command: ["npm", "run", "demo3"] },
      ],
      [
        "lines after a prompt",
        { "README.md": three((_, i) => `me@laptop:~/kv$ python3 kv.py 700${i}`).join("\n") },
        { command: ["python3", "kv.py", "7003"] },
      ],
      [
        "scripts of any names",
        scripts((name, i) => `node kv.js ${name} 700${i}`),
        { command: ["npm", "run", "blue"] },
      ],
      [
        "scripts without ports, beside Raft",
        { ...scripts((name) => `node kv.js ${name}.json`), "raft.py": raft },
        { command: ["npm", "run", "blue"] },
      ],
    ].map(([name, files, last]) => [name, found(files), last]),
  )("is %s", (_, cluster, last) =>
    expect(cluster?.nodes.slice(2).map(({ program }) => program)).toMatchObject([last]),
  );

  const slipped = treeAt(folderWith(procfile((name) => `${name}: kv`, "d kv")));
  it("loses no node to a slip in its Procfile", () =>
    expect(() => clusterIn(slipped)).toThrow(/line "d kv" cannot be read/));

  const replica = built({ DATABASE_URL: "postgres://db/app" });
  const worker = (command: string) => built({ API: "http://api" }, { command });
  it.each([
    [
      "replicas on a database",
      composed({ app1: replica, app2: replica, app3: replica, db: { image: "postgres" } }),
    ],
    [
      "an API with its workers",
      composed({ api: built(), mail: worker("node mail.js"), cron: worker("node cron.js") }),
    ],
    [
      "the Procfile of a service",
      found(procfile((_, i) => `worker${i}: node jobs.js ${i}`, "web: node app.js")),
    ],
    [
      "a script for each stage",
      found({
        "package.json": { scripts: { dev: "node a 3000", staging: "node a 3001", prod: "node a 8080" } },
      }),
    ],
    ["numbered commands without ports", found(numbered)],
    ["an application that mentions Raft", found({ "main.go": '// etcd has Raft.\nvar kind = "raft"' })],
    [
      "numbered tests",
      found({ "package.json": { scripts: { test1: "node t 1", test2: "node t 2", test3: "node t 3" } } }),
    ],
    [
      "one server, started in three ways",
      found({ "README.md": "node a -p 3000\nnode a -p 3000 -v\nnode a -p 3000 -q" }),
    ],
  ])("is not %s", (_, cluster) => expect(cluster).toBeUndefined());
});

it.each([
  [
    `-X PUT localhost:1/kv/a -H 'a: b' -d '{"value":5}'`,
    { method: "PUT", path: "/kv/<key>", body: { value: "<value>" }, isNumeric: true },
  ],
  [
    `http://h:1/do \\\n -d '{"op":"set","key":"a","value":"b"}'`,
    { method: "POST", path: "/do", body: { op: "set", key: "<key>", value: "<value>" } },
  ],
  [`-XPOST h:1/key -d '{"foo": "bar"}'`, { method: "POST", path: "/key", body: { "<key>": "<value>" } }],
  [`-L -X PUT http://127.0.0.1:1/my-key -d hello`, { method: "PUT", path: "/<key>", body: "<value>" }],
  [
    `-X POST http://h:1/set\\?key\\=a\\&value\\=1 # comment`,
    { method: "POST", path: "/set?key=<key>&value=<value>" },
  ],
  [`-X PUT h:1/set/a/b`, { method: "PUT", path: "/set/<key>/<value>" }],
  [
    `h:1/run -d '{"command":"SET x 1"}'`,
    { method: "POST", path: "/run", body: { command: "SET <key> <value>" } },
  ],
])("takes curl %s for a write", (line, request) => {
  expect(candidatesIn(`curl ${line}`, "").writes).toEqual([request]);
});

it("pairs the ports of nodes by their rank, in whatever order they were found", () => {
  expect(
    columnsOf([
      [8081, 9081],
      [9082, 8082],
    ]).map(String),
  ).toEqual(["8081,8082", "9081,9082"]);
});

it("puts ports of one kind first, also if peers have connected to only one node", () => {
  const open = (port, protocol, isOfPeers = false) => ({ port, protocol, isOfPeers });
  const sorted = (lists) => clientsFirst(lists).map((own) => String(numbersOf(own)));
  for (const protocol of ["HTTP", "plain TCP"])
    for (const primary of [1, 2])
      expect(
        sorted([1, 2].map((id) => [open(5300 + id, "plain TCP", id === primary), open(8080 + id, protocol)])),
      ).toEqual(["8081,5301", "8082,5302"]);
  expect(sorted([[open(70, "HTTP"), open(80, "HTTP")], [open(80, "HTTP")], []])).toEqual(["80,70", "80", ""]);
});

it("takes no request that deletes for a read", () => {
  const lines = [`h:1/kv/a`, `-X DELETE h:1/kv/a`, `h:1/do -d '{"op":"delete","key":"a"}'`];
  expect(candidatesIn(lines.map((line) => `curl ${line}`).join("\n"), "").reads).toEqual([
    { method: "GET", path: "/kv/<key>" },
  ]);
});

it.each([
  ["-X PUT h:1/kv/a -d 1", "h:1/kv/a", "", "DELETE /kv/<key>"],
  ["-X POST h:1/set?key=a&value=1", "h:1/get?key=a", "", "POST /del?key=<key>"],
  [`h:1/do -d '{"op":"set","key":"a","value":1}'`, "h:1/a", "", 'POST /do {"op":"delete","key":"<key>"}'],
  [`h:1/run -d 'SET x 1'`, "h:1/a", "", 'POST /run "DEL <key>"'],
  ["-X PUT h:1/kv/a -d 1", "h:1/kv/a", "-X POST h:1/v2/remove/a", "POST /v2/remove/<key>"],
])("tries a delete beside curl %s", (writing, reading, deleting, expected) => {
  const lines = [writing, reading, deleting, "-X DELETE h:1/members/n2", "-X POST h:1/remove"];
  const candidates = candidatesIn(lines.map((line) => `curl ${line}`).join("\n"), "");
  const [write, read] = [candidates.writes[0], candidates.reads[0]] as [Request, Request];
  const tried = deletesFor(write, read, candidates).map(({ method, path, body }) =>
    `${method} ${path} ${JSON.stringify(body) ?? ""}`.trim(),
  );
  expect(tried).toContain(expected);
  expect(tried.join()).not.toMatch(/members|<value>/);
});

it("tries the words with which a server compares the parts of its path", () => {
  const { reads } = candidatesIn("", `req.on("data", add); if (kind !== 'kv') return reply(404);`);
  expect(reads.map(({ path }) => path)).toEqual(["/kv/<key>", "/kv?key=<key>"]);
});
