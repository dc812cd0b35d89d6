/**
 * `npm run bench -- --import`: times `countersign import` of a file with many settings, and the approval of its
 * changes. The baseline is a shell loop of `etcdctl put`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { writeKeyFile } from '../../../src/core/signing/key-file.js'
import { startBenchCluster } from '../bench-cluster.js'
import { cores } from '../cost.js'
import { rulesInForce } from '../load.js'
import { approval } from '../messages.js'
import { etcdVersion, startEtcd } from '../peer/etcd-process.js'

interface Imported {
  readonly result: {
    readonly changes: readonly { readonly changeId: string; readonly contentDigest: string }[]
  }
}

/** Resolves to the exit status: 2 for a usage error, else 0. */
export async function runImport(flags: {
  readonly quick?: boolean
  readonly json?: boolean
  readonly entries?: string
}): Promise<number> {
  const settings = Number(flags.entries ?? (flags.quick === true ? 1_000 : 10_000))
  if (!Number.isSafeInteger(settings) || settings < 1) {
    console.error('Usage: npm run bench -- --import [--entries N] [--quick] [--json]')
    return 2
  }
  const version = etcdVersion()
  const names = Array.from({ length: settings }, (_, n) => `setting-${n}`)
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-import-'))
  try {
    const here = await measureCountersign(folder, names)
    const etcdctlMs = await measureEtcdctl(names)
    if (flags.json === true) {
      console.log(JSON.stringify({ cores, settings, ...here, etcdctlMs }))
      return 0
    }
    const row = (name: string, ms: number): void => {
      console.log(`  ${name.padEnd(46)}${(ms / 1000).toFixed(1).padStart(8)} s`)
    }
    console.log(`${cores} cores, Node ${process.version}; ${settings} settings\n`)
    row('countersign import, until all is proposed', here.proposedMs)
    row('and until all is approved and in effect', here.inEffectMs)
    row(`a loop of etcdctl put, etcd ${version}`, etcdctlMs)
    return 0
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function measureCountersign(folder: string, names: readonly string[]) {
  const cluster = await startBenchCluster()
  const client = cluster.connect()
  try {
    const rules = await rulesInForce(cluster, client)
    const file = path.join(folder, 'settings.json')
    await writeFile(file, JSON.stringify(Object.fromEntries(names.map((name) => [name, 1]))))
    const key = path.join(folder, 'alice.key.pem')
    await writeKeyFile(key, cluster.signers.alice)
    const begin = performance.now()
    const { code, stdout, stderr } = await runProgram([
      'import',
      file,
      '--below',
      '/prod/bench/',
      '--as',
      'alice',
      '--key',
      key,
      '--dir',
      cluster.running.file.directory,
      '--timeout',
      '60s',
      '--yes',
      '--json',
    ])
    if (code !== 0) throw new Error(stderr)
    const proposedMs = performance.now() - begin
    const { changes } = (JSON.parse(stdout) as Imported).result
    for (const change of changes) {
      await client.decide(approval(cluster, 'bob', change, rules))
      await client.decide(approval(cluster, 'carol', change, rules))
    }
    return { proposedMs, inEffectMs: performance.now() - begin }
  } finally {
    client.close()
    await cluster.remove()
  }
}

async function measureEtcdctl(names: readonly string[]): Promise<number> {
  const etcd = await startEtcd()
  try {
    const loop =
      'while read -r name; do etcdctl put "/prod/bench/$name" 1 >/dev/null || exit 1; done'
    const begin = performance.now()
    const shell = spawn('sh', ['-c', loop], {
      stdio: ['pipe', 'ignore', 'inherit'],
      env: { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS: etcd.members[0]?.address ?? '' },
    })
    shell.stdin.end(`${names.join('\n')}\n`)
    const [code] = (await once(shell, 'exit')) as [number | null]
    if (code !== 0) throw new Error('etcdctl put failed')
    return performance.now() - begin
  } finally {
    await etcd.remove()
  }
}
