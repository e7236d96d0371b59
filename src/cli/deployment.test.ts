/** Compares the files of examples/queue with the command line. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { parseAddress } from "../settings/queue-address.ts";
import { huntCommand } from "./commands/campaign/hunt.ts";
import { workerCommand } from "./commands/campaign/worker.ts";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const commands = { hunt: huntCommand, worker: workerCommand };

/** Throws if the command line would. */
function flagsOf([name, ...words]: string[]) {
  return commands[name]()
    .exitOverride()
    .action(() => {})
    .parse(words, { from: "user" })
    .opts();
}

it("has a compose file whose commands are right and reach its Redis", () => {
  const { services } = parse(read("examples/queue/compose.yaml"), { merge: true });
  for (const { command, environment } of [services.worker, services.coordinator]) {
    expect(services[parseAddress(flagsOf(command).queue).host].command).toContain("--appendonly");
    expect(Object.keys(environment)).toEqual(["FAULTLINE_QUEUE_PASSWORD"]);
  }
  expect(read(services.worker.build.dockerfile)).toContain('ENTRYPOINT ["faultline"]');
});

it("has a manifest whose commands are right, reach its Redis and write to a volume", () => {
  const objects = parseAllDocuments(read("examples/queue/kubernetes.yaml")).map((each) => each.toJS());
  const service = objects.find(({ kind }) => kind === "Service");
  const ours = objects
    .flatMap(({ spec }) => spec.template?.spec.containers ?? [])
    .filter(({ image }) => image === "faultline");
  expect(ours.map(({ args }) => args[0])).toEqual(["worker", "hunt"]);
  for (const { args, env, volumeMounts } of ours) {
    const { queue, store } = flagsOf(args);
    expect(parseAddress(queue)).toMatchObject({
      host: service.metadata.name,
      port: service.spec.ports[0].port,
    });
    expect([store, env[0].name]).toEqual([volumeMounts[0].mountPath, "FAULTLINE_QUEUE_PASSWORD"]);
  }
});

it("does not install BullMQ with the package", () => {
  const { dependencies, optionalDependencies, peerDependenciesMeta } = JSON.parse(read("package.json"));
  for (const name of ["bullmq", "ioredis"]) {
    expect({ ...dependencies, ...optionalDependencies }).not.toHaveProperty(name);
    expect(peerDependenciesMeta[name]).toEqual({ optional: true });
  }
});
