export const bugs = ["label"];
