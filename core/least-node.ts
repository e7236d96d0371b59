/** The oldest major version of Node that runs Faultline, its agents and the programs of its helper image. */
export const LEAST_NODE = 26;
