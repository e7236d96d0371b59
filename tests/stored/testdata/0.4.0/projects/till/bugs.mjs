export const bugs = ["cash", "retry"];
