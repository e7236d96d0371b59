/** Services on real processes, and the transports of the backend `ssh`. */
import { chmodSync, existsSync } from "node:fs";
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("services");
const RUN = "run -s 1 --shrink-budget 0 -d 1s --place processes";

it("migrations may begin with a dump", () => {
  const project = open();
  const env = {
    XDG_CACHE_HOME: project.path(".cache"),
    MIGRATIONS: "dump-first",
    HOLDS: "select count(b) = 0 from t",
  };
  return project.check({ args: `${RUN} --system ./sql.mjs`, env, code: 0 });
});

testCases(open, { "failover-number": { args: `${RUN} --system ./failover.mjs`, code: 0 } });

// The program kubectl and ssh's proxy are stand-ins, which leave a file and open no connection.
it.each(["./kubectl exec -i", "ssh -F ssh-config"])(
  "%s is called in a way that can reach a shell",
  async (command) => {
    const project = open()
      .write("kubectl", '#!/bin/sh\ncase "$*" in *"box -- "*) touch reached;; esac; exit 1\n')
      .write("ssh-config", "Host box\n  RemoteCommand tmux attach\n  ProxyCommand touch reached\n");
    chmodSync(project.path("kubectl"), 0o755);
    await project.check({
      args: `run -s 1 --system ./counter.mjs --place ssh --hosts box --ssh-command '${command}'`,
      code: 254,
      reason: "host box: it cannot be reached",
    });
    expect(existsSync(project.path("reached"))).toBe(true);
  },
);
