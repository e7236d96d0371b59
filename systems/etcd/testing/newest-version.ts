/** Debian's newest etcd, for tests. `.ci/install` fetches it. */
export const newestEtcd: string | undefined = process.env.ETCD_NEW;

if (newestEtcd === undefined)
  console.warn(
    "SKIPPED: no current etcd here; run .ci/install etcdnew FOLDER, and set ETCD_NEW=FOLDER/etcdnew/etcd",
  );
