/** Removes what a run has at the daemon: containers, volumes and its network. */
import type Docker from "dockerode";
import { reapAbandoned } from "../../real/host/reap.ts";
import { connect } from "./engine.ts";
import { HOST, host, ROLE, ROLES, RUN } from "./labels.ts";

/** Looks in a row that must find nothing: a request of a tester that is gone may still be executed. */
const CLEAN_LOOKS = 2;
const MOST_LOOKS = 100;
const PAUSE_MS = 100;

async function find(docker: Docker, label: string) {
  const filters = { label: [label] };
  const [containers, networks, { Volumes }] = await Promise.all([
    docker.listContainers({ all: true, filters }),
    docker.listNetworks({ filters }),
    docker.listVolumes({ filters }),
  ]);
  return { containers, networks, volumes: Volumes ?? [] };
}

/**
 * Removes all that bears the mark, and returns whether nothing is left. What is refused, because it is in use or about to
 * go, is left to the next look.
 */
export async function removeRun(mark: string): Promise<boolean> {
  const docker = await connect();
  let clean = 0;
  for (let look = 0; clean < CLEAN_LOOKS && look < MOST_LOOKS; look++) {
    const { containers, networks, volumes } = await find(docker, `${RUN}=${mark}`);
    clean = containers.length + networks.length + volumes.length === 0 ? clean + 1 : 0;
    // Podman would ask each container to end first, and wait.
    const live = containers.filter(({ State }) => State !== "exited");
    await Promise.allSettled(live.map(({ Id }) => docker.getContainer(Id).kill()));
    for (const role of ROLES) {
      const these = containers.filter(({ Labels }) => (Labels[ROLE] ?? "service") === role);
      await Promise.allSettled(
        these.map(({ Id }) => docker.getContainer(Id).remove({ force: true, v: true })),
      );
    }
    await Promise.allSettled([
      ...volumes.map(({ Name }) => docker.getVolume(Name).remove()),
      ...networks.map(({ Id }) => docker.getNetwork(Id).remove()),
    ]);
    if (clean < CLEAN_LOOKS) await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  return clean === CLEAN_LOOKS;
}

/** Whether no container of the run is left running in a network. */
export async function hasLeftNetwork(mark: string): Promise<boolean> {
  const docker = await connect();
  const running = await docker.listContainers({ filters: { label: [`${RUN}=${mark}`] } });
  return running.every(({ HostConfig }) => HostConfig.NetworkMode === "none");
}

export async function removeContainer(container: Docker.Container): Promise<void> {
  // Podman would ask it to end first, and wait.
  await container.kill().catch(() => undefined);
  await container.remove({ force: true, v: true });
}

/** Removes what runs of this machine have left whose reaper is gone as well. */
export async function removeAbandoned(docker: Docker): Promise<void> {
  const { containers, networks, volumes } = await find(docker, `${HOST}=${host()}`);
  const marks = [...containers, ...networks, ...volumes].flatMap(({ Labels }) => Labels?.[RUN] ?? []);
  await reapAbandoned(marks, removeRun);
}
