/** What `init` says in a project whose server it cannot find. */
import { posix } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { isSource, type Tree } from "./tree.ts";

const MANIFEST =
  /(^|\/)(go\.mod|pyproject\.toml|requirements\.txt|Pipfile|pom\.xml|build\.gradle(\.kts)?|Cargo\.toml|Gemfile|composer\.json|mix\.exs|\w+\.csproj|Procfile|Dockerfile|(docker-)?compose\.ya?ml)$/;
/** The manifest of a part of the project that a reader may know. */
const PART = /\/(go\.mod|pyproject\.toml|requirements\.txt|Pipfile|package\.json)$/;

const DEFINITION = `import { defineConfig, defineSystem, defineWorkload, postgres } from "faultline";

const api = defineWorkload({
  name: "api",
  operations: ({ read, write }) => ({
    list: read({ run: ({ http }) => http.get("/items") }),
    add: write({ run: ({ http }) => http.post("/items", { name: "a" }) }),
  }),
});
const services = {
  db: postgres(), // or etcd(), mariadb(), redis()
  app: {
    ports: [8080],
    program: ({ services }) => ({ command: ["./server"], env: { DATABASE_URL: services.db.url } }),
  },
};
export default defineConfig({
  systems: [defineSystem({ name: "app", defaults: { place: "simulated" }, services, workloads: [api] })],
});`;

/** Its message goes on with the lines to write for a service. */
export class UnreadableProject extends UsageError {
  readonly reason: string;

  constructor(reason: string) {
    super(
      [
        reason,
        "To define it yourself, save this as faultline.config.mjs, with your own command, port and requests:\n",
        DEFINITION.replace(/^(?=.)/gm, "  "),
        "\ndocs/guides/services.md explains it. For an example instead, name a starter: faultline init simulated",
      ].join("\n"),
    );
    this.reason = reason;
  }
}

/** Throws UnreadableProject if the folder has a project. `reason` is a reader's. */
export function requireEmpty({ files }: Tree, reason: string | undefined): void {
  // There `init` refuses anyway, for a better reason.
  if (files.some((file) => file.startsWith("faultline.config."))) return;
  const sign = files.find((file) => MANIFEST.test(file)) ?? files.find(isSource);
  if (sign === undefined && reason === undefined) return;
  const why =
    reason ?? `it has ${sign}, but no server in Node, in Go, or in Python with Flask, Django or FastAPI`;
  const parts = [...new Set(files.filter((file) => PART.test(file)).map(posix.dirname))].slice(0, 5);
  throw new UnreadableProject(
    [
      `init cannot read this project: ${why}.`,
      ...(parts.length > 0 ? [`If the server is in ${parts.join(" or ")}, run init there.`] : []),
    ].join("\n"),
  );
}
