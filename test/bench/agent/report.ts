/**
 * `npm run bench -- --agent`: measures the time from the commit of a change to a verifying watch, and to the end of a
 * service's reload command. It compares `countersign agent` with `etcdctl watch`, which runs a command for each change.
 * confd and consul-template do the same with a template, but are in neither Debian nor conda-forge.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { connect } from '../../../src/client/api/index.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { cores, percentile } from '../cost.js'
import { writerOf } from '../load.js'
import { etcdVersion, startEtcd } from '../peer/etcd-process.js'

const key = '/prod/bench/value'

/** The latency of each change, in milliseconds. */
export interface AgentTimes {
  readonly watch: readonly number[]
  readonly agent: readonly number[]
  /** Empty if etcd was not measured. */
  readonly etcdctl: readonly number[]
}

export async function agentTimes(changes: number, withEtcd: boolean): Promise<AgentTimes> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-agent-'))
  try {
    const here = await measureCountersign(folder, changes)
    return { ...here, etcdctl: withEtcd ? await measureEtcdctl(folder, changes) : [] }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Resolves to the exit status. */
export async function runAgent(flags: {
  readonly quick?: boolean
  readonly json?: boolean
}): Promise<number> {
  const changes = flags.quick === true ? 10 : 100
  const version = etcdVersion()
  const { watch, agent, etcdctl } = await agentTimes(changes, true)
  const figures = {
    'watch with proof': spread(watch),
    'countersign agent': spread(agent),
    [`etcdctl watch ${version}`]: spread(etcdctl),
  }
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, changes, figures }))
    return 0
  }
  console.log(`${cores} cores, Node ${process.version}; ${changes} changes, one after the other\n`)
  console.log('from the commit to the watcher, or to the end of the reload command')
  for (const [name, { p50, p99 }] of Object.entries(figures)) {
    console.log(`  ${name.padEnd(24)}p50 ${p50.toFixed(0)} ms   p99 ${p99.toFixed(0)} ms`)
  }
  return 0
}

async function measureCountersign(
  folder: string,
  changes: number,
): Promise<Record<'watch' | 'agent', readonly number[]>> {
  const cluster = await startBenchCluster()
  const client = cluster.connect()
  try {
    const write = await writerOf(cluster, client, key)
    const watch = await measureVerifiedWatch(cluster, changes, write)

    const outputFile = path.join(folder, 'told')
    await writeFile(path.join(folder, 'template'), `{{ ${key} or 0 }}\n`)
    await writeFile(
      path.join(folder, 'agent.yaml'),
      `service: bench\nfiles: [{template: template, to: made}]\nreload: [cp, made, told]\n`,
    )
    const { directory } = cluster.running.file
    const agent = spawn(
      process.execPath,
      [programPath, 'agent', path.join(folder, 'agent.yaml'), '--dir', directory],
      { stdio: ['ignore', 'ignore', 'inherit'] },
    )
    return { watch, agent: await follow(agent, { outputFile, changes, write }) }
  } finally {
    client.close()
    await cluster.remove()
  }
}

/** Returns the milliseconds from each write's response until a verifying client delivers the value. */
async function measureVerifiedWatch(
  { running: { file } }: BenchCluster,
  changes: number,
  write: (value: number) => Promise<void>,
): Promise<readonly number[]> {
  const genesis = await readFile(path.join(file.directory, 'genesis.json'))
  const addresses = file.nodes.map((node) => node.client)
  const client = connect({ addresses, ca: file.ca, trust: { genesis } })
  try {
    await write(0)
    const events = client.watch({ prefix: key, afterRevision: 1 })
    const next = async (): Promise<void> => {
      for (;;) {
        const event = await events.next()
        if (event.done === true) throw new Error('the watch ended')
        if (event.value.kind === 'batch') return
      }
    }
    await next()
    const times = []
    for (let n = 1; n <= changes; n += 1) {
      const received = next().then(() => performance.now())
      await write(n)
      const committed = performance.now()
      times.push((await received) - committed)
    }
    return times
  } finally {
    client.close()
  }
}

async function measureEtcdctl(folder: string, changes: number): Promise<readonly number[]> {
  const etcd = await startEtcd()
  try {
    const address = etcd.members[0]?.address ?? ''
    const write = async (value: number): Promise<void> => {
      const base64 = (text: string) => Buffer.from(text).toString('base64')
      const body = JSON.stringify({ key: base64(key), value: base64(String(value)) })
      const answer = await fetch(`http://${address}/v3/kv/put`, { method: 'POST', body })
      if (!answer.ok) throw new Error(await answer.text())
    }
    const outputFile = path.join(folder, 'told-by-etcdctl')
    const command = 'echo $ETCD_WATCH_VALUE > "$0.new" && mv "$0.new" "$0" && cp "$0" "$1"'
    const made = path.join(folder, 'made-by-etcdctl')
    const watch = spawn(
      'etcdctl',
      ['watch', '--endpoints', address, key, '--', 'sh', '-c', command, made, outputFile],
      { stdio: ['ignore', 'ignore', 'inherit'], env: { ...process.env, ETCDCTL_API: '3' } },
    )
    return await follow(watch, { outputFile, changes, write })
  } finally {
    await etcd.remove()
  }
}

/** Returns the milliseconds from each write's response until its value is in `outputFile`. */
async function follow(
  follower: ChildProcess,
  options: {
    readonly outputFile: string
    readonly changes: number
    readonly write: (value: number) => Promise<void>
  },
): Promise<readonly number[]> {
  const { outputFile, changes, write } = options
  const value = async () =>
    Number.parseInt((await readFile(outputFile, 'utf8').catch(() => '')).replace('"', ''))
  try {
    // Writes negative values until one arrives, which shows that the watcher is running.
    for (let n = -1; !((await value()) < 0); n -= 1) {
      await write(n)
      await delay(200)
    }
    const times = []
    for (let n = 1; n <= changes; n += 1) {
      await write(n)
      const committed = performance.now()
      while ((await value()) !== n) await delay(1)
      times.push(performance.now() - committed)
    }
    return times
  } finally {
    follower.kill()
    if (follower.exitCode === null && follower.signalCode === null) await once(follower, 'exit')
  }
}

function spread(times: readonly number[]): { readonly p50: number; readonly p99: number } {
  const sorted = times.toSorted((a, b) => a - b)
  return { p50: percentile(sorted, 0.5), p99: percentile(sorted, 0.99) }
}
