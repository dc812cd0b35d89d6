/** Builds the service descriptions for server reflection from the .proto files. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import protoLoader, { type PackageDefinition } from '@grpc/proto-loader'
import { ReflectionService } from '@grpc/reflection'
import { protoPath as healthProto } from 'grpc-health-check'
import descriptor, {
  type IDescriptorProto,
  type IFileDescriptorProto,
} from 'protobufjs/ext/descriptor.js'

/** Each step takes up to 100 ms, so the function yields between them to let the node send heartbeats. */
export async function reflectionOf(
  root: string,
  files: readonly string[],
): Promise<ReflectionService> {
  await nextTurn()
  const definitions = protoLoader.loadSync([...files, healthProto], {
    includeDirs: [root],
    keepCase: true,
  })
  await nextTurn()
  const named = withEntryNames(definitions)
  await nextTurn()
  return new ReflectionService(named)
}

/**
 * Fixes the type names of map entries. The entry type of a field `statuses` must be named `StatusesEntry`. protobufjs
 * omits the suffix, and Go programs such as grpcurl then refuse the whole file.
 */
function withEntryNames(definitions: PackageDefinition): PackageDefinition {
  const named = new Map<Buffer, Buffer>()
  const renamed = (bytes: Buffer): Buffer => {
    let made = named.get(bytes)
    if (made === undefined) {
      const file = descriptor.FileDescriptorProto.decode(bytes) as unknown as IFileDescriptorProto
      for (const message of file.messageType ?? []) nameEntries(message)
      made = Buffer.from(descriptor.FileDescriptorProto.encode(file).finish())
      named.set(bytes, made)
    }
    return made
  }
  return Object.fromEntries(
    Object.entries(definitions).map(([name, definition]) => {
      const { fileDescriptorProtos: files } = definition
      const isFound = Array.isArray(files)
      return [
        name,
        isFound ? { ...definition, fileDescriptorProtos: files.map(renamed) } : definition,
      ]
    }),
  ) as PackageDefinition
}

function nameEntries({ field: fields, nestedType: inner }: IDescriptorProto): void {
  for (const type of inner ?? []) {
    nameEntries(type)
    const field = fields?.find(({ typeName }) => typeName === type.name)
    if (type.options?.mapEntry !== true || field?.name == null) continue
    const words = field.name
      .split('_')
      .map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
    type.name = field.typeName = `${words.join('')}Entry`
  }
}
