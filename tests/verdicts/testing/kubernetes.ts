import { cpSync } from "node:fs";
import { delimiter } from "node:path";
import { describe } from "vitest";
import { type Case, type Project, projectsOf, testCases } from "./cases.ts";

/** Declares a test for each case, in a copy of the gallery and testdata/kubernetes. `.ci/install` fetches the API server. */
export function testKubernetes(cases: { readonly [name: string]: Case }): void {
  const { KUBERNETES_SERVERS, PATH } = process.env;
  describe.skipIf(KUBERNETES_SERVERS === undefined)("Kubernetes", () => {
    const open = projectsOf("kubernetes");
    const withGallery = (): Project => {
      const project = open();
      cpSync("examples/gallery", project.path(), { recursive: true });
      return project;
    };
    const env = { PATH: [KUBERNETES_SERVERS, PATH].join(delimiter) };
    for (const [name, each] of Object.entries(cases))
      testCases(withGallery, { [name]: { ...each, args: `${each.args} --shrink-budget 0`, env } });
  });
}
