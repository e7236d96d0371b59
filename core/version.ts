/** The version of this package. */
export const version: string = "0.10.0";

/** The oldest major version of Node that runs Faultline, its agents and the programs of its helper image. */
export const LEAST_NODE = 26;

const LEAST_MINOR = 15;
/** The oldest release of Node that runs Faultline itself, since the simulator imitates that release. */
export const LEAST_NODE_RELEASE: string = `${LEAST_NODE}.${LEAST_MINOR}`;

/** A version without a minor number stands for the newest release of its line. */
export function isOldNode(release: string): boolean {
  const [major = Number.NaN, minor = Infinity] = release.split(".").map(Number);
  return major < LEAST_NODE || (major === LEAST_NODE && minor < LEAST_MINOR);
}
