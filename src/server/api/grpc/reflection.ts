import { setImmediate as nextIteration } from 'node:timers/promises'
import protoLoader, { type PackageDefinition } from '@grpc/proto-loader'
import { ReflectionService } from '@grpc/reflection'
import { protoPath as healthProto } from 'grpc-health-check'
import descriptor, {
  type IDescriptorProto,
  type IFileDescriptorProto,
} from 'protobufjs/ext/descriptor.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'

/** Yields between its steps, so that the node can send heartbeats. */
export async function reflectionOf(
  root: string,
  files: readonly string[],
): Promise<ReflectionService> {
  await nextIteration()
  const definitions = await protoLoader.load([...files, healthProto], {
    includeDirs: [root],
    keepCase: true,
  })
  await nextIteration()
  const service = new ReflectionService(await timeSlices.run(withEntryNames(definitions)))
  await nextIteration()
  return service
}

/**
 * Fixes the type names of map entries. The entry type of a field `statuses` must be named `StatusesEntry`. protobufjs
 * omits the suffix, and Go programs such as grpcurl then refuse the whole file.
 */
function* withEntryNames(definitions: PackageDefinition): Steps<PackageDefinition> {
  // Every type lists all files, and the service would decode each list. One entry that has them all is enough.
  const files = new Set(
    Object.values(definitions).flatMap(({ fileDescriptorProtos: list }) =>
      Array.isArray(list) ? list : [],
    ),
  )
  const fileDescriptorProtos: Buffer[] = []
  for (const bytes of files) {
    yield 0
    const file = descriptor.FileDescriptorProto.decode(bytes) as unknown as IFileDescriptorProto
    for (const message of file.messageType ?? []) nameEntries(message)
    fileDescriptorProtos.push(Buffer.from(descriptor.FileDescriptorProto.encode(file).finish()))
  }
  yield 0
  return { all: { fileDescriptorProtos } } as unknown as PackageDefinition
}

function nameEntries({ field: fields, nestedType: inner }: IDescriptorProto): void {
  for (const type of inner ?? []) {
    nameEntries(type)
    const field = fields?.find(({ typeName }) => typeName === type.name)
    if (type.options?.mapEntry !== true || field?.name == null) continue
    const words = field.name
      .split('_')
      .map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
    field.typeName = `${words.join('')}Entry`
    type.name = field.typeName
  }
}
