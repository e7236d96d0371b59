/** etcd 3.5, beside the 3.4 on the PATH: for tests. `.ci/install` fetches it. */
export const etcd35: string | undefined = process.env.ETCD_35;

if (etcd35 === undefined) {
  if (process.env.CI !== undefined) throw new Error("ETCD_35 must name a binary of etcd 3.5");
  console.warn(
    "SKIPPED: no etcd 3.5 here; run .ci/install etcd35 FOLDER, and set ETCD_35=FOLDER/etcd35/etcd",
  );
}
