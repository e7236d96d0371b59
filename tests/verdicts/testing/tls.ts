import { execFileSync } from "node:child_process";
import { type Open, projectsOf } from "./cases.ts";

/** Copies of testdata/tls, each with a certificate as a user would make it. */
export function tlsProjects(): Open {
  const open = projectsOf("tls");
  return () => {
    const project = open();
    const words = "req -x509 -newkey rsa:2048 -nodes -subj /CN=own -keyout own.key -out own.crt";
    execFileSync("openssl", words.split(" "), { cwd: project.path(), stdio: "ignore" });
    return project;
  };
}
