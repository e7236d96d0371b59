/** What the proto files say, at run time: for JSON. */
import {
  createFileRegistry,
  type DescFile,
  type DescMethod,
  type FileRegistry,
  fromBinary,
} from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { descriptors } from "../../etcd/protocol/generated/descriptors.ts";

let registry: FileRegistry | undefined;
let methods: ReadonlyMap<string, DescMethod> | undefined;

/** It is made at the first call, since most simulated runs never need it. */
export function schema(): FileRegistry {
  registry ??= createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors, "base64")));
  return registry;
}

/** Every service's methods by path, "/package.Service/Method". */
export function methodSchemas(): ReadonlyMap<string, DescMethod> {
  methods ??= new Map(
    [...schema().files].flatMap((file: DescFile) =>
      file.services.flatMap((service) =>
        service.methods.map((method) => [`/${service.typeName}/${method.name}`, method] as const),
      ),
    ),
  );
  return methods;
}
