/** What the deletion of a pod can do with a manifest. Nothing in a manifest says where the store keeps its data. */
import type { Container, SetSpec } from "./stateful-set.ts";

/** A `hostPath` stays behind if the replacement runs on another machine. */
const PASSING = ["emptyDir", "ephemeral", "hostPath"];

/** Returns sentences. */
export function risksOf(spec: SetSpec, store: Container): string[] {
  const { containers, initContainers = [] } = spec.template.spec;
  const all = [...initContainers, ...containers];
  const isOrdered = spec.podManagementPolicy === "OrderedReady" && all.some((each) => each.readinessProbe);
  return [
    lossOfData(spec, store) ?? [],
    isOrdered
      ? "The StatefulSet replaces pods in order (OrderedReady), so it cannot recover from the loss of a majority if readiness needs a majority."
      : [],
    store.imagePullPolicy === "Always" && !store.image.includes("@")
      ? `A replacement pulls ${store.image} again, so it runs another version if that tag has moved.`
      : [],
  ].flat();
}

function lossOfData({ volumeClaimTemplates = [], template }: SetSpec, store: Container): string | undefined {
  // A claim takes the place of the template's volume of the same name.
  const volumes = [
    ...volumeClaimTemplates.map(({ metadata }) => ({ name: metadata.name, persistentVolumeClaim: {} })),
    ...(template.spec.volumes ?? []),
  ];
  const mounts = (store.volumeMounts ?? [])
    .filter(({ readOnly }) => !readOnly)
    .map(({ name, mountPath }) => ({ mountPath, volume: volumes.find((each) => each.name === name) ?? {} }));
  if (!mounts.some(({ volume }) => "persistentVolumeClaim" in volume))
    return `The StatefulSet claims no volumes for container ${store.name}, so a deleted pod may lose all its data, including data that is not Faultline's.`;
  const lost = mounts.flatMap(({ mountPath, volume }) =>
    PASSING.filter((kind) => kind in volume).map((kind) => `${mountPath} (${kind})`),
  );
  return lost.length === 0
    ? undefined
    : `A deleted pod may lose what the store keeps in ${lost.join(" and ")}, including data that is not Faultline's.`;
}
