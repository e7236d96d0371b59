import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { faultline } from "../../../tests/testing/command-line.ts";
import { folder } from "../../project/testing/folder.ts";
import { buildGo } from "../../project/testing/languages.ts";
import { projectWith } from "./testing/guess.ts";

const { home, cli, latest } = folder("examples/orders");

it("defines an application that logs in and runs its documented operations, and overwrites nothing", async () => {
  writeFileSync(join(home, "package.json"), JSON.stringify({ scripts: { start: "node api.mjs" } }));
  const document = JSON.parse(readFileSync(join(home, "openapi.json"), "utf8"));
  const schema = { properties: { name: {}, password: {} } };
  for (const path of ["/register", "/login"])
    document.paths[path] = { post: { requestBody: { content: { "application/json": { schema } } } } };
  writeFileSync(join(home, "openapi.json"), JSON.stringify(document));
  writeFileSync(join(home, "suite.yaml"), "mine");
  expect(await cli("init")).toMatchObject({ status: 0, stdout: expect.stringContaining("openapi.json") });
  expect(await cli("run --faults none --duration 2s --seed 1")).toMatchObject({ status: 0 });
  const events = latest("history.jsonl")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(events).toContainEqual(expect.objectContaining({ type: "ok", f: "POST /orders/{id}/pay" }));
  expect((await cli("init")).status).toBe(254);
  expect(readFileSync(join(home, "suite.yaml"), "utf8")).toBe("mine");
});

/** With a package of the user's own here, `init` does not pack Faultline. */
const INSTALLED = { devDependencies: { faultline: "npm:@example/faultline" } };
const RUN = "run --faults none --duration 1s --seed 1".split(" ");

async function initialized(files: Record<string, unknown>) {
  const root = projectWith({ "package.json": INSTALLED, ...files });
  expect(await faultline(["init"], root)).toMatchObject({ status: 0 });
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  return { root, read, workflow: read(".github/workflows/faultline.yml") };
}

it("defines a service in Go, which reaches etcd by a flag and its port by a settings file", async () => {
  const { root, read, workflow } = await initialized({
    "go.mod": "module example.com/flags\n\ngo 1.19\n",
    "store/store.go": "package store\n",
    "config.json": '{ "listen": "localhost:9000" }',
    "main.go": `package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	endpoints := flag.String("endpoints", "localhost:2379", "")
	flag.Parse()
	var config struct{ Listen string }
	text, _ := os.ReadFile("config.json")
	json.Unmarshal(text, &config)
	client, _ := clientv3.New(clientv3.Config{Endpoints: strings.Split(*endpoints, ",")})
	http.HandleFunc("/flags", func(w http.ResponseWriter, r *http.Request) {
		if _, err := client.Get(r.Context(), "flags"); err != nil {
			w.WriteHeader(503)
		}
	})
	log.Fatal(http.ListenAndServe(config.Listen, nil))
}
`,
  });
  expect(workflow).toMatch(/etcd-server[\s\S]*setup-go[\s\S]*go build -o faultline-app \./);
  expect(read(".gitignore")).toBe("node_modules/\n/faultline-app\n");
  buildGo(root, "faultline-app");
  expect(await faultline(RUN, root)).toMatchObject({ status: 0 });
});

it("defines a service in Flask, with its tables", async () => {
  const { root, workflow } = await initialized({
    "requirements.txt": "flask\ngunicorn\npsycopg2\n",
    "schema.sql": "create table notes (text text);",
    "app.py": `import os, psycopg2
from flask import Flask

app = Flask(__name__)

@app.get("/notes")
def notes():
    with psycopg2.connect(os.environ["DATABASE_URL"]) as db, db.cursor() as cursor:
        cursor.execute("select * from notes")
        return cursor.fetchall()
`,
  });
  expect(workflow).toContain("pip install -r requirements.txt");
  expect(await faultline(RUN, root)).toMatchObject({ status: 0 });
});

it("gives the workflow the project's Node and build, and user namespaces even without a database", async () => {
  const scripts = { "start:prod": "node dist/main.js", "build:prod": "tsc" };
  const { workflow } = await initialized({
    "package.json": { ...INSTALLED, scripts, engines: { node: ">=28" } },
  });
  expect(workflow).toMatch(/node-version: 28[\s\S]*unprivileged_userns=0[\s\S]*npm run build:prod/);
});

it("writes nothing into a project that it cannot read", async () => {
  const root = projectWith({ "Cargo.toml": "" });
  expect(await faultline(["init", "application"], root)).toMatchObject({
    status: 254,
    stderr: expect.stringContaining("defineSystem"),
  });
  expect(readdirSync(root)).toEqual(["Cargo.toml"]);
});

it("writes the starter of a cluster beside a config, and leaves that config alone", async () => {
  const root = projectWith({ "package.json": "{}", "faultline.config.ts": "export default {};" });
  expect(await faultline(["init", "cluster"], root)).toMatchObject({ status: 0 });
  expect(readdirSync(root)).toContain("suite.yaml");
  expect(readFileSync(join(root, "faultline.config.ts"), "utf8")).toBe("export default {};");
});
