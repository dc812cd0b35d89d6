// @integration
/** `countersign admission`, `admission check` and `admission schema`: what they are told, and what they say. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { readManifests } from '../../../cluster/testing/harness/admission-webhook.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { readRepositoryFile } from '../../support/repository.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const cs = (line: string): Promise<Ran> =>
  run(line.split(' '), {
    workingDirectory,
    ...(line.startsWith('admission') && { isInterrupted: true }),
  })
const write = (name: string, text: string) => writeFileSync(path.join(workingDirectory, name), text)

const places = loopbackHosts(3).map((host, n) => `--node=node-${n + 1}=${host}`)
t.equal((await cs(`init --example --dir .countersign ${places.join(' ')}`)).exit, 0)
for (const out of ['a', 'b']) t.equal((await cs(`edge certificate 127.0.0.1 --out ${out}`)).exit, 0)
const tls = '--certificate a.pem --certificate-key a.key.pem'

await t.test('what is wrong on the command line is said', async (t) => {
  const cases = [
    ['admission', 2, /needs --certificate and --certificate-key/],
    [`admission ${tls} --name ../x`, 2, /--name takes/],
    ['admission --certificate a.pem --certificate-key b.key.pem', 2, /key does not match/],
    ['admission check', 2, /Give a policy file, --running, or both/],
    ['admission check a.yaml --running - --active eu', 2, /--active needs --running/],
    ['admission check --running - --active ../x', 2, /--active takes/],
    ['admission check --running absent.json', 2, /absent.json cannot be read/],
    [`admission ${tls} --client-ca a.key.pem`, 2, /has no valid certificate/],
  ] as const
  for (const [line, exit, stderr] of cases) t.match(await cs(line), { exit, stderr }, line)
})

await t.test('the pod of the manifest starts, and is probed where it listens', async (t) => {
  interface Container {
    readonly args: readonly string[]
    readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  }
  const stateful = readManifests('admission.yaml', '').find(({ kind }) => kind === 'StatefulSet')
  const { spec } = stateful as unknown as {
    spec: { template: { spec: { containers: [Container] } } }
  }
  const [{ args, ports }] = spec.template.spec.containers
  const portOf = (name: string) => ports.find((port) => port.name === name)?.containerPort
  t.ok(args.includes(`--listen=0.0.0.0:${String(portOf('webhook'))}`))
  t.ok(args.includes(`--http=0.0.0.0:${String(portOf('status'))}`))
  mkdirSync(path.join(workingDirectory, 'data'))
  const here = args
    .join(' ')
    .replace('=/cluster', '=.countersign')
    .replace('=/data/', '=data/')
    .replace('/tls/tls.crt', 'a.pem')
    .replace('/tls/tls.key', 'a.key.pem')
    .replaceAll(/0\.0\.0\.0:\d+/g, '127.0.0.1:0')
  const ran = await cs(here)
  t.equal(ran.exit, 0, ran.stdout)
  const results = ran.stdout
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as Ran['json']).result)
  t.match(results, [
    { event: 'started', url: /^https:.*\/validate$/ },
    { event: 'policy', path: '/admission/default', state: 'starting' },
    { event: 'stopped' },
  ])
})

await t.test('the policy of the manual passes `check`, and the printed schema', async (t) => {
  const [, example = ''] =
    /```yaml\n(format: 1\n.*?)```/s.exec(
      readRepositoryFile('docs/operating/kubernetes-admission.md'),
    ) ?? []
  write('policy.yaml', example)
  t.match(await cs('admission check policy.yaml'), { exit: 0, stdout: /valid\n.*exceptions: 1/ })
  write('schema.yaml', (await cs('admission schema')).stdout)
  t.match(await cs('schema check schema.yaml --offline --value policy.yaml'), { exit: 0 })
})

await t.test('`check` names faults, and warns of what opens the gate', async (t) => {
  const head = 'format: 1\nnamespaces: {}\n'
  const exception = (more: string) =>
    `exceptions: [{namespaces: [a], images: ['*'], reason: b${more}}]\n`
  write('bad.yaml', head + exception(', until: 2030-13-01T00:00:00Z'))
  t.match((await cs('admission check bad.yaml --json')).json.error, {
    code: 'SCHEMA_INVALID',
    details: { findings: [/^exceptions\[0\].until must be a time/] },
  })
  write('wide.yaml', `${head}${exception('')}stale: {afterMinutes: 5, fail: open}\n`)
  t.match(await cs('admission check wide.yaml'), {
    exit: 0,
    stderr: /every image.*\n.*deploy alone/,
  })
  write('warns.yaml', `${head}warnOnly: ['*']\n`)
  t.match((await cs('admission check warns.yaml')).stderr, 'nothing is denied in any namespace')
  write('old.yaml', head + exception(', until: 2020-01-01T00:00:00Z'))
  t.match((await cs('admission check old.yaml')).stderr, 'expired at 2020-01-01T00:00:00Z')
})
