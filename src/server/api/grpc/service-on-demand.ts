/** Registers the methods of a library's service immediately, but loads the library only at the first call. */
import {
  status,
  type MethodDefinition,
  type sendUnaryData,
  type Server,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'

export type MethodKind = 'unary' | 'server stream' | 'two-way stream'

/** The interface that the health and reflection libraries share. */
export interface LibraryService {
  addToServer(server: Pick<Server, 'addService'>): void
}

type Call = ServerUnaryCall<unknown, unknown> | ServerWritableStream<unknown, unknown>
type Handler = (call: Call, callback?: sendUnaryData<unknown>) => void

interface Method {
  readonly definition: MethodDefinition<unknown, unknown>
  readonly handler: Handler
}

export function addOnDemand(
  server: Server,
  kindsByPath: Readonly<Record<string, MethodKind>>,
  /** `forCall` runs before each call is passed to the library. */
  service: { load(): Promise<LibraryService>; forCall?(call: Call, kind: MethodKind): void },
): void {
  let loading: Promise<ReadonlyMap<string, Method>> | undefined
  for (const [path, kind] of Object.entries(kindsByPath)) {
    let method: Method | undefined
    const loaded = (): Method => {
      if (method === undefined) throw new Error(`The library has no ${path}.`)
      return method
    }
    const isTwoWay = kind === 'two-way stream'
    const definition = {
      path,
      requestStream: isTwoWay,
      responseStream: kind !== 'unary',
      // A stream is read only after the library has loaded. A single request comes earlier, so it is decoded later.
      requestDeserialize: (bytes: Buffer) =>
        isTwoWay ? loaded().definition.requestDeserialize(bytes) : bytes,
      responseSerialize: (answer: unknown) => loaded().definition.responseSerialize(answer),
    }
    const handOver = async (call: Call, callback?: sendUnaryData<unknown>): Promise<void> => {
      method = (await (loading ??= service.load().then(methodsOf))).get(path)
      if (call.cancelled) return
      if (!isTwoWay) call.request = loaded().definition.requestDeserialize(call.request as Buffer)
      service.forCall?.(call, kind)
      loaded().handler(call, callback)
    }
    const handler: Handler = (call, callback) => {
      handOver(call, callback).catch((thrown: unknown) => {
        const failure = { code: status.INTERNAL, details: (thrown as Error).message }
        if (callback === undefined) call.emit('error', failure)
        else callback(failure)
      })
    }
    server.addService({ method: definition } as unknown as ServiceDefinition, { method: handler })
  }
}

function methodsOf(service: LibraryService): ReadonlyMap<string, Method> {
  const methods = new Map<string, Method>()
  service.addToServer({
    addService(definitions: ServiceDefinition, handlers: UntypedServiceImplementation) {
      for (const [name, definition] of Object.entries(definitions)) {
        const handler = (handlers[name] ?? handlers[definition.originalName ?? '']) as Handler
        methods.set(definition.path, { definition, handler })
      }
    },
  })
  return methods
}
