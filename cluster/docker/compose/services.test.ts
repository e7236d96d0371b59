import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { bindOf, mountsOf } from "../containers/volumes.ts";
import { composeLayout } from "./services.ts";
import { interpolate } from "./variables.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-compose-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

function layout(text: string, nodes?: string[]) {
  const file = join(home, "compose.yaml");
  fs.writeFileSync(file, text);
  return composeLayout({ file, nodes, env: { TAG: 7 } });
}

it("turns services into nodes and helpers", () => {
  fs.writeFileSync(join(home, "db.conf"), "");
  const { nodes, helpers, ports } = layout(
    `services:
      db: { image: "db:$TAG", command: "serve --motd 'a b'", environment: [A=1=2], ports: ["127.0.0.1:1:5432"], shm_size: 1k,
            volumes: ["./db.conf:/etc/db.conf:ro", "data:/var/db"] }
      job: { image: job, depends_on: [db] }
      debug: { image: debug, profiles: [debug] }`,
    ["db"],
  );
  expect(nodes).toMatchObject([
    {
      name: "n1",
      hostname: "db",
      image: { name: "db:7" },
      copy: { "/etc/db.conf": join(home, "db.conf") },
      volumes: [{ path: "/var/db", name: "data" }],
      settings: { Cmd: ["serve", "--motd", "a b"], Env: ["A=1=2"], HostConfig: { ShmSize: 1024 } },
    },
  ]);
  expect(helpers).toMatchObject([{ name: "job", dependsOn: { n1: "service_started" } }]);
  expect(ports).toEqual([5432]);
});

it.each([
  ["read_only: true, tmpfs: /tmp, volumes: [/data], networks: [default]", []],
  ["read_only: true, volumes: ['./compose.yaml:/etc/a:ro']", ["read_only", "volumes.read_only"]],
  ["networks: [other]", ["networks"]],
  ["healthcheck: { test: x, retries: 1 }", ["healthcheck"]],
  ["healthcheck: { disable: true }", []],
  ["extra_hosts: ['host:host-gateway'], restart: always", ["restart", "extra_hosts.host-gateway"]],
  ["dns: 10.0.0.1, logging: {}, deploy: { placement: {} }", ["deploy.placement", "dns", "logging"]],
])("names what it does not apply of %s", (keys, expected) => {
  const { unapplied } = layout(`services: { a: { image: x, ${keys} }, b: { image: x } }`);
  expect(unapplied.map(({ key }) => key).sort()).toEqual(expected.sort());
});

/** The settings of each service, by its name. */
function settings(text: string, above = "") {
  const [file, override] = ["compose.yaml", "above.yaml"].map((name) => join(home, name));
  fs.writeFileSync(file, text);
  fs.writeFileSync(override, above);
  const { nodes } = composeLayout({ file, override });
  return Object.fromEntries(nodes.map(({ hostname, settings }) => [hostname, settings]));
}

const BASE = "{ image: x, tmpfs: [/a], cap_add: [A], environment: { A: 1, B: 2 }, command: a, user: u }";

it.each([
  ["tmpfs: !reset [/b]", "cap_add: [A], environment: [A=1, B=2], command: a, user: u"],
  [
    "tmpfs: /b, cap_add: !override [B, !reset C], environment: { A: !reset null }, user: !reset null",
    "tmpfs: [/a, /b], cap_add: [B], environment: [B=2], command: a",
  ],
  [
    "cap_add: &tagged !override [], tmpfs: *tagged, environment: { A: null }",
    "cap_add: [], environment: [A, B=2], command: a, user: u",
  ],
  [
    "tmpfs: null, cap_add: null, environment: null, command: null, user: null",
    "tmpfs: /a, cap_add: [A], environment: [A=1, B=2], user: u",
  ],
])("merges %s alike with extends and in an override", (keys, result) => {
  const { a: expected } = settings(`services: { a: { image: x, ${result} } }`);
  const { b, c } = settings(`services: { a: ${BASE}, b: { extends: a, ${keys} }, c: { extends: b } }`);
  const { tmpfs } = settings(`services: { tmpfs: ${BASE} }`, `services: { tmpfs: { ${keys} } }`);
  expect([b, c, tmpfs]).toEqual([expected, expected, expected]);
});

it("resolves extends in each file before it merges the files", () => {
  const { a, b, c, ...rest } = settings(
    `services: { a: ${BASE}, b: { extends: a }, c: { extends: a }, gone: { image: x } }`,
    "services: { a: { tmpfs: !reset [], cap_add: [B] }, c: { extends: a, user: !reset null }, gone: !reset null }",
  );
  expect(
    [a, b, c].map(({ User, HostConfig }) => [User, HostConfig.CapAdd, Object.keys(HostConfig.Tmpfs ?? {})]),
  ).toEqual([
    ["u", ["A", "B"], []],
    ["u", ["A"], ["/a"]],
    [undefined, ["A", "B"], ["/a"]],
  ]);
  expect(rest).toEqual({});
});

it.each([
  ["2024-1-2", "2024-01-02 00:00:00 +0000 UTC"],
  ["2024-01-02t03:04:05.120+02:00", "2024-01-02 03:04:05.12 +0200 +0200"],
  ["2024-01-02T03:04:05", "2024-01-02T03:04:05"],
  ["2024-02-30", "2024-02-30"],
  ["1000000.0", "1e+06"],
  ["100000.0", "100000"],
  ["0.00001", "1e-05"],
  ["123456789012345678901234", "1.2345678901234569e+23"],
])("gives the plain value %s as %s", (value, text) => {
  const { a } = settings(`services: { a: { image: x, shm_size: 1e6, environment: { A: ${value} } } }`);
  expect(a).toMatchObject({ Env: [`A=${text}`], HostConfig: { ShmSize: 1e6 } });
});

it("reads the escapes of a command", () => {
  const command = JSON.stringify(String.raw`"x\ny" x\ty 'x\ny' "x\\ny" "x\ry"`);
  const { a } = settings(`services: { a: { image: x, command: ${command} } }`);
  expect(a.Cmd).toEqual(["x\ny", "x\ty", "x\\ny", "x\\ny", "xry"]);
});

/** The environment of a service with this env file, beside this `.env`. */
function environment(text: string | Buffer, dotenv = "") {
  fs.writeFileSync(join(home, "a.env"), text);
  fs.writeFileSync(join(home, ".env"), dotenv);
  const service = '{ image: x, env_file: a.env, environment: { URL: "$DB_URL", BIG: 12345678901234567890 } }';
  return layout(`services: { a: ${service} }`).nodes[0].settings.Env;
}

it("reads env files in Compose's dialect", () => {
  const dotenv = "\uFEFFDB_HOST=db\nDB_URL=postgres://%{DB_HOST}:5432/shop\n".replace("%", "$");
  expect(environment('COLOUR=ff#00\nNOT_SET\nWORKERS=4 # a\r\nQUOTED="a\\"b"\nTAG', dotenv)).toEqual([
    ...["COLOUR=ff#00", "WORKERS=4", 'QUOTED=a"b', "TAG=7"],
    ...["URL=postgres://db:5432/shop", "BIG=12345678901234567890"],
  ]);
});

it.each([
  ['A=1\nB="open', /a\.env:2: a quote is not closed/],
  ["A B=1", /a\.env:1: expected NAME=value/],
  [Buffer.from("A=1", "utf16le"), /a\.env is not UTF-8/],
  ["# settings\rA=1\r", /a\.env ends its lines with CR alone/],
  ["A=1\rB=2", /a\.env ends its lines with CR alone/],
])("refuses the env file %j", (text, message) => {
  expect(() => environment(text)).toThrow(message);
});

it("gives effect to secrets, configs, links, deploy and port ranges", () => {
  fs.writeFileSync(join(home, "greeting.txt"), "hello");
  const { nodes, helpers, ports } = layout(
    `{ services: {
        db: { image: db, secrets: [greeting], configs: [{ source: conf, target: /etc/db.conf, mode: 0440, uid: "7" }],
              deploy: { replicas: 2, resources: { limits: { memory: 256M, cpus: "0.5" } } },
              ports: ["80-82:90-92", { target: 53, protocol: udp }] },
        api: { image: api, links: ["db:database"], deploy: { replicas: 2, restart_policy: { condition: any } },
               depends_on: { db: { condition: service_healthy, restart: true }, debug: { required: false } },
               env_file: [{ path: local.env, required: false }] },
        debug: { image: debug, profiles: [debug], privileged: true } },
      secrets: { greeting: { file: greeting.txt } }, configs: { conf: { content: "tag $TAG" } } }`,
    ["db"],
  );
  expect(nodes).toMatchObject(
    [1, 2].map((i) => ({
      name: `n${i}`,
      aliases: ["db", `db-${i}`, "database"],
      files: [
        { path: "/run/secrets/greeting", mode: 0o444, content: Buffer.from("hello") },
        { path: "/etc/db.conf", mode: 0o440, content: Buffer.from("tag 7"), owner: { uid: 7 } },
      ],
      settings: { HostConfig: { Memory: 256 << 20, NanoCpus: 5e8 } },
    })),
  );
  const dependsOn = { n1: "service_healthy", n2: "service_healthy" };
  expect(helpers).toMatchObject(["api-1", "api-2"].map((name) => ({ name, dependsOn, restarts: true })));
  expect(ports).toEqual([90, 91, 92]);
});

it.each([
  [
    "{ a: { image: x, privileged: true, pid: host } }",
    /not supported: services\.a\.privileged \(.*\), services\.a\.pid/,
  ],
  ["{ a: { image: x, networks: { n: { ipv4_address: y } } } }", /services\.a\.networks\.n\.ipv4_address/],
  ["{ a: { image: x, depends_on: [b] } }", /no service b/],
  ["{ a: { image: x, depends_on: [a] } }", /cycle: a → a/],
  ["{ n2: { image: x }, n1: { image: x } }", /two services would be called n1/],
  ["{ a: {} }", /needs an image or a build/],
  ["{ a: { image: x, secrets: [s] } }", /there is no s; define it/],
  ["{ a: { image: x, secrets: [s] } }\nsecrets: { s: { external: true } }", /secrets\.s: only Swarm/],
  [
    "{ a: { image: x, secrets: [s], tmpfs: /run } }\nsecrets: { s: { content: s } }",
    /would hide \/run\/secrets\/s/,
  ],
  ["{ a: { image: x, links: ['b:c'] }, b: { image: x }, c: { image: x } }", /c stands for both b and c/],
  ["{ a: { image: x, depends_on: [b] }, b: { image: x, profiles: [p], pid: host } }", /services\.b\.pid/],
  ["{ a: { extends: b }, b: { extends: a } }", /extends has a cycle/],
  ["{ a: { image: x, env_file: gone.env } }", /gone\.env does not exist/],
  ["{ a: { image: x, command: a 'b } }", /services\.a\.command: a quote is not closed/],
  ["{ a: [", /compose\.yaml: /],
])("refuses %s", (services, message) => {
  expect(() => layout(`services: ${services}`)).toThrow(message);
});

it.each([
  ["$$A $A %{A}", "$A a a"],
  ["%{E:-x}%{E-y}%{U-%{A}}", "xa"],
  ["%{A:+x}%{U+y}", "x"],
])("interpolates %s", (text, expected) => {
  expect(interpolate(text.replaceAll("%", "$"), { A: "a", E: "" })).toBe(expected);
});

it("keeps nocopy of a volume in either form, as far as the daemon's mount", () => {
  const volumes = "['a:/a:ro,nocopy', { source: b, target: /b, volume: { nocopy: true } }, 'c:/c']";
  const [node] = layout(`services: { a: { image: x, volumes: ${volumes} } }`).nodes;
  const binds = (disk?) =>
    mountsOf("m", "n1", node.volumes, [], disk).map((mount) => bindOf(mount).split(":")[2]);
  expect(binds()).toEqual(["nocopy", "nocopy", undefined]);
  // The daemon refuses the option for a directory, into which it never copies.
  expect(binds({ root: "/disk", data: "/disk/data" })).toEqual([undefined, undefined, undefined]);
});

it.each([
  ["[a=10.0.0.1, 'b:::1']", "{ a: 10.0.0.2, c: [10.0.0.3] }"],
  ["{ a: 10.0.0.1, b: '::1' }", "[a=10.0.0.2, 'c:10.0.0.3', 'a:10.0.0.1']"],
  ["{ a: 10.0.0.1, b: '::1', d: 10.0.0.4 }", "{ a: 10.0.0.2, c: 10.0.0.3, d: !reset null }"],
])("merges the extra_hosts %s and %s", (below, above) => {
  const text = `services: { a: { image: x, extra_hosts: ${below} }, b: { extends: a, extra_hosts: ${above} } }`;
  expect(layout(text).nodes[1].extraHosts).toEqual(["a:10.0.0.1", "a:10.0.0.2", "b:::1", "c:10.0.0.3"]);
});
