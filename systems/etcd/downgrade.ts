/** What `etcdctl downgrade enable` does, and the wait that etcd's procedure asks for after it. */
import type { EtcdClient } from "./client/client.ts";
import { DowngradeRequest_DowngradeAction, MaintenanceService } from "./protocol/generated/rpc.ts";

/** Rejects until the member has lowered both the cluster's version and that of its storage to 3.`minor`. */
export async function enableDowngrade(client: Pick<EtcdClient, "ask">, minor: number): Promise<void> {
  const version = `3.${minor}.0`;
  // The only valid target is the one below the cluster's version, which lags behind an upgrade too.
  const isClusterThere = await client
    .ask(MaintenanceService.downgrade, { action: DowngradeRequest_DowngradeAction.ENABLE, version })
    .then(
      () => false,
      (error: unknown) => {
        if (!String(error).includes("invalid downgrade target version")) throw error;
        return true;
      },
    );
  const { downgradeInfo, storageVersion } = await client.ask(MaintenanceService.status);
  if (!isClusterThere || !downgradeInfo?.enabled || storageVersion !== version)
    throw new Error(`the downgrade to 3.${minor} has not taken effect yet`);
}
