import { describe, expect, it, vi } from "vitest";
import { folderWith } from "../../cluster/services/start/testing/folder.ts";
import { recognise } from "./recognise.ts";

vi.mock("./replicated/trial.ts", async (original) => ({
  ...(await original<object>()),
  tryCluster: async () => ({ ports: [], failure: "n1 ended at boot" }),
}));

vi.mock("./replicated/script.ts", () => ({
  observedCluster: async () => undefined,
  requireNoOldData: async () => [],
}));

const answering = (root: string, text: string) => {
  const answers = text.split("\n");
  const ask = async () => answers.shift() ?? expect.fail("one question too many");
  return recognise(root, "store", { say: () => {}, ask });
};

describe("typed commands that do not start", () => {
  const [empty, deployed] = [folderWith({}), folderWith({ Procfile: "web: kv" })];

  it.each([
    ["pasted from a page", "# First\n$ kv\\\na\n\n# Second\n$ kv b\n\n$ kv c\n", ["kv a", "kv b", "kv c"]],
    ["of two nodes", "kv a\nP=a@h kv > log\n\n", ["kv a", "P=a@h kv > log"]],
  ])("are kept in a Procfile, %s", async (_, text, lines) =>
    expect((await answering(empty, text))?.files.get("Procfile")).toBe(
      lines.map((line, i) => `n${i + 1}: ${line}\n`).join(""),
    ),
  );

  it("leave a service's Procfile alone, and get no made-up port", async () => {
    const store = await answering(deployed, "kv a\nkv b\nkv c\n");
    expect([store?.files.has("Procfile"), store?.notes[0]]).toEqual([false, ["nodes", "your commands"]]);
  });

  it("must be at least one", () => expect(answering(empty, "")).rejects.toThrow(/no commands.*Procfile/));
});

describe("a Procfile with a line unlike the others", () => {
  const Procfile = `first: python lead.py\n${[1, 2, 3].map((id) => `f${id}: python follow.py ${id}\n`).join("")}`;
  const root = folderWith({ Procfile, "requirements.txt": "" });
  const read = (kind?: "store") => recognise(root, kind, { say: () => {}, ask: undefined });

  it("has it named as left out", async () =>
    expect((await read())?.notes).toContainEqual([
      "unsure",
      expect.stringMatching(/^first of the Procfile/),
    ]));

  it("has it started, if the user says that this is a store", async () =>
    expect((await read("store"))?.files.get("faultline.config.mjs")).toContain("lead.py"));

  it("gets its Python packages in the workflow", async () =>
    expect((await read())?.toolchain.build).toMatch(/pip install -r requirements.txt.*GITHUB_PATH/));
});
