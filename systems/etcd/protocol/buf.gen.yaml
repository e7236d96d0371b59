version: v2
plugins:
  - local: protoc-gen-ts_proto
    out: generated
    opt:
      - outputServices=grpc-js
      - esModuleInterop=true
      - forceLong=bigint
      - env=node
      - importSuffix=.ts
      - outputJsonMethods=false
      - outputPartialMethods=false
      - useOptionals=none
      - enumsAsLiterals=true
      - oneof=unions
      - unrecognizedEnum=false
