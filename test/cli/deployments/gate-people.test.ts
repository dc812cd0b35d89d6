// @slow
/** People and the gate: who started the job cannot approve, and a veto holds for every change of the same digest. */
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { deploymentPath } from '../../../src/domain/deployments/index.js'
import { openRevision, readClusterDirectory } from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

const workingDirectory = t.testdir({ 'app.json': '{"limit": 1}' })
const target = 'prod/shop'
const digestOf = (build: string) => `sha256:${createHash('sha256').update(build).digest('hex')}`
const pathOf = (build: string) => deploymentPath({ target, digest: digestOf(build) })
const idOf = ({ json }: Ran) => String((json.ok ? json.result : json.error.details)['changeId'])
const github = (actor: string, again = actor) => ({
  GITHUB_ACTIONS: 'true',
  GITHUB_ACTOR: actor,
  GITHUB_TRIGGERING_ACTOR: again,
})

async function clusterAt(level: number) {
  const directory = path.join(workingDirectory, String(level))
  await run(['init', '--example', '--dir', directory], { workingDirectory })
  await lowerLevel(directory, level)
  const client = await loneMachine(directory, { certifies: false })
  await tick(client, directory)
  const cs = (words: readonly string[], environment = {}) =>
    run([...words, '--dir', directory, '--json', '--yes'], {
      workingDirectory,
      client,
      environment,
    })
  const { clusterId } = client.machine.status()
  return {
    cs,
    gate: (build: string, more: readonly string[] = [], environment = {}) =>
      cs(
        ['gate', `shop@${digestOf(build)}`, '--for', target, '--as=pipeline', '--wait=0', ...more],
        environment,
      ),
    /** What the last approver has read. */
    approve: async (changeId: string): Promise<string> => {
      await cs(['approve', changeId, '--as', 'bob'])
      const words = ['approve', changeId, '--as', 'carol', '--dir', directory, '--yes']
      return (await run(words, { workingDirectory, client })).stderr
    },
    signed: async (changeId: string) =>
      openRevision((await client.getChange(changeId)).value, { clusterId }),
    hoursPass: (hours: number) =>
      tick(client, directory, client.machine.logTime + hours * 3_600_000),
  }
}

const older = await clusterAt(10)
const latest = await clusterAt(11)
/** A lone machine has no receipts, so this is how far the gate gets with an approval that it accepts. */
const accepted = { exit: 8, json: { error: { message: /NOT_CERTIFIED/ } } }

await t.test('the gate says why nobody could approve what an approver started', async (t) => {
  const ran = await latest.gate('a', [], github('Bob'))
  const message = /^bob asked for this change, and so cannot approve it/
  t.match(ran.json.error, { code: 'POLICY_UNSATISFIABLE', message, details: { next: /sponsor/ } })
  t.equal((await latest.gate('a', [], github('alice'))).exit, 15, 'the sponsor can start it')
})

await t.test('people get accounts by their key request, an option, or later', async (t) => {
  const { cs, approve } = latest
  await cs(['key', 'new', 'dave', '--account', 'GitLab:Dave'])
  const add = ['person', 'add', 'dave', '--group', 'operators', '--account', 'jenkins:D Ave']
  await approve(idOf(await cs([...add, '--as', 'alice'])))
  await cs(['key', 'ack', '--as', 'dave'])
  await latest.hoursPass(0)
  const rename = (...words: string[]) => cs(['person', 'rename', ...words, '--as', 'alice'])
  await approve(idOf(await rename('dave', '--account=x:1', '--remove-account=gitlab:dave')))
  await cs(['key', 'new', 'dave', '--out', 'second.pem', '--account', 'x:2'])
  const second = ['--key-file', 'second.key-request.json', '--as', 'alice']
  await approve(idOf(await cs(['key', 'add', 'dave', ...second])))
  const people = (await cs(['people'])).json.result['people'] as { id: string }[]
  t.has(
    people.find(({ id }) => id === 'dave'),
    { displayName: 'dave', accounts: ['jenkins:d%20ave', 'x:1', 'x:2'] },
  )
  const wrong = [['dave'], ['dave', '--account=dave'], ['dave', '--remove-account=x:3']]
  for (const words of [...wrong, ['pipeline', '--account=x:4']]) {
    t.equal((await rename(...words)).exit, 2, words.join(' '))
  }
})

await t.test('founders get them by their key request, or the founding file', async (t) => {
  const here = { workingDirectory }
  const names = ['ann', 'ben', 'cy']
  for (const name of names) await run(['key', 'new', name, `--account=github:${name}`], here)
  await run(['init', ...names.map((name) => `--person=${name}.key-request.json`), '--dir=a'], here)
  const rule = { id: 'all', paths: ['/**'], propose: { groups: ['g'] } }
  const founding = {
    name: 'shop',
    floor: { config: 2, sys: 2 },
    groups: [{ name: 'g', members: names }],
    people: names.map((id) => ({ id, kind: 'human', accounts: [`GitLab:${id}`] })),
    keys: names.map((person) => ({ person, publicKeyFile: `${person}.key-request.json` })),
    policies: { all: { format: 1, rules: [{ ...rule, need: [{ count: 2, group: 'g' }] }] } },
  }
  await writeFile(path.join(workingDirectory, 'founding.json'), JSON.stringify(founding))
  await run(['init', '--genesis-file=founding.json', '--dir=b'], here)
  const accountsIn = async (folder: string) =>
    (await readClusterDirectory(path.join(workingDirectory, folder))).genesis.people.find(
      ({ id }) => id === 'ben',
    )?.accounts
  t.same(await accountsIn('a'), ['github:ben'])
  t.same(await accountsIn('b'), ['github:ben', 'gitlab:ben'])
})

await t.test('whoever started the job, or ran it again, cannot approve', async (t) => {
  const { cs, gate, signed } = latest
  const jobs = [
    [github('bob'), [], ['github:bob'], 'bob'],
    [github('x[bot]', 'Carol'), [], ['github:carol', 'github:x[bot]'], 'carol'],
    [{ JENKINS_URL: 'x', BUILD_USER_ID: 'D Ave' }, [], ['jenkins:d%20ave'], 'dave'],
    [
      { GITLAB_CI: '1', GITLAB_USER_LOGIN: 'e' },
      ['--requested-by=x:1'],
      ['gitlab:e', 'x:1'],
      'dave',
    ],
  ] as const
  for (const [at, [environment, more, requestedBy, person]] of jobs.entries()) {
    const changeId = idOf(await gate(`job ${at}`, more, environment))
    t.same((await signed(changeId)).body.requestedBy, requestedBy)
    t.equal((await cs(['approve', changeId, '--as', person])).exit, 5, person)
  }
  const words = ['import', 'app.json', '--below', '/prod/app/', '--as', 'agent', '--model', 'none']
  const { changes } = (await cs(words, github('bob'))).json.result
  const [{ changeId }] = changes as [{ changeId: string }]
  t.equal((await cs(['approve', changeId, '--as', 'bob'])).exit, 5, 'nor an import')
})

await t.test('where that does not hold, the approvers read it', async (t) => {
  const cases = [
    [latest, github('eve'), /No person has the account github:eve, so its owner can approve/],
    [latest, { JENKINS_URL: 'x' }, /does not say who started it/],
    [latest, {}, /does not say who started it/],
  ] as const
  for (const [at, [cluster, environment, caveat]] of cases.entries()) {
    const changeId = idOf(await cluster.gate(`caveat ${at}`, [], environment))
    t.match(await cluster.approve(changeId), caveat)
  }
})

await t.test('a twin that was open at the veto does not pass', async (t) => {
  const { cs, gate, approve } = older
  const first = idOf(await gate('t'))
  const twin = idOf(await gate('t', ['--name', 'mirror']))
  await cs(['reject', first, '--as', 'alice', '--reason', 'It skips the fraud check'])
  const refused = { exit: 12, json: { error: { details: { changeId: first } } } }
  t.match(await gate('t', ['--name', 'mirror']), refused, 'nobody waits for it')
  t.match(await approve(twin), /rejected or revoked before[^]*alice \("It skips the fraud check"\)/)
  t.match(await gate('t'), refused, 'approved all the same')
  const again = idOf(await gate('t', ['--again', first, '--reason', 'It does not']))
  await older.hoursPass(0)
  await older.hoursPass(2) // The twin's bake time.
  await approve(again)
  t.match(await gate('t'), accepted)
})

await t.test('after a veto, a person can ask again by hand, and an agent cannot', async (t) => {
  for (const cluster of [older, latest]) {
    for (const author of ['alice', 'pipeline']) {
      const { cs, gate, approve } = cluster
      await cs(['reject', idOf(await gate(author)), '--as', 'bob', '--reason', 'Not this one'])
      const value = JSON.stringify({ artifact: 'shop', digest: digestOf(author), target })
      const words = ['propose', '--set', `${pathOf(author)}=${value}`, '--title', 'Fine']
      const changeId = idOf(await cs([...words, '--as', author, '--model', 'none']))
      t.match((await cs(['show', changeId])).json.result['objections'], [{ kind: 'rejected' }])
      t.match(await approve(changeId), 'Not this one')
      t.match(await gate(author), author === 'alice' ? accepted : { exit: 12 })
    }
  }
})

await t.test('approvers read of a revocation, and one person cannot undo it', async (t) => {
  const { cs, gate, approve } = older
  const first = idOf(await gate('r'))
  await approve(first)
  const revocation = idOf(await cs(['rollback', first, '--propose', '--as', 'alice']))
  await approve(revocation)
  t.not((await cs(['rollback', revocation, '--as', 'bob'])).exit, 0)
  t.equal((await gate('r')).exit, 16)
  const again = idOf(await gate('r', ['--again', revocation, '--reason', 'False alarm']))
  t.match(await approve(again), /rejected or revoked before[^]*by alice revoked the approval/)
})
