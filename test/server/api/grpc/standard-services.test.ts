// @integration
/** Health and reflection, as the tools of gRPC ask for them. */
import { once } from 'node:events'
import path from 'node:path'
import {
  credentials,
  loadPackageDefinition,
  status,
  type Client,
  type ClientReadableStream,
  type ServiceError,
} from '@grpc/grpc-js'
import protoLoader from '@grpc/proto-loader'
import { protoPath as healthProto } from 'grpc-health-check'
import descriptor, { type IFileDescriptorProto } from 'protobufjs/ext/descriptor.js'
import t, { type Test } from 'tap'
import { startConfigApi } from '../../../../src/server/api/grpc/index.js'
import { repositoryRoot } from '../../../support/repository.js'
import { grpcHarness } from '../../../support/grpc-harness.js'

type Constructor<Made> = new (address: string, how: unknown) => Made

interface HealthClient extends Client {
  check(
    request: { service: string },
    done: (error: unknown, answer: { status: string }) => void,
  ): void
  list(request: object, done: (error: unknown, answer: { statuses: object }) => void): void
  watch(request: { service: string }): ClientReadableStream<{ status: string }>
}

interface ReflectionClient extends Client {
  ServerReflectionInfo(): NodeJS.ReadWriteStream
}

interface Described {
  readonly listServicesResponse?: { readonly service: readonly { readonly name: string }[] }
  readonly fileDescriptorResponse?: { readonly fileDescriptorProto: readonly Buffer[] }
}

function tools(t: Test, address: string) {
  const health = loadPackageDefinition(
    protoLoader.loadSync(healthProto, { enums: String }),
  ) as unknown as { grpc: { health: { v1: { Health: Constructor<HealthClient> } } } }
  const proto = 'node_modules/@grpc/reflection/build/proto/grpc/reflection/v1/reflection.proto'
  const reflection = loadPackageDefinition(
    protoLoader.loadSync(path.join(repositoryRoot, proto)),
  ) as unknown as {
    grpc: { reflection: { v1: { ServerReflection: Constructor<ReflectionClient> } } }
  }
  const plain = credentials.createInsecure()
  const asksHealth = new health.grpc.health.v1.Health(address, plain)
  const reflects = new reflection.grpc.reflection.v1.ServerReflection(address, plain)
  t.teardown(() => {
    asksHealth.close()
    reflects.close()
  })
  return {
    asksHealth,
    check: (service: string): Promise<string> =>
      new Promise((resolve) => {
        asksHealth.check({ service }, (error, answer) => {
          resolve(error === null ? answer.status : String((error as ServiceError).code))
        })
      }),
    reflect: async (question: object): Promise<Described> => {
      const call = reflects.ServerReflectionInfo()
      const answer = new Promise<Described>((resolve, reject) => {
        call.once('data', resolve)
        call.once('error', reject)
      })
      call.write(question as never)
      return answer.finally(() => call.end())
    },
  }
}

await t.test('a node tells its health, and that of the leader by a name of its own', async (t) => {
  const on = await grpcHarness(t, { size: 3 })
  const all = on.addresses.map((address) => tools(t, address))
  const leaders = await Promise.all(all.map(({ check }) => check('leader')))
  const leading = on.cluster.nodes.map((node) => node.status().raft.role === 'leader')
  t.same(
    leaders,
    leading.map((isLeader) => (isLeader ? 'SERVING' : 'NOT_SERVING')),
  )
  t.equal(leaders.filter((each) => each === 'SERVING').length, 1)

  const [first] = all
  const check = first?.check ?? (() => Promise.resolve(''))
  t.equal(await check(''), 'SERVING')
  t.equal(await check('countersign.v1.Changes'), 'SERVING')
  t.equal(await check('nobody'), String(status.NOT_FOUND))
  on.cluster.first.isReady = false
  while ((await check('')) === 'SERVING') await new Promise(setImmediate)
  t.equal(await check('leader'), 'NOT_SERVING')
})

await t.test('a watch of health hears of a change, also as the first call', async (t) => {
  const on = await grpcHarness(t, { size: 1 })
  const { asksHealth } = tools(t, on.addresses[0] ?? '')
  const watch = asksHealth.watch({ service: '' }).on('error', () => undefined)
  t.same(await once(watch, 'data'), [{ status: 'SERVING' }])
  on.cluster.first.isReady = false
  t.same(await once(watch, 'data'), [{ status: 'NOT_SERVING' }])
  watch.cancel()
  const listed = await new Promise((resolve) => {
    asksHealth.list({}, (error, answer) => resolve(error ?? answer))
  })
  t.match(listed, { statuses: { leader: { status: 'NOT_SERVING' } } })
})

await t.test('a request for health that cannot be decoded fails alone', async (t) => {
  const on = await grpcHarness(t, { size: 1 })
  const { asksHealth, check } = tools(t, on.addresses[0] ?? '')
  const same = (bytes: Buffer) => bytes
  const error = await new Promise((resolve) => {
    const method = '/grpc.health.v1.Health/Check'
    asksHealth.makeUnaryRequest(method, same, same, Buffer.from([0xff]), resolve)
  })
  t.match(error, { code: status.INTERNAL })
  t.equal(await check(''), 'SERVING')
})

await t.test('an edge tells of what it offers, and of nothing else', async (t) => {
  const { cluster } = await grpcHarness(t, { size: 1 })
  const api = await startConfigApi({
    source: cluster.first,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
  })
  t.teardown(() => api.stop())
  const { check, reflect } = tools(t, api.address)
  t.equal(await check('countersign.v1.Config'), 'SERVING')
  t.equal(await check('countersign.v1.Audit'), 'SERVING')
  for (const other of ['Changes', 'Cluster', 'Incidents', 'Signals']) {
    t.equal(await check(`countersign.v1.${other}`), String(status.NOT_FOUND), other)
  }
  t.equal(await check('leader'), String(status.NOT_FOUND))
  const { listServicesResponse } = await reflect({ listServices: '' })
  const names = listServicesResponse?.service.map(({ name }) => name).sort()
  t.same(names, [
    'countersign.v1.Audit',
    'countersign.v1.Calls',
    'countersign.v1.Config',
    'grpc.health.v1.Health',
  ])
})

await t.test('what is reflected has maps as Go programs want them', async (t) => {
  const on = await grpcHarness(t, { size: 1 })
  const { reflect } = tools(t, on.addresses[0] ?? '')
  const { fileDescriptorResponse } = await reflect({
    fileContainingSymbol: 'grpc.health.v1.Health',
  })
  const [bytes = Buffer.alloc(0)] = fileDescriptorResponse?.fileDescriptorProto ?? []
  const file = descriptor.FileDescriptorProto.decode(bytes) as unknown as IFileDescriptorProto
  const list = file.messageType?.find(({ name }) => name === 'HealthListResponse')
  t.match(list, {
    field: [{ name: 'statuses', typeName: 'StatusesEntry' }],
    nestedType: [{ name: 'StatusesEntry', options: { mapEntry: true } }],
  })
})
