export default { test: { setupFiles: "src/testing/setup.ts" } };
