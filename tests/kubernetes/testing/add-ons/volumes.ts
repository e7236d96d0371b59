/** The default storage class. Each claim gets a new folder on the node of its first pod, which goes with the claim. */
import { rm } from "node:fs/promises";
import type { Api, Resource } from "./api.ts";

interface Claim extends Resource {
  readonly spec: {
    readonly storageClassName?: string;
    readonly volumeName?: string;
    readonly accessModes: readonly string[];
    readonly resources: { readonly requests: object };
  };
}

interface Volume extends Resource {
  readonly status: { readonly phase: string };
}

const CLASS = "local";
const PROVISIONER = "faultline.test/local";
const VOLUMES = "/api/v1/persistentvolumes";
const HOST = "kubernetes.io/hostname";

export async function provideVolumes(api: Api): Promise<void> {
  api.watch<Claim>("/api/v1/persistentvolumeclaims", async ({ metadata, spec }) => {
    const node = metadata.annotations?.["volume.kubernetes.io/selected-node"];
    if (node === undefined || spec.storageClassName !== CLASS || spec.volumeName !== undefined) return;
    const { name, namespace, uid } = metadata;
    await api.change("POST", VOLUMES, {
      metadata: {
        name: uid,
        labels: { [HOST]: node },
        annotations: { "pv.kubernetes.io/provisioned-by": PROVISIONER },
      },
      spec: {
        storageClassName: CLASS,
        claimRef: { name, namespace, uid },
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        persistentVolumeReclaimPolicy: "Delete",
        hostPath: { path: `/var/lib/volumes/${uid}`, type: "DirectoryOrCreate" },
        nodeAffinity: {
          required: {
            nodeSelectorTerms: [{ matchExpressions: [{ key: HOST, operator: "In", values: [node] }] }],
          },
        },
      },
    });
  });

  api.watch<Volume>(VOLUMES, async ({ metadata: { name, labels, annotations }, status }) => {
    if (status.phase !== "Released" || annotations?.["pv.kubernetes.io/provisioned-by"] !== PROVISIONER)
      return;
    await rm(`/run/nodes/${labels?.[HOST]}/lib/volumes/${name}`, { recursive: true, force: true });
    await api.change("DELETE", `${VOLUMES}/${name}`);
  });

  await api.change("POST", "/apis/storage.k8s.io/v1/storageclasses", {
    metadata: { name: CLASS, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: PROVISIONER,
    volumeBindingMode: "WaitForFirstConsumer",
  });
}
