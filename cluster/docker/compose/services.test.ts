import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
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
  [
    "{ a: { image: x, privileged: true, deploy: {} } }",
    /not supported: services\.a\.privileged, services\.a\.deploy/,
  ],
  ["{ a: { image: x, networks: { n: { ipv4_address: y } } } }", /services\.a\.networks\.n\.ipv4_address/],
  ["{ a: { image: x, depends_on: [b] } }", /no service b/],
  ["{ a: { image: x, depends_on: [a] } }", /cycle: a → a/],
  ["{ n2: { image: x }, n1: { image: x } }", /two services would be called n1/],
  ["{ a: {} }", /needs an image or a build/],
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
