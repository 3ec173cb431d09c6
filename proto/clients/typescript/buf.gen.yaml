# Generates the TypeScript types of the schema. `npm run build` does it first.
version: v2
clean: true
inputs:
  - directory: ../..
    paths: [../../frontdesk/v1]
plugins:
  - local: protoc-gen-es
    out: src/generated
    opt: [target=ts, json_types=true, import_extension=js]
