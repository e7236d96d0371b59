import { describe, expect, it } from "vitest";
import { folderWith } from "../../../cluster/services/start/testing/folder.ts";
import { treeAt } from "../application/tree.ts";
import { inProcfile } from "./procfile.ts";

function clusterWith(line: string, files: { readonly [path: string]: string } = {}, first = "") {
  const Procfile = first + [1, 2, 3].map((id) => `n${id}: ${line.replaceAll("ID", String(id))}\n`).join("");
  return inProcfile(treeAt(folderWith({ Procfile, ...files })), true);
}

it.each([
  ["5000 5100 5200", clusterWith("kv ID")],
  ["5000 5100 5200", clusterWith("cd data && kv ID")],
  ["7001 7002 7003", clusterWith("PORT=700ID kv")],
  ["5100 5200 5300", clusterWith("kv ID", {}, "release: ./migrate\n")],
  ["3000 3100 3200", clusterWith("kv ID", { ".env": "PORT=3000" })],
  ["5000 5100 5200", clusterWith("kv ID", { ".env": "PORT=3000", "README.md": "goreman start" })],
])("gives the nodes the ports %s (%#)", (ports, cluster) =>
  expect(cluster?.nodes.map(({ program }) => program?.env?.PORT).join(" ")).toBe(ports),
);

describe("the variables of a Procfile", () => {
  const cluster = clusterWith(
    "kv",
    { ".env": "A=1\nexport B=$A", ".foreman": "formation: all=2" },
    "release: a\n",
  );

  it("come from .env", () => {
    expect([cluster?.envFile, cluster?.variables]).toEqual([".env", { A: "1", B: "1" }]);
  });

  it("come with a note on all that is left out", () =>
    expect(cluster?.notes?.flatMap(([subject, text]) => (subject === "unsure" ? text : []))).toEqual([
      expect.stringContaining(".foreman"),
      expect.stringMatching(/^release /),
    ]));
});

it.each(
  [
    [
      "go run -tags dev . --port 7001",
      "go build -o faultline-app -tags dev .",
      "./faultline-app --port 7001",
    ],
    [
      "go run -race -tags=a a.go b.go c",
      "go build -o faultline-app -race -tags=a a.go b.go",
      "./faultline-app c",
    ],
    [
      "CGO_ENABLED=0 go run -ldflags '-X a=b' ./kv",
      "CGO_ENABLED=0 go build -o faultline-app -ldflags '-X a=b' ./kv",
      "./faultline-app",
    ],
    ["go run . --peers $PEERS", "go build -o faultline-app .", "sh -c ./faultline-app --peers $PEERS"],
    ["go run example.com/kv@v1", undefined, "go run example.com/kv@v1"],
    [`kv "a # b" # it's "c"`, undefined, "kv a # b"],
  ].map(([line, ...rest]) => [line, clusterWith(line as string), ...rest] as const),
)("reads %s", (_, cluster, build, command) => {
  expect(cluster?.build?.join(" ").replace("sh -c ", "")).toBe(build);
  expect(cluster?.nodes[0]?.program?.command?.join(" ")).toBe(command);
});
