export const bugs = ["snapshot"];
