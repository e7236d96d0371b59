/** Small projects for `init`, and what its definition gives a node. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { type Application, applicationIn } from "../definition.ts";

export const NODE = {
  listen: "LISTEN",
  address: "SELF",
  services: {
    db: { url: "db://root@host/test", address: "DB", port: 1 },
    redis: { url: "REDIS", address: "CACHE", port: 2 },
    store: { url: "http://e1:3", urls: ["http://e1:3", "http://e2:3"], address: "e1", port: 3 },
  },
};

/** A folder that is removed after the test. Contents that are no text become JSON. */
export function projectWith(files: Record<string, unknown>): string {
  const root = mkdtempSync(join(tmpdir(), "faultline-init-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), typeof content === "string" ? content : JSON.stringify(content));
  }
  return root;
}

/** Evaluates the written files, with functions in place of Faultline's that return what they get. */
export async function guess(given: Record<string, unknown> | string) {
  const root = typeof given === "string" ? given : projectWith(given);
  const { files, notes, toolchain } = (await applicationIn(root)) as Application;
  const [config = "", ...others] = [...files].map(([path, text], i) =>
    text.replace(/^export default/m, i === 0 ? "return" : `const ${path.split(".")[1]} =`),
  );
  const code = others.join("") + config.replace(/^import .*/gm, "");
  const names = ["defineConfig", "defineSystem", "defineWorkload", "postgres", "mariadb", "redis", "etcd"];
  const [system] = new Function("existsSync", ...names, code)(
    (path: string) => path.startsWith(".venv/"),
    ...names.map((use) => (fields: object) => ({ use, ...fields })),
  ).systems;
  const routes = code.match(/(?<="GET )[^"]+/g);
  return { ...system, ...system.services.app.program(NODE), toolchain, routes, all: code + notes.join("\n") };
}
