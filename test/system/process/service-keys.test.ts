// @slow
/** The life of a service's trial key: it comes with `join`, can be replaced and revoked, and cannot report. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { trialKeyFileOf } from '../../../src/cli/joined-services.js'
import {
  composeReport,
  connect,
  readClusterDirectory,
  sign,
} from '../../../src/client/api/index.js'
import { shortCode, type Signer } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const folderOf = (who: string): string => path.join(homes.folderOf(who), 'c')
const trialKeyIn = (who: string): Promise<Signer> =>
  readKeyFile(trialKeyFileOf(folderOf(who), 'shop'))
const mainKeyIn = (who: string): Promise<Signer> =>
  readKeyFile(path.join(folderOf(who), 'people/shop.key.pem'))

const start = (who: string, line: string): Started =>
  homes.start(who, wordsOf(`${line} --dir c --yes --timeout 60s`))

async function textOf({ ended }: Started): Promise<string> {
  const { code, text } = await ended
  if (code !== 0) throw new Error(text)
  return text
}

const run = (line: string): Promise<string> => textOf(start('team', line))

async function carry(line: string): Promise<string> {
  const text = await run(`${line} --as alice`)
  const id = /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? text
  for (const who of ['bob', 'carol']) await run(`approve ${id} --as ${who}`)
  return text
}

/** Resolves once the request is handed in. */
async function ask(who: string, options = ''): Promise<Started & { readonly line: string }> {
  const line = await start('team', `invite shop ${options} --no-wait --as alice`).says(
    /(join cs1\S+)\s/,
  )
  const join = start(who, line)
  await join.says(/fingerprint of shop/)
  return { ...join, line }
}

/** Returns the ids of the keys of shop that are acknowledged and not revoked. */
async function validKeys(): Promise<Set<string>> {
  const { result } = JSON.parse(await run('people --json')) as {
    result: { people: { id: string; keys: { keyId: string; status: string; state: string }[] }[] }
  }
  const keys = result.people.find(({ id }) => id === 'shop')?.keys ?? []
  return idsOf(...keys.filter(({ status, state }) => status === 'active' && state !== 'pending'))
}

const idsOf = (...keys: { readonly keyId: string }[]): Set<string> =>
  new Set(keys.map(({ keyId }) => keyId))

function remarksOn(glob: string, name: string): Promise<string> {
  const need = [{ group: 'operators', count: 2 }]
  const rule = { id: 'tried', paths: [glob], need, checks: [{ name, by: ['shop'] }] }
  writeFileSync(
    path.join(homes.folderOf('team'), 'tried.yaml'),
    JSON.stringify({ format: 1, rules: [rule] }),
  )
  return run('policy check tried.yaml')
}

await run(`init --example --node node-1=${loopbackHosts(1).join()}`)
homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
await carry('propose --set /prod/shop/PORT=80 --title Values')

await t.test('one change registers both keys, also if join is interrupted', async (t) => {
  const first = await ask('shop', '--reads /prod/shop/')
  await first.kill()
  const trialKey = await trialKeyIn('shop')
  const second = start('shop', first.line)
  await second.says(/Tell that fingerprint/)
  await second.kill()
  t.match((await second.ended).text, `trial key: ${shortCode(trialKey.keyId)}`)
  t.match(await carry('person add shop'), `${shortCode(trialKey.keyId)} (trial key)`)
  await textOf(start('shop', 'key ack --as shop'))
  t.notMatch(await textOf(start('shop', first.line)), 'warning')
  t.same(await validKeys(), idsOf(await mainKeyIn('shop'), trialKey))
  t.match(await run('people'), '(check; trial key)')
  t.equal(readFileSync(path.join(folderOf('shop'), 'trial-keys/.gitignore'), 'utf8'), '*\n')
})

await t.test('both keys read, and only the other one reports and takes turns', async (t) => {
  const { nodes, ca, clusterId } = await readClusterDirectory(folderOf('shop'))
  const replica = { unit: 'shop-1', reads: ['/prod/shop/'], revision: 1 }
  const report = { everyMs: 2000, units: [replica] }
  for (const keyIn of [trialKeyIn, mainKeyIn]) {
    const signer = await keyIn('shop')
    const readAs = { clusterId, person: 'shop', signer, isRequired: true }
    const client = connect({
      addresses: nodes.map((node) => node.client),
      ca,
      readAs,
      deadlineMs: 60_000,
    })
    t.teardown(() => client.close())
    await t.resolves(client.get('/prod/shop/PORT'))
    const head = {
      clusterId,
      person: 'shop',
      keyId: signer.keyId,
      source: 'ab'.repeat(16),
      at: Date.now(),
    }
    const calls: (() => Promise<unknown>)[] = [
      () =>
        client.report({ envelope: sign(composeReport({ ...head, ...report }), signer).envelope }),
      () => client.report(report),
      () =>
        client.turn({
          ...replica,
          person: '',
          relay: '',
          running: 1,
          waitedMs: 0,
          isInPlace: false,
        }),
    ]
    for (const call of calls) {
      await (keyIn === mainKeyIn ? t.resolves(call()) : t.rejects(call(), { code: 'KEY_USE' }))
    }
  }
})

await t.test(
  'policy check finds a required trial that would never be asked for or given',
  async (t) => {
    t.notMatch(await remarksOn('/prod/**', 'trial'), 'shop')
    t.match(await remarksOn('/staging/**', 'trial'), 'no path in the scope of shop')
    t.match(await remarksOn('/prod/**', 'trail'), 'only for a check named trial')
  },
)

await t.test('a lost trial key is replaced, and the other key stays', async (t) => {
  rmSync(trialKeyFileOf(folderOf('shop'), 'shop'))
  const join = await ask('shop', '--uses check')
  const main = await mainKeyIn('shop')
  await t.rejects(run(`key replace shop --old ${main.keyId} --as alice`), /for trials/)
  t.match(await carry('key replace shop'), 'New trial key of shop instead of')
  await textOf(join)
  t.same(await validKeys(), idsOf(main, await trialKeyIn('shop')))
})

await t.test('a revoked trial key stops no unit, and the advice brings a new one', async (t) => {
  const text = await carry(`key revoke ${(await trialKeyIn('shop')).keyId}`)
  t.match(text, 'countersign invite shop --uses check')
  t.notMatch(text, 'It revokes')
  t.match(await remarksOn('/prod/**', 'trial'), 'shop has no trial key')
  const join = await ask('shop', '--uses check')
  await carry('key add shop')
  await textOf(join)
  t.same(await validKeys(), idsOf(await mainKeyIn('shop'), await trialKeyIn('shop')))
})

await t.test('a new folder replaces both keys', async (t) => {
  const join = await ask('moved')
  await carry('key replace shop')
  await textOf(join)
  t.same(await validKeys(), idsOf(await mainKeyIn('moved'), await trialKeyIn('moved')))
})

await t.test('an empty folder gets no other key than the trial key', async (t) => {
  const join = await ask('pod', '--uses check')
  t.match(await carry('key add shop'), 'stays valid')
  t.notMatch(await textOf(join), 'warning')
  t.same(readdirSync(folderOf('pod')).sort(), [
    'ca.pem',
    'cluster.json',
    'genesis.json',
    'services',
    'trial-keys',
  ])
})

await t.test('a trial key does not keep a service running, and goes with its name', async (t) => {
  const text = await run(`key revoke ${(await mainKeyIn('moved')).keyId} --as alice`)
  t.match(text, /It\s+revokes\s+the\s+last\s+key\s+of\s+shop/)
  t.match(text, 'To revoke both: countersign key revoke shop')
  await carry('key revoke shop')
  t.same(await validKeys(), new Set())
})
