// @slow
/** `countersign gate --manifest` and `--max-age` against a real state machine, with real receipts. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { releasePath } from '../../../src/domain/kubernetes/index.js'
import { deploymentLimits, deploymentPath } from '../../../src/domain/deployments/index.js'
import { openRevision } from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir()
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const client = await loneMachine(directory)
const { clusterId } = client.machine.status()
await tick(client, directory)

const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`
const imageOf = (name: string) => `registry.example/${name}@${digestOf(name)}`
const pathOf = (target: string, name: string) => deploymentPath({ target, digest: digestOf(name) })
const inFolder = (name: string) => path.join(workingDirectory, name)

const podOf = (name: string, image: string) =>
  `---\napiVersion: v1\nkind: Pod\nmetadata: {name: ${name}}\nspec: {containers: [{name: main, image: "${image}"}]}\n`
const manifestOf = (...names: string[]) =>
  names.map((name) => podOf(name.replace(/:.*/, ''), imageOf(name))).join('')

type How = Partial<TerminalOptions>
const cs = (argv: string[], how: How = {}) =>
  run([...argv, '--json', '--yes'], { workingDirectory, client, ...how })
const piped = (text: string): How => ({ input: Readable.from([Buffer.from(text)]) })

function gate(target: string, words: string[], how: How = {}): Promise<Ran> {
  const wait = words.includes('--wait') ? [] : ['--wait', '0']
  return cs(
    ['gate', ...words, '--for', target, '--as', 'pipeline', '--trust-one-node', ...wait],
    how,
  )
}
const release = (target: string, text: string, more: string[] = [], how: How = {}) =>
  gate(target, ['-', '--manifest', ...more], { ...piped(text), ...how })
const verify = (target: string, text: string, ...more: string[]) =>
  cs(['verify-artifact', '-', '--manifest', '--for', target, ...more], piped(text))

const idOf = ({ json }: Ran) => String((json.ok ? json.result : json.error.details)['changeId'])
const again = (...ids: string[]) => ['--again', ids.join(','), '--reason', 'On purpose']
const signedOf = async (id: string) =>
  openRevision((await client.getChange(id)).value, { clusterId })
const pathsOf = async (id: string) => (await signedOf(id)).body.ops.map((op) => op.path)
const failed = (exit: number, code: string, message?: RegExp) => ({
  exit,
  json: { error: { code, ...(message && { message }) } },
})
const superseded = failed(19, 'DEPLOYMENT_SUPERSEDED')

async function approved(asking: Promise<Ran>): Promise<string> {
  const ran = await asking
  const id = idOf(ran)
  if (id === 'undefined') throw new Error(ran.json.error.message)
  for (const person of ['bob', 'carol']) await cs(['approve', id, '--as', person])
  t.equal((await client.getChange(id)).value.state, 'ACTIVE')
  return id
}

/** Options for a gate that waits while `happens` runs between two of its looks. */
function meanwhile(happens: () => Promise<unknown>): How {
  let done: Promise<unknown> | undefined
  const propose: typeof client.propose = async (message) => {
    const result = await client.propose(message)
    await (done ??= happens())
    return result
  }
  return { client: { ...client, propose } }
}

await t.test('a release and its new images are one change, which every retry finds', async (t) => {
  const text = manifestOf('web:1', 'worker:1')
  const jobs = await Promise.all(
    ['1', '2'].map((commit) => release('a', text, ['--commit', commit])),
  )
  t.match(jobs, [{ exit: 15 }, { exit: 15 }])
  const first = await approved(release('a', manifestOf('worker:1', 'web:1')))
  t.same(jobs.map(idOf), [first, first])
  t.same(
    await pathsOf(first),
    [releasePath('a'), pathOf('a', 'web:1'), pathOf('a', 'worker:1')].sort(),
  )
  t.match(await release('a', text), {
    exit: 0,
    json: { result: { path: releasePath('a'), changeId: first, approvers: ['bob', 'carol'] } },
  })
  t.equal((await verify('a', text)).exit, 0)
  t.equal((await cs(['verify-artifact', imageOf('web:1'), '--for', 'a'])).exit, 0)
  t.equal((await gate('a', [imageOf('web:1')])).exit, 0)
  t.match(
    await verify('a', manifestOf('web:1')),
    failed(1, 'DEPLOYMENT_NOT_APPROVED', /this manifest is/),
  )
  t.equal((await verify('other', text)).exit, 1)

  const second = await approved(release('a', manifestOf('web:2', 'worker:1')))
  t.same(await pathsOf(second), [releasePath('a'), pathOf('a', 'web:2')], 'within the bake time')
  t.match((await signedOf(second)).body.asserts, [{ path: pathOf('a', 'worker:1') }])
})

await t.test('an older job is superseded, and going back is asked for once', async (t) => {
  const one = manifestOf('web:1')
  const two = manifestOf('web:2')
  const three = manifestOf('web:3')
  const first = await approved(release('b', one))
  const second = await approved(release('b', two))
  const old = await release('b', one, ['--commit', 'other'])
  t.match(old, failed(19, 'DEPLOYMENT_SUPERSEDED', new RegExp(`by change ${second.slice(0, 8)}`)))
  t.match(old.json.error.details['next'], `--again ${first.slice(0, 8)}`)
  t.match(await release('b', one, again(second)), superseded)
  const back = await approved(release('b', one, again(first)))
  t.match((await signedOf(back)).rationale, /^Asked again\. This release .* is superseded/)
  t.equal((await release('b', one)).exit, 0)
  await approved(release('b', three))
  t.match(await release('b', one, again(first)), superseded, '--again is used up')
})

await t.test('a release that was overtaken before its approval is superseded too', async (t) => {
  const one = manifestOf('web:1')
  const two = manifestOf('web:2')
  const three = manifestOf('web:3')
  const overtaken = meanwhile(() => approved(release('c', two)))
  t.match(await release('c', one, ['--wait', '1h'], overtaken), superseded)
  t.match(await release('c', one), superseded)

  const earlier = await release('c', three)
  const later = await release('c', manifestOf('web:4'))
  await approved(Promise.resolve(earlier))
  const retry = await release('c', manifestOf('web:4'))
  t.equal(retry.exit, 15, 'the later one only asks again')
  t.not(idOf(retry), idOf(later))
})

await t.test('a rollback restores the previous release and removes the new images', async (t) => {
  const one = manifestOf('web:1')
  const two = manifestOf('web:2')
  await approved(release('d', one))
  const bad = await approved(release('d', two))
  t.equal((await cs(['rollback', bad, '--as', 'carol'])).exit, 0)
  t.match(await release('d', two), failed(19, 'DEPLOYMENT_SUPERSEDED', /rolled back by carol/))
  t.equal((await gate('d', [imageOf('web:2')])).exit, 16)
  t.match(await release('d', one), { exit: 0, json: { result: { restoredAt: Number } } })
  t.equal((await verify('d', one)).exit, 0)
  t.equal((await verify('d', two)).exit, 16, 'the same receipt shows the rollback')
  const fixed = manifestOf('web:2', 'cache:1')
  t.match(await release('d', fixed), failed(16, 'DEPLOYMENT_REVOKED', /web:2 .*rolled back/))
  t.equal((await release('d', fixed, again(bad))).exit, 15)
})

await t.test(
  'each revoked or rejected image needs --again, and all are named at once',
  async (t) => {
    const text = manifestOf('web:1', 'worker:1')
    await approved(release('e', text))
    const revoke = ['deployments', 'revoke', imageOf('worker:1'), '--for', 'e', '--as', 'alice']
    const revocation = await approved(cs([...revoke, '--reason', 'It drops orders']))
    t.equal((await gate('e', [imageOf('web:1')])).exit, 0)
    t.match(await release('e', text), failed(16, 'DEPLOYMENT_REVOKED', /worker:1/))

    const rejected = idOf(await release('e', manifestOf('web:2')))
    await cs(['reject', rejected, '--as', 'bob', '--reason', 'No'])
    t.match(await release('e', manifestOf('web:2')), failed(12, 'DEPLOYMENT_REJECTED'))
    const both = manifestOf('web:2', 'worker:1')
    const refused = await release('e', both, again(rejected))
    t.match(refused, failed(16, 'DEPLOYMENT_REVOKED', /web:2 .*rejected by bob.*\n.*worker:1/))
    t.match(refused.json.error.details['next'], `${rejected.slice(0, 8)},${revocation.slice(0, 8)}`)
    await approved(release('e', both, again(rejected, revocation)))
    t.equal((await release('e', both)).exit, 0)
  },
)

await t.test('a rejected release without new images stays rejected after later ones', async (t) => {
  const variant = (name: string) => podOf(name, imageOf('web:1'))
  await approved(release('f', variant('one')))
  const rejected = idOf(await release('f', variant('two')))
  await cs(['reject', rejected, '--as', 'bob', '--reason', 'No'])
  await approved(release('f', variant('three')))
  t.equal((await release('f', variant('two'))).exit, 12)
  await approved(release('f', variant('two'), again(rejected)))
  t.equal((await release('f', variant('two'))).exit, 0)
})

await t.test('a change that writes anything else is not waited for', async (t) => {
  const own = idOf(await release('g', podOf('web', imageOf('web:1'))))
  const [op] = (await signedOf(own)).body.ops
  const value = JSON.stringify({ ...(op as { value: object }).value, target: 'h' })
  const sets = ['--set', `${releasePath('h')}=${value}`, '--set', '/prod/auth=false']
  const other = await cs(['propose', '--as', 'alice', '--title', 'By hand', ...sets])
  t.equal(other.exit, 0)
  t.not(idOf(await release('h', podOf('web', imageOf('web:1')))), idOf(other))
})

await t.test('--out has the pinned manifest with its Secrets, and the log has none', async (t) => {
  const secret =
    '---\n{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter2}}\n'
  const text = podOf('web', 'registry.example/web:1') + secret
  await writeFile(inFolder('pins.txt'), `${imageOf('web:1')}\n`)
  const options = ['--pin', 'pins.txt', '--namespace', 'shop']
  const id = await approved(release('i', text, [...options, '--out', 'apply.json']))
  t.notOk(existsSync(inFolder('apply.json')), 'nothing to apply before the approval')
  t.notMatch(JSON.stringify((await signedOf(id)).body), /hunter2|aHVudGVyMg/)
  t.match(await release('i', text, options), { exit: 0, stderr: /add --out FILE/ })
  t.equal((await release('i', text, [...options, '--out', 'apply.json'])).exit, 0)
  const written = await readFile(inFolder('apply.json'), 'utf8')
  t.match(JSON.parse(written), {
    items: [
      { metadata: { namespace: 'shop' }, spec: { containers: [{ image: imageOf('web:1') }] } },
      { stringData: { password: 'hunter2' } },
    ],
  })
  t.equal((await stat(inFolder('apply.json'))).mode & 0o077, 0)
  t.equal((await verify('i', written)).exit, 0)
  t.equal((await verify('i', text, ...options)).exit, 0)
})

await t.test('the largest release is one change', async (t) => {
  const { releaseImagesMax, releaseBytesMax } = deploymentLimits
  const names = Array.from({ length: releaseImagesMax }, (_, at) => `service-${at}:1.0.0`)
  const data = { filler: 'x'.repeat(releaseBytesMax - 250 * releaseImagesMax) }
  const filler = JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    data,
  })
  const text = `${manifestOf(...names)}---\n${filler}`
  await approved(release('prod/eu-west/payments', text))
  t.equal((await release('prod/eu-west/payments', text)).exit, 0)
  const tooLong = await release('long'.repeat(30), manifestOf(...names))
  t.match(tooLong, failed(2, 'INPUT_INVALID', /lists 81 paths/))
})

await t.test("the rule's stages are filled in", async (t) => {
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '15m' },
  ]
  const need = [{ count: 2, group: 'operators' }]
  const propose = { groups: ['operators'], agents: 'sponsored' }
  const policy = {
    format: 1,
    rules: [{ id: 'staged', paths: ['/deployments/staged/**'], propose, need, stages }],
  }
  const set = ['--set', `/sys/policies/staged=${JSON.stringify(policy)}`]
  await approved(cs(['propose', '--as', 'alice', '--title', 'Stages', ...set]))
  const id = await approved(release('staged', manifestOf('web:1')))
  t.same((await signedOf(id)).body.stages, stages)
  t.match(await release('staged', manifestOf('web:1')), { exit: 0, stderr: /in stage 1 of 2/ })
  t.equal((await gate('staged', [imageOf('web:1')])).exit, 0)
})

await t.test('an older digest passes until a newer version of itself is approved', async (t) => {
  for (const name of ['till:1.6', 'worker:1']) await approved(gate('j', [imageOf(name)]))
  await approved(gate('j/eu', [imageOf('till:1.8')]))
  t.match(await gate('j', [imageOf('till:1.6')]), { exit: 0 })
  await approved(gate('j', [imageOf('till:1.7')]))
  t.match(await gate('j', [imageOf('till:1.6')]), {
    exit: 19,
    json: { error: { message: /newer version .*till:1.7/ } },
  })
  t.match(await gate('j', [imageOf('till:1.7')]), { exit: 0 })
})

await t.test('options that cannot work are refused before anything is proposed', async (t) => {
  const before = (await client.listChanges()).value.length
  const cases: readonly (readonly [string[], RegExp])[] = [
    [[imageOf('web:1'), '--pin', 'pins.txt'], /--pin is for a manifest/],
    [[imageOf('web:1'), '--out', 'x'], /--out is for a manifest/],
    [['-', '--manifest', '--name', 'x'], /no name/],
    [['-', '--manifest', '--namespace', 'Shop'], /not a namespace/],
    [['-', '--manifest', '--pin', '-'], /both come from stdin/],
    [['-', '--manifest', '--out', '-'], /needs a file/],
    [['-', '--manifest', '--out', 'missing/x'], /cannot be written/],
    [['-', '--manifest', '--pin', 'pins.txt', '--out', 'pins.txt'], /would overwrite/],
    [['pins.txt'], /names the digest/],
    [['-'], /Only a manifest/],
    [['missing.yaml', '--manifest'], /cannot be read/],
    [['.', '--manifest'], /is a folder/],
    [['', '--manifest'], /name is empty/],
  ]
  for (const [words, message] of cases) {
    const ran = await gate('k', words, piped(manifestOf('web:1')))
    t.match(ran, { exit: 2, json: { error: { message } } }, words.join(' '))
  }
  const huge = '#'.repeat(deploymentLimits.manifestBytesMax + 1)
  t.match(await release('k', huge), failed(2, 'INPUT_INVALID', /is larger than/))
  t.equal((await client.listChanges()).value.length, before)
})

// This moves the cluster's time, so it comes last.
await t.test('--max-age asks for a fresh approval of a digest or a release', async (t) => {
  const text = manifestOf('web:1')
  const asks = [
    (more: string[], how?: How) => gate('l', [imageOf('web:1'), ...more], how),
    (more: string[], how?: How) => release('m', text, more, how),
  ]
  for (const ask of asks) {
    const rejected = idOf(await ask([]))
    await cs(['reject', rejected, '--as', 'bob', '--reason', 'Not yet'])
    const first = await approved(ask(again(rejected)))
    const maxAge = ['--max-age', '1h']
    t.equal(idOf(await ask(maxAge, { wallMs: client.machine.logTime })), first)
    await tick(client, directory, client.machine.logTime + 2 * 3_600_000)
    const later = { wallMs: client.machine.logTime }
    const asking = await ask(maxAge, later)
    t.match(asking, { exit: 15, stderr: /older than --max-age.*Asking for a fresh approval/ })
    t.equal(idOf(await ask([], later)), first, 'the old approval holds meanwhile')
    const renewal = await approved(ask(maxAge, later))
    t.equal(renewal, idOf(asking))
    t.match((await signedOf(renewal)).rationale, /^Renews an approval/)
    t.match(await ask(maxAge, later), { exit: 0, json: { result: { changeId: renewal } } })
  }
  const argv = ['verify-artifact', '-', '--manifest', '--for', 'm', '--max-age', '1h']
  const old = await cs(argv, { ...piped(text), wallMs: client.machine.logTime + 2 * 3_600_000 })
  t.match(old, { exit: 13, json: { error: { details: { next: /gate` with --max-age 1h/ } } } })
})

await t.test('a rollback warns of a revoked image in the release that comes back', async (t) => {
  const rollBack = async (id: string): Promise<string> => {
    const ran = await run(['rollback', id, '--as', 'carol', '--yes'], { workingDirectory, client })
    return ran.stdout + ran.stderr
  }
  await approved(release('warns', manifestOf('web:1', 'worker:1')))
  const harmless = await rollBack(await approved(release('warns', manifestOf('web:2'))))
  t.match(harmless, /ROLLED_BACK/)
  t.notMatch(harmless, /not approved any more/)
  const last = await approved(release('warns', manifestOf('web:3')))
  await approved(
    cs(['deployments', 'revoke', imageOf('worker:1'), '--for', 'warns', '--as', 'alice']),
  )
  t.match(await rollBack(last), /not approved any more: registry.example\/worker:1\. /)
})

await t.test('the author hears what cannot be applied, and --out has no delete hook', async (t) => {
  const hook = manifestOf('wipe').replace(
    '{name: wipe}',
    '{name: wipe, annotations: {helm.sh/hook: pre-delete}}',
  )
  const text = manifestOf('till') + hook
  t.match((await release('hooks', text)).stderr, /Warning: Pod\/wipe: is a hook for .?pre-delete/)
  await approved(release('hooks', text))
  await release('hooks', text, ['--out', 'hooks.json'])
  t.match(JSON.parse(await readFile(inFolder('hooks.json'), 'utf8')), {
    items: { length: 1, 0: { metadata: { name: 'till' } } },
  })
  const edited = await release('hooks', text.replace('name: main', 'name: other'))
  t.match(edited.stderr, /Warning: Pod\/till.spec: changes, which Kubernetes refuses/)
})

await t.test(
  'a release with a password is not proposed, unless that is a false alarm',
  async (t) => {
    const withPassword = (image: string): string =>
      manifestOf(image).replace('main,', 'main, env: [{name: MAIL_PW, value: Alder7-fig}],')
    const falseAlarm = ['--not-secret', releasePath('mail')]
    const refused = await release('mail', withPassword('mail:1'))
    t.match(refused.json.error, {
      code: 'SECRET_NOT_SEALED',
      details: {
        next: new RegExp(`See Pod/mail\\. .*Kubernetes Secret.*${falseAlarm.join(' ')}$`),
      },
    })
    t.same((await client.listChanges({ prefix: releasePath('mail') })).value, [])
    await approved(release('mail', withPassword('mail:1'), falseAlarm))
    t.match(await release('mail', withPassword('mail:2')), { exit: 15 }, 'the log has it already')
  },
)

await t.test('what a chart usually says about its Secrets is no secret', async (t) => {
  const main = {
    name: 'main',
    image: imageOf('chart:1'),
    env: [{ name: 'DB_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }],
  }
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'chart', annotations: { 'checksum/config': digestOf('db').slice(7) } },
    spec: {
      containers: [main],
      imagePullSecrets: [{ name: 'registry-login' }],
      volumes: [{ name: 'tls', secret: { secretName: 'chart-tls-7f9c4b2d5k' } }],
    },
  }
  t.match(await release('chart', JSON.stringify(pod)), { exit: 15 })
})
