/** The servers to watch: an edge in front of three nodes, and one of three etcd members. */
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import grpc from '@grpc/grpc-js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { configMethods } from '../../../src/wire/index.js'
import type { BenchCluster } from '../bench-cluster.js'
import { changeWriter } from '../edge/writer.js'
import { startEtcd } from '../peer/etcd-process.js'
import { numberMark, type Source } from './watch-target.js'

const prefix = '/prod/bench/'

/** A replica names itself, for stages, and gets the receipt of each change. A plain watcher does neither. */
export async function edgeSource(
  cluster: BenchCluster,
  folder: string,
  watchers: 'replicas' | 'plain watchers',
): Promise<Source> {
  const { directory, ca } = cluster.running.file
  const certificate = path.join(folder, 'edge')
  const made = await runProgram([
    'edge',
    'certificate',
    'localhost',
    '127.0.0.1',
    '--dir',
    directory,
    '--out',
    certificate,
  ])
  if (made.code !== 0) throw new Error(made.stderr)
  const edge = await startServer<{ readonly url: string; readonly grpc: string }>([
    'edge',
    '--dir',
    directory,
    '--data',
    path.join(folder, 'data'),
    '--http',
    '127.0.0.1:0',
    '--grpc',
    '127.0.0.1:0',
    '--certificate',
    `${certificate}.pem`,
    '--certificate-key',
    `${certificate}.key.pem`,
  ])
  while (!(await fetch(`${edge.url}/readyz`)).ok) await delay(50)
  const client = cluster.connect()
  const write = await changeWriter(cluster, client)
  const request = configMethods.watch.request.encode({
    prefix,
    ...(watchers === 'replicas' && {
      receipts: 'certified',
      deflate: true,
      differences: true,
      reader: { unit: `unit-${numberMark}` },
    }),
  })
  return {
    name: `edge, ${watchers}`,
    pid: edge.pid,
    watched: {
      url: `https://${edge.grpc}`,
      ca,
      path: configMethods.watch.path,
      request: Buffer.from(request).toString('base64'),
      marker: prefix,
      answersWhenEnded: true,
    },
    write: () => write(1),
    async stop() {
      client.close()
      await edge.kill('SIGTERM')
    },
  }
}

export async function etcdSource(): Promise<Source> {
  const etcd = await startEtcd()
  const [member] = etcd.members
  if (member === undefined) throw new Error('etcd has no member')
  const field = (number: number, bytes: Buffer) =>
    Buffer.concat([Buffer.from([(number << 3) | 2, bytes.length]), bytes])
  const create = [field(1, Buffer.from(prefix)), field(2, Buffer.from('/prod/bench0'))]
  const client = new grpc.Client(member.address, grpc.credentials.createInsecure())
  const asIs = (bytes: Buffer): Buffer => bytes
  let written = 0
  return {
    name: `etcd ${etcd.version}`,
    pid: member.pid,
    watched: {
      url: `http://${member.address}`,
      path: '/etcdserverpb.Watch/Watch',
      request: field(1, Buffer.concat(create)).toString('base64'),
      marker: prefix,
      answersWhenEnded: false,
    },
    write: () => {
      written += 1
      const put = [field(1, Buffer.from(prefix + String(written))), field(2, Buffer.from('1'))]
      return new Promise((resolve, reject) => {
        const done = (error: grpc.ServiceError | null) => {
          if (error === null) resolve(undefined)
          else reject(error)
        }
        client.makeUnaryRequest('/etcdserverpb.KV/Put', asIs, asIs, Buffer.concat(put), done)
      })
    },
    async stop() {
      client.close()
      await etcd.remove()
    },
  }
}
