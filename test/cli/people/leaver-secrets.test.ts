// @integration
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { valueOf } from '../../../src/client/api/index.js'
import { exampleTeam } from '../example-team.js'

const { cs, carry, write, client, pass } = await exampleTeam(t, { certifies: true })

async function propose(line: string): Promise<string> {
  const { ok, result, error } = (await cs(`${line} --json`)).json
  if (!ok) throw new Error(`${line}: ${error.message}`)
  return String(result['changeId'])
}

async function approve(id: string): Promise<string> {
  for (const who of ['alice', 'bob', 'carol']) await cs(`approve ${id} --as ${who}`)
  return id
}

const sealing = (by: string, at: string, file = 'short', service = 'shop'): string =>
  `propose --title Secret --seal ${at}=${file} --for ${service} --as ${by}`
const seal = async (line: string): Promise<string> => approve(await propose(line))

async function listed(at: string): Promise<Record<string, unknown>> {
  const { values } = (await cs(`sealed list ${at} --json`)).json.result
  return (values as Record<string, unknown>[])[0] ?? {}
}

async function seen(at: string): Promise<string> {
  const found = await listed(at)
  return ['knownTo', 'maybeKnownTo', 'formerlyKnownTo'].map((key) => String(found[key])).join('|')
}

await cs('key new dave')
await carry(
  'person add dave --group operators --key-file .countersign/people/dave.key-request.json',
)
await cs('key ack --as dave')
await pass(1000)
const need = [{ count: 2, group: 'operators' }]
const rule = {
  id: 'staging',
  paths: ['/staging/**'],
  propose: { groups: ['operators'], agents: 'sponsored' },
  need,
}
await carry(
  `propose --title Rule --set /sys/policies/staging=${JSON.stringify({ format: 1, rules: [rule] })}`,
)
const pipeline = valueOf((await client.get('/sys/people/pipeline')).value.content) as object
await carry(
  'propose --title Scope --set',
  `/sys/people/pipeline=${JSON.stringify({ ...pipeline, scope: ['/staging/**'] })}`,
)
write('short', 'kT9vq2Lm')
write('long', 'kT9vq2LmX4wz8Rb1')
for (const name of ['shop', 'till']) {
  await cs(`sealed key ${name} --out ${name}.identity`)
  await carry(`propose --title Key --set-file /sys/services/${name}=${name}.service.json`)
}

await t.test('a reseal keeps those who knew it, and a rollback brings them back', async (t) => {
  const at = '/prod/shop/a'
  await seal(`${sealing('alice', at)} --for till`)
  t.match((await cs('sealed list')).stdout, /current +alice +\d{4}-\d\d-\d\d /)
  await seal(sealing('bob', at))
  t.equal(await seen(at), 'bob,shop|alice,till|')
  const rotation = await seal(sealing('carol', at, 'long'))
  t.equal(await seen(at), 'carol,shop||alice,till,bob')
  await seal(`rollback ${rotation} --propose --as carol`)
  t.equal(await seen(at), 'bob,shop|alice,till|carol')
})

await t.test('the sealer is the first who proposed the ciphertext', async (t) => {
  const id = await propose(sealing('alice', '/prod/shop/b'))
  await propose(`withdraw ${id}`)
  await seal(`propose --like ${id} --as bob`)
  t.match(await listed('/prod/shop/b'), { sealedBy: 'alice', isHistoryComplete: true })
  const revised = await propose(
    `${sealing('pipeline', '/staging/shop/c')} --reason Import --model none`,
  )
  await seal(`revise ${revised} --seal /staging/shop/c=long --for shop --as alice`)
  t.equal(await seen('/staging/shop/c'), 'alice,shop||pipeline')
  await seal(`${sealing('pipeline', '/staging/shop/p')} --reason Import --model none`)
})

await t.test('a secret is followed to other paths, but not to another service', async (t) => {
  await seal(sealing('alice', '/staging/shop/d', 'short', 'till'))
  await seal(sealing('bob', '/prod/shop/d'))
  await seal(sealing('bob', '/prod/shared/d'))
  await seal(`${sealing('bob', '/prod/shared/e')} --delete /prod/shared/d`)
  t.equal(await seen('/prod/shared/e'), 'bob,shop|alice,till|')
  await seal(sealing('bob', '/prod/till/b', 'short', 'till'))
  t.equal(await seen('/prod/till/b'), 'bob,till||')
})

await t.test('the list says what it means that somebody may also know a secret', async (t) => {
  t.match(
    (await cs('sealed list /prod/shop/d')).stderr,
    /could be the same text.*does not let them decrypt.*nothing to do.*propose --seal/s,
  )
  t.notMatch((await cs('sealed list /prod/till/b')).stderr, 'could be the same text')
})

await t.test('the removal of a founder names the keys that init has left', async (t) => {
  t.match((await cs('person remove carol --as bob')).stderr, /ca\.key\.pem.*certificate new-ca/)
  t.notMatch((await cs('person remove dave --as bob')).stderr, 'ca.key.pem')
})

await t.test('a removal names the secrets, with a command that rotates them', async (t) => {
  await carry('propose --title Plain --set /prod/shop/f=kT9vq2Lm')
  await seal(sealing('bob', '/prod/shop/f'))
  const { result } = (await cs('person remove alice --as bob --json')).json
  const secrets = result['secrets'] as { path: string; why: string; command: string }[]
  t.strictSame(Object.fromEntries(secrets.map(({ path, why }) => [path, why])), {
    '/prod/shared/e': 'possible',
    '/prod/shop/a': 'possible',
    '/prod/shop/b': 'known',
    '/staging/shop/c': 'known',
    '/staging/shop/p': 'pipeline',
    '/prod/shop/d': 'possible',
    '/prod/shop/f': 'plain',
    '/staging/shop/d': 'known',
  })
  t.equal(result['areSecretsComplete'], true)
  const command = secrets[0]?.command.replace('countersign ', '').replace('/e ', '/e=long ') ?? ''
  await seal(`${command} --as bob`)
  t.equal(await seen('/prod/shared/e'), 'bob,shop||alice,till')
})

await t.test('the node searches, so no history is downloaded', async (t) => {
  const calls = (['listChanges', 'getChange', 'history'] as const).map((name) =>
    t.capture(client, name, client[name].bind(client)),
  )
  const { values, searchError } = (await cs('sealed list --json')).json.result
  t.equal(searchError, null)
  t.match(values, [{ isHistoryComplete: true }, { isHistoryComplete: true }])
  t.strictSame(
    calls.flatMap((made) => made()),
    [],
  )
})

await t.test('a search that runs out of time says so, and lists nothing as found', async (t) => {
  t.capture(client, 'listExposures', () =>
    Promise.reject(new CountersignError('UNREACHABLE', 'No answer.')),
  )
  const { stderr } = await cs('person remove alice --as bob')
  t.notMatch(stderr, /Secrets to rotate|no current secret/)
  t.match(stderr, 'The secrets that alice has seen could not be looked up (UNREACHABLE)')
  t.match(await cs('sealed list /prod/till/b'), {
    stdout: 'unknown (history incomplete)',
    stderr: 'the history could not be searched (UNREACHABLE)',
  })
  t.equal((await cs('sealed list --json')).json.result['searchError'], 'UNREACHABLE')
})

await t.test('what cannot be looked up is said, and holds up no removal', async (t) => {
  await carry(
    'propose --title Hide --set /sys/readers/a={"paths":["/prod/bank/**"],"people":["carol"],"groups":[]}',
  )
  const { reads } = client.machine
  const count = (): number => reads.changes({ limit: 1000 }).length
  const before = count()
  const history = reads.history.bind(reads)
  reads.history = (at, page) => {
    if (at !== '/prod/till/b') return history(at, page)
    t.ok(count() > before, 'the removal is proposed first')
    throw new CountersignError('NOT_A_READER', 'No.')
  }
  const { stderr } = await cs('person remove alice --as bob')
  t.match(stderr, '/prod/till/b: alice may have seen it: some of its history is restricted')
  t.match(stderr, /shop\/d: alice may have seen it: .*same text.*unless you know/)
  t.match(stderr, 'You may not read /prod/bank/**')
  t.match(stderr, 'Without a key, alice can still read')
  client.listExposures = () => Promise.reject(new CountersignError('UNREACHABLE', 'No.'))
  t.match((await cs('person remove alice --as bob --json')).json, {
    ok: true,
    result: { areSecretsComplete: false },
  })
})
