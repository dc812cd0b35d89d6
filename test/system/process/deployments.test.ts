// @slow
/** Deployments on three real nodes: the gate as a process, its receipt offline, the record, and the Jenkinsfile. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { PipelineJob } from '../../../cluster/testing/harness/pipeline-job.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { run } from '../../cli/terminal.js'
import { readRepositoryFile } from '../../support/repository.js'

const cwd = t.testdir({ 'app.tar': 'first build', 'other.tar': 'second build' })
const stage = await ProcessCluster.open()
const jobs: PipelineJob[] = []
t.teardown(async () => {
  await Promise.all(jobs.map((job) => job.cancel()))
  await stage.close()
})

const target = 'prod/payments'
const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`
const changeIn = /(?:Proposed|Found) change (\w{8})/

const cs = (...argv: string[]) =>
  run([...argv, '--dir', stage.directory, '--timeout', '60s', '--yes'], { workingDirectory: cwd })

function started(job: PipelineJob): PipelineJob {
  jobs.push(job)
  return job
}

function gate(...more: string[]): PipelineJob {
  const words = ['gate', 'app.tar', '--for', target, '--as', 'pipeline', '--dir', stage.directory]
  return started(PipelineJob.countersign([...words, ...more], { cwd }))
}

async function approve(changeId: string, people = ['bob', 'carol']): Promise<void> {
  for (const person of people) {
    const { exit, stderr } = await cs('approve', changeId, '--as', person)
    if (exit !== 0) throw new Error(stderr)
  }
}

await t.test(
  'a gate outlasts an interrupt and a lost leader, and ends with a receipt',
  async (t) => {
    const one = gate()
    const other = gate()
    const changeId = await one.says(changeIn)
    t.equal(await other.says(changeIn), changeId, 'two jobs at once wait for one change')
    t.equal(await one.cancel(), 130)
    t.match(one.log, `Interrupted. Change ${changeId} is not withdrawn.`)

    await approve(changeId, ['bob'])
    await other.says(/bob approved\n[^]*1 of 2 from operators.*can approve: carol/)
    t.notOk(existsSync(path.join(cwd, 'countersign-receipt.json')))
    const retry = gate('--receipt', 'retry.json')
    t.equal(await retry.says(changeIn), changeId)
    const leader = stage.cluster.node(await stage.leader())
    await leader.kill()
    await stage.leader()
    await approve(changeId, ['carol'])
    t.same(await Promise.all([other.ended, retry.ended]), [0, 0])
    t.match(other.log, /^approved {2}app\.tar for prod\/payments\n[^]*approved +by bob, carol, /m)
    leader.start()
    await leader.ready()

    const again = await cs('gate', digestOf('first build'), '--for', target, '--json')
    t.match(
      again.json.result,
      { artifact: 'app.tar', approvers: ['bob', 'carol'] },
      'without a key',
    )
    t.equal((await stage.client.listChanges()).value.length, 1)
  },
)

await t.test('the receipt gives the same answer offline, for this digest and target', async (t) => {
  const genesis = path.join(stage.directory, 'genesis.json')
  const verify = (...words: string[]) => {
    const usual = Object.entries({ '--for': target, '--genesis': genesis })
    const others = usual.filter(([name]) => !words.includes(name)).flat()
    return run(['verify-artifact', ...others, ...words], { workingDirectory: cwd })
  }
  const good = await verify('app.tar', '--max-age', '1h')
  t.match(good, { exit: 0, stdout: /by bob, carol/, stderr: /cannot show a later revocation/ })
  const receipt = await readFile(path.join(cwd, 'countersign-receipt.json'), 'utf8')
  await writeFile(path.join(cwd, 'altered.json'), receipt.replace('"bob"', '"eve"'))
  await run(['init', '--example', '--dir', 'other'], { workingDirectory: cwd })
  const cases = [
    [[`mirror/payments@${digestOf('first build')}`], 0, null],
    [['other.tar'], 1, 'DEPLOYMENT_NOT_APPROVED'],
    [['app.tar', '--for', 'prod'], 1, 'DEPLOYMENT_NOT_APPROVED'],
    [['app.tar', '--max-age', '1ms'], 13, 'APPROVAL_TOO_OLD'],
    [['app.tar', '--receipt', 'altered.json'], 9, 'PROOF_INVALID'],
    [['app.tar', '--genesis', 'other/genesis.json'], 9, 'PROOF_INVALID'],
    [['app.tar', '--receipt', 'other.tar'], 3, 'PROOF_MALFORMED'],
    [['app.tar', '--receipt', 'missing.json'], 2, 'INPUT_INVALID'],
    [['app.tar', '--level', 'witnessed'], 8, 'UNWITNESSED'],
  ] as const
  for (const [words, exit, code] of cases) {
    const json = code === null ? { ok: true } : { error: { code } }
    t.match(await verify(...words, '--json'), { exit, json }, words.join(' '))
  }
})

await t.test('with a trust policy the gate trusts its keys, not those of genesis', async (t) => {
  const exitWith = async (folder: string) => {
    const genesis = path.join(folder, 'genesis.json')
    const { stdout } = await run(['audit', 'policy', '--genesis', genesis], {
      workingDirectory: cwd,
    })
    await writeFile(path.join(cwd, 'policy'), stdout)
    return (await cs('gate', 'app.tar', '--for', target, '--policy', 'policy')).exit
  }
  t.equal(await exitWith(stage.directory), 0)
  t.equal(await exitWith('other'), 10)
})

await t.test('that an approval holds takes a majority of the nodes', async (t) => {
  const file = JSON.parse(await readFile(path.join(stage.directory, 'cluster.json'), 'utf8')) as {
    nodes: { id: string; client: string }[]
  }
  const leader = await stage.leader()
  const client = file.nodes.find(({ id }) => id === leader)?.client ?? ''
  const folder = path.join(cwd, 'one-node')
  await mkdir(folder)
  for (const name of ['genesis.json', 'ca.pem']) {
    await copyFile(path.join(stage.directory, name), path.join(folder, name))
  }
  const nodes = file.nodes.map((node) => ({ ...node, client }))
  await writeFile(path.join(folder, 'cluster.json'), JSON.stringify({ ...file, nodes }))
  const words = ['gate', 'app.tar', '--for', target, '--wait', '0', '--timeout', '2s']
  const alone = (...more: string[]) =>
    run([...words, '--dir', folder, ...more], { workingDirectory: cwd })
  t.match(await alone(), { exit: 8, stderr: /Only 1 of 3 nodes confirm[^]*--trust-one-node/ })
  t.equal((await alone('--trust-one-node')).exit, 0)
  t.equal((await cs('gate', 'app.tar', '--for', target, '--address', client)).exit, 0)
})

await t.test('an approval from the future has no age', async (t) => {
  const argv = ['verify-artifact', 'app.tar', '--for', target, '--dir', stage.directory]
  const { at } = (await run([...argv, '--json'], { workingDirectory: cwd })).json.result
  const aheadBy = (ms: number) =>
    run([...argv, '--max-age', '1h'], { workingDirectory: cwd, wallMs: Number(at) - ms })
  t.equal((await aheadBy(60_000)).exit, 0)
  t.match(await aheadBy(60_001), { exit: 13, stderr: /in the future/ })
})

await t.test('a closed pipe does not turn a no into 0', async (t) => {
  const line = `"$0" "$1" verify-artifact other.tar --for ${target} --dir "$2" --json | :`
  const words = ['-o', 'pipefail', '-c', line, process.execPath, programPath, stage.directory]
  t.equal(await started(new PipelineJob('/bin/bash', words, { cwd })).ended, 1)
})

await t.test('one operator revokes a new approval at once, and the record shows it', async (t) => {
  const short = digestOf('first build').slice(0, 19)
  const row = `${target} +app\\.tar +${short} +pipeline +bob, carol +\\w{8} +`
  t.match((await cs('deployments')).stdout, new RegExp(`${row}active\n$`))
  t.match((await cs('deployments', 'test')).stdout, 'No deployment was ever approved for test.')
  const revoke = ['deployments', 'revoke', short, '--for', target, '--as', 'bob']
  const { result } = (await cs(...revoke, '--reason', 'It crashes', '--json')).json
  t.equal(result['state'], 'ROLLED_BACK')
  t.equal((await cs(...revoke)).exit, 6)
  t.match((await cs('deployments', 'prod')).stdout, new RegExp(`${row}revoked .* by bob\n$`))
  t.same((await cs('deployments', '--active', '--json')).json.result['deployments'], [])
  t.equal((await cs('gate', 'app.tar', '--for', target, '--as', 'pipeline')).exit, 16)

  const verify = ['verify-artifact', 'app.tar', '--for', target]
  t.equal((await cs(...verify)).exit, 0, 'the old receipt cannot know')
  await cs('receipt', String(result['changeId']), '--out', 'later.json')
  t.equal((await cs(...verify, '--receipt', 'later.json')).exit, 16)
})

await t.test('otherwise a revocation needs approvals, and nobody undoes it alone', async (t) => {
  const at = (build: string) => `/deployments/test/${digestOf(build).replace(':', '-')}`
  const set = (build: string) => [
    '--set',
    `${at(build)}=${JSON.stringify({ artifact: build, digest: digestOf(build), target: 'test' })}`,
  ]
  const propose = ['propose', '--as', 'alice', '--title', 'By hand', '--rollback', 'none', '--json']
  for (const builds of [['a'], ['b', 'c']]) {
    const { result } = (await cs(...propose, ...builds.flatMap(set))).json
    await approve(String(result['changeId']))
  }
  const revoke = async (build: string, people?: string[]) => {
    const words = ['deployments', 'revoke', digestOf(build), '--for', 'test', '--as', 'alice']
    const changeId = String((await cs(...words, '--json')).json.result['changeId'])
    await approve(changeId, people)
    return (await stage.client.getChange(changeId)).value
  }
  const rollback = await revoke('a')
  t.match(rollback, { kind: 'rollback', state: 'ACTIVE', wayBack: { state: 'closed' } })
  const deletion = await revoke('b')
  const only = { kind: 'config', state: 'ACTIVE', paths: [at('b')] }
  t.match(deletion, only, 'one of two, within the bake time')
  const unsigned = await revoke('c', [])
  const { result } = (await cs('deployments', 'test', '--json')).json
  const ended = { by: ['alice', 'bob', 'carol'] }
  const listed = result['deployments'] as readonly { readonly artifact: string }[]
  t.match(Object.fromEntries(listed.map((each) => [each.artifact, each])), {
    a: { state: 'revoked', ended },
    b: { state: 'revoked', ended },
    c: { state: 'active', author: 'alice', approvers: ['bob', 'carol'] },
  })
  t.equal(listed.at(-1)?.artifact, 'a', 'the oldest comes last')
  t.match(result, { waiting: [{ changeId: unsigned.changeId }] })
  const newest = await cs('deployments', '--limit', '1', '--active', '--json')
  t.equal((newest.json.result['deployments'] as unknown[]).length, 1)
})

await t.test('the Jenkinsfile deploys what is approved, and stops at a rejection', async (t) => {
  await mkdir(path.join(cwd, 'deploy/countersign'), { recursive: true })
  for (const name of ['cluster.json', 'genesis.json', 'ca.pem']) {
    await copyFile(path.join(stage.directory, name), path.join(cwd, 'deploy/countersign', name))
  }
  const script = (name: string, line: string) =>
    writeFile(path.join(cwd, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  await script('countersign', `exec '${process.execPath}' '${programPath}' "$@"`)
  await script('deploy.sh', 'printf %s "$1" > deployed')
  const deployed = path.join(cwd, 'deployed')

  const text = readRepositoryFile('cluster/pipelines/Jenkinsfile')
  const steps = [...text.matchAll(/sh '''([^]*?)'''/g)].map(([, step = '']) => step)
  const PIPELINE_KEY = path.join(stage.directory, 'people', 'pipeline.key.pem')
  const IMAGE = `shop/payments@${digestOf('jenkins')}`
  const pipeline = async (inputs: object, decide?: (id: string) => Promise<unknown>) => {
    const PATH = `${cwd}:${process.env['PATH'] ?? ''}`
    const environment = { PIPELINE_KEY, PATH, IMAGE, REASON: '', AGAIN: '', ...inputs }
    for (const [at, step] of steps.entries()) {
      const job = started(new PipelineJob('/bin/sh', ['-xe', '-c', step], { cwd, environment }))
      if (at === 0 && decide) await decide(await job.says(changeIn))
      const exit = await job.ended
      t.notMatch(job.log, 'PRIVATE KEY')
      if (exit !== 0) return exit
    }
    return 0
  }
  let AGAIN = ''
  const reject = (id: string) => cs('reject', (AGAIN = id), '--as', 'bob', '--reason', 'No')
  t.equal(await pipeline({}, reject), 12)
  t.notOk(existsSync(deployed))
  t.equal(await pipeline({ AGAIN, REASON: 'Bob agrees now' }, approve), 0)
  t.equal(await readFile(deployed, 'utf8'), IMAGE)
  await rm(deployed)

  const elsewhere = { TARGET: 'test', COUNTERSIGN_DIR: 'other' }
  const inputs = [
    ...['', '-h', '--version'].map((IMAGE) => ({ IMAGE })),
    { IMAGE: `shop/b@${digestOf('b')}`, REASON: '--version', AGAIN: '-V' },
  ]
  for (const given of inputs) t.equal(await pipeline(given), 2, JSON.stringify(given))
  t.notOk(existsSync(deployed))
  t.equal(await pipeline(elsewhere), 0, 'no variable names the cluster or the target')
})
