// For tests: the helpers of the client package, which it does not publish.

export * from "../../../../proto/clients/typescript/src/testing/corpus";
export * from "../../../../proto/clients/typescript/src/testing/fake-chat-server";
export { FakeStorage } from "../../../../proto/clients/typescript/src/testing/fake-site";
export * from "../../../../proto/clients/typescript/src/testing/hostile-values";
export * from "../../../../proto/clients/typescript/src/testing/schema-values";
