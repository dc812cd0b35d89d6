/** A temporary cluster of three etcd processes (Debian's `etcd-server`) with etcd's default settings. */
import { spawnSync } from 'node:child_process'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { PeerProcess, removeCluster, type PeerCluster } from './peer-process.js'

/** Returns the installed version. If there is none, the error says what to install. */
export function etcdVersion(): string {
  const asked = spawnSync('etcd', ['--version'], { encoding: 'utf8' })
  const version = /etcd Version: (\S+)/.exec(asked.stdout)?.[1]
  if (version !== undefined) return version
  throw new Error('etcd is not installed. On Debian: apt-get install etcd-server etcd-client')
}

export async function startEtcd(): Promise<PeerCluster> {
  const version = etcdVersion()
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-etcd-'))
  const places = loopbackHosts(3).map((host, at) => ({
    id: `etcd-${at + 1}`,
    address: `${host}:2379`,
    peerUrl: `http://${host}:2380`,
  }))
  const initial = places.map(({ id, peerUrl }) => `${id}=${peerUrl}`).join(',')
  const members = places.map(({ id, address, peerUrl }) => {
    const directory = path.join(folder, id)
    const parameters = [
      `--name=${id}`,
      `--data-dir=${directory}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--listen-client-urls=http://${address}`,
      `--advertise-client-urls=http://${address}`,
      `--initial-cluster=${initial}`,
      '--initial-cluster-state=new',
      '--logger=zap',
      '--log-level=error',
    ]
    return new PeerProcess({ id, address, directory, program: 'etcd', parameters })
  })
  const remove = () => removeCluster(members, folder)
  try {
    for (const member of members) member.start()
    for (const member of members) await member.waitUntil('healthy', () => isHealthy(member))
  } catch (thrown) {
    await remove()
    throw thrown
  }
  return { version, members, remove }
}

async function isHealthy({ address }: PeerProcess): Promise<boolean> {
  const answer = await fetch(`http://${address}/health`)
  return (await answer.text()).includes('"true"') && answer.ok
}
