export const bugs = ["stale"];
