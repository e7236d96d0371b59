// Only a runner fills in the ending. TypeScript itself needs esbuild, which does not start under Wine 8.
import "./package";
import "./server.mjs";
