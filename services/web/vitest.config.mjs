export default { test: { setupFiles: "../../proto/clients/typescript/src/testing/setup.ts" } };
