/** The version of this package. */
export const version: string = "0.10.0";

/** The oldest major version of Node that runs Faultline, its agents and the programs of its helper image. */
export const LEAST_NODE = 26;
