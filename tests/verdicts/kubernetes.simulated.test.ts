/** The commands that the gallery's page has for Kubernetes. */
import { read } from "../docs/testing/pages.ts";
import { testKubernetes } from "./testing/kubernetes.ts";

const [restart, watch, controller] = read("examples/gallery/README.md").match(/run --system \.\/kube.*/g);

testKubernetes({
  "a restarted controller goes back in time": {
    args: restart,
    code: 1,
    anomaly: "client-assertions: failed assertion",
    prints: ["went back in time", /to api-2: GET \S+resourceVersion=0/],
  },
  "it does not with consistent lists": { args: restart.replace("=any", "=consistent"), code: 0 },
  "watches survive partitions, kills and compactions": {
    args: watch,
    code: 0,
    prints: ["partition x", "kill x", "compact x"],
  },
  "a controller's mistake is shown by its own calls": {
    args: controller,
    code: 1,
    anomaly: "final check: wrong final state",
    prints: [
      /^(?=[\s\S]*?(id-\d+) has no child)[\s\S]*PUT \S+\/\1 .*kube-controller.mjs:\d+.*the reply is lost/,
    ],
    omits: ["its watch receives"],
  },
  "the controller passes without it": { args: controller.replace("bug=true", "bug=false"), code: 0 },
});
