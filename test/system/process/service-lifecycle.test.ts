// @slow
/** Renames a running service with secrets, rules and a standing approval, and then retires it (docs/guides/service-lifecycle.md). */
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)

function start(who: string, line: string, folder = 'c'): Started {
  const [own = '', program] = line.split(' -- ')
  return homes.start(
    who,
    wordsOf(`${own} --dir ${folder} --yes --timeout 60s${program ? ` -- ${program}` : ''}`),
  )
}

async function run(line: string, folder = 'c'): Promise<string> {
  const { code, text } = await start('team', line, folder).ended
  if (code !== 0) throw new Error(text)
  return text
}

const idIn = (text: string): string => /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? text

async function approve(proposed: string): Promise<string> {
  for (const who of ['bob', 'carol']) await run(`approve ${idIn(proposed)} --as ${who}`)
  return proposed
}

const carry = async (line: string): Promise<string> => approve(await run(`${line} --as alice`))

async function put(where: string, document: object): Promise<void> {
  writeFileSync(at('team', 'document.json'), JSON.stringify(document))
  await carry(`propose --set-file ${where}=document.json --title Document`)
}

async function join(name: string, prefix: string): Promise<void> {
  const invite = start('team', `invite ${name} --reads ${prefix} --as alice`)
  const joining = start(name, `join ${await invite.says(/join (cs1\S+)\s/)}`)
  await approve((await invite.ended).text)
  await joining.ended
  writeFileSync(at('team', `${name}.env`), `POOL=${name.length}\nDB_PASSWORD=kT9vq2LmX4wz8Rb1\n`)
  await carry(`import ${name}.env --below ${prefix}`)
}

async function awaitView(isReached: (json: string) => boolean): Promise<void> {
  while (!isReached(await run('services --json'))) await delay(3000)
}

/** Returns the paths that still have the name, apart from the removed people and revoked keys that old signatures need. */
async function tracesOf(name: string): Promise<readonly string[]> {
  const listed = JSON.parse(await run('list / --json --as alice')) as {
    result: { entries: { path: string }[] }
  }
  const isTrace = (text: string): boolean =>
    new RegExp(`\\b${name}\\b`).test(text) && !/"status":"(removed|revoked)"/.test(text)
  return listed.result.entries
    .filter((entry) => isTrace(JSON.stringify(entry)))
    .map((entry) => entry.path)
}

const identities = (...names: string[]): string =>
  names.map((name) => `--identity ${at(name, `c/sealed/${name}.identity`)}`).join(' ')

await run(`init --example --stages --node node-1=${loopbackHosts(1).join()}`)
homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
const need = [{ count: 2, group: 'operators' }]
await put('/sys/policies/staging', {
  format: 1,
  rules: [{ id: 'staging', paths: ['/staging/**'], propose: { groups: ['operators'] }, need }],
})
await join('shop', '/prod/shop/')
await join('shop-staging', '/staging/shop/')
const promote = { from: '/staging/', to: '/prod/', stood: '1h' }
await put('/sys/policies/shop', {
  format: 1,
  rules: [{ id: 'shop', paths: ['/prod/shop/**'], need, promote }],
})
await put('/sys/schemas/shop-pool', { paths: ['/prod/shop/POOL'], schema: { not: { const: 0 } } })
await put('/sys/policies/tried', {
  format: 1,
  rules: [
    { id: 'tried', paths: ['/staging/**'], checks: [{ name: 'trial', by: ['shop-staging'] }] },
  ],
})
await carry('allow shop-pool --by operators --set /prod/shop/POOL=2..9')
writeFileSync(
  at('shop', 'server.js'),
  'console.log("started with", process.env.POOL); setInterval(() => {}, 1000)',
)
const replica = start('shop', 'exec -- node server.js')
await awaitView((json) => json.includes('"health":"healthy"'))
const rename = `services rename shop store ${identities('shop', 'shop-staging')} --as alice`

await t.test('what cannot work is refused with the next step, and proposes nothing', async (t) => {
  await t.rejects(run('services retire shop --as alice'), /1 replica of shop still runs/)
  await t.rejects(run('services retire shoe --as alice'), /No service has joined as shoe/)
  await t.rejects(run('services rename shop store --as alice'), /--identity sealed\/shop\.identity/)
  await t.rejects(run('services rename shop bob --as alice'), /The name bob is in use/)
  t.match(await run('inbox --as bob'), 'Nothing waits')
})

await t.test('the first runs extend the rules and the trial, and copy nothing', async (t) => {
  await approve(await run(rename))
  for (const document of ['policies/shop', 'schemas/shop-pool'])
    t.match(await run(`get /sys/${document}`), /\/prod\/shop\/[^]*\/prod\/store\//)
  t.notOk(existsSync(at('team', 'store-keys')))
  const proposed = await run(rename)
  const [adding, later] = proposed.match(/(?<=^Change )\w{32}/gm) ?? []
  const approved = await run(`approve ${later} --as bob`)
  t.notMatch(approved, `change ${adding}`, 'a later part takes no keys along')
  await approve(proposed)
  t.match(await run('get /sys/policies/tried'), /shop-staging[^]*store-staging/)
  t.notMatch(await run('list /prod/store/'), 'POOL')
})

await t.test('the parts are one row of the inbox, and are withdrawn together', async (t) => {
  const proposed = await run(rename)
  const id = idIn(proposed)
  t.equal((await run('inbox --as bob')).match(/Rename shop to store/g)?.length, 1)
  const copy = /Change (\w+) .*copy \/prod\//.exec(proposed)?.[1] ?? ''
  const approved = await run(`approve ${copy} --as bob`)
  t.match(approved, 'Checked: The node finds')
  t.match(approved, 'unchanged in /prod/shop/, but cannot compare 1 secret')
  t.match(approved, `${copy.slice(0, 8)}  config: /prod/store`)
  await run('propose --set /prod/shop/POOL=5 --as bob')
  t.match(await run(`show ${copy}`), 'no true copy of /prod/shop/')
  await run(`withdraw ${id} --as alice`)
  const again = idIn(await run(rename))
  await t.rejects(run(rename), /is still open/)
  await run(`withdraw ${again} --as alice`)
  t.notMatch(await run('changes --open'), 'Rename')
})

await t.test('one approval from each person renames it, and the old unit runs on', async (t) => {
  await approve(await run(rename))
  t.notMatch(await run('list /staging/store/'), 'POOL', 'the copy waits for its trial')
  const first = start('team', 'exec --trial -- sleep 600', 'store-staging-keys')
  while (!(await run('list /staging/store/')).includes('POOL')) await delay(3000)
  await first.kill('SIGTERM')
  await first.ended
  const keysIn = (file: string) => readFileSync(file, 'utf8').match(/AGE-SECRET-KEY-\w+/g)
  t.strictSame(
    keysIn(at('team', 'store-staging-keys/sealed/store-staging.identity')),
    keysIn(at('shop-staging', 'c/sealed/shop-staging.identity')),
    'staging does not get the identity of production',
  )
  t.match(await run('exec --once -- env', 'store-keys'), /^DB_PASSWORD=kT9vq2LmX4wz8Rb1$/m)
  t.match(await run('exec --once -- env', 'store-staging-keys'), /^POOL=12$/m)
  t.match(
    await run('propose --set /prod/store/POOL=7 --as bob'),
    'ACTIVE',
    'the standing approval has moved',
  )
  await t.rejects(
    run('propose --set /prod/store/POOL=70 --title More --as bob'),
    /has been in force/,
    'and so has the rule',
  )
  t.match(
    (await start('shop', 'exec --once -- env').ended).text,
    /^POOL=5$/m,
    'an old replica still starts',
  )
  const tried = idIn(await run('propose --set /staging/store/POOL=3 --title Less --as alice'))
  const trial = await start('team', `exec --recheck ${tried} -- sleep 9`, 'store-staging-keys')
    .ended
  t.notMatch(trial.text, /KEY_PENDING|USAGE/, 'the new trial key signs at the first attempt')
  await run(`withdraw ${tried} --as alice`)
  await t.rejects(run('services retire shop --as alice'), /still run/)
  await replica.kill('SIGTERM')
  t.equal((await replica.ended).text.match(/started with 5/g)?.length, 1)
  await awaitView((json) => !json.includes('unreporting'))
  t.notMatch(
    await run('services retire shop --as alice'),
    /Risk: high|not start|is missing|since the rename/,
  )
  t.notMatch(await run('changes --open'), 'Rename')
  t.strictSame(await tracesOf('(prod|staging)/shop'), ['/sys/standing/shop-pool'])
  await carry('services retire shop')
  t.strictSame(await tracesOf('(prod|staging)/shop'), [])
  t.strictSame(
    await tracesOf('shop'),
    ['/sys/policies/shop', '/sys/schemas/shop-pool', '/sys/standing/shop-pool'],
    'extended documents keep their names',
  )
})

await t.test('one approval from each person retires it', async (t) => {
  await run('services retire store --as alice')
  await carry('propose --delete /sys/policies/tried --title Untried')
  await carry('propose --set /staging/store/LATE=1 --title Late')
  t.match(await carry('services retire store'), '/staging/store/LATE was written after')
  t.strictSame(await tracesOf('store'), [])
  t.match(await run('services retire store --as alice'), 'retired already')
})

await t.test(
  'restricted settings are never proposed at an open path, and their history stays hidden',
  async (t) => {
    await put('/sys/readers/private', {
      paths: ['/prod/mail/**'],
      people: [],
      groups: ['operators'],
    })
    await join('mail', '/prod/mail/')
    const line = `services rename mail post ${identities('mail')}`
    t.notMatch(await carry(line), 'POOL')
    await carry(line)
    t.match(await run('exec --once -- env', 'post-keys'), /^POOL=4$/m)
    t.strictSame(await tracesOf('mail'), ['/sys/readers/private'])
  },
)

await t.test('it also clears up after `person remove`', async (t) => {
  await carry('person remove post')
  await carry('services retire post')
  t.strictSame(await tracesOf('post'), ['/sys/readers/private'])
})

await t.test('a rename needs no private key, and names the edits that stay behind', async (t) => {
  await put('/sys/policies/lab', {
    format: 1,
    rules: [{ id: 'lab', paths: ['/lab/**'], propose: { groups: ['operators'] }, need }],
  })
  await join('cart', '/lab/cart/')
  await carry('propose --set /lab/cart/GONE=1 --set /lab/cart/AHEAD=1 --title More')
  const old = start('cart', 'exec -- sleep 600')
  await awaitView((json) => json.includes('"health":"healthy"'))
  const line = 'services rename cart basket --as alice'
  const seal = '--seal /lab/cart/DB_PASSWORD=password'
  writeFileSync(at('team', 'password'), 'given-again\n')
  await t.rejects(run(line), /no private key: --seal \/lab\/cart\/DB_PASSWORD=FILE/)
  await t.rejects(run(`${line} --seal /lab/cart/POOL=password`), /is no secret of this service/)
  await carry('propose --set /lab/cart/2FA=9 --title Undeliverable')
  await awaitView((json) => json.includes('"refused":1'))
  await t.rejects(run(`${line} ${seal}`), /could not start with a copy/)
  await carry('propose --delete /lab/cart/2FA --title Correction')
  await awaitView((json) => json.includes('"health":"healthy"'))
  const proposed = await run(`${line} ${seal}`)
  await carry('propose --set /lab/cart/DURING=1 --title During')
  await approve(proposed)
  t.notOk(existsSync(at('team', 'basket-keys/sealed/basket.identity')))
  const [, from, to] = /copy (\S+) from the old key folder to (\S+)/.exec(proposed)!
  copyFileSync(at('cart', `c/${from!}`), at('team', `basket-keys/${to!}`))
  t.match(await run('exec --once -- env', 'basket-keys'), /^DB_PASSWORD=given-again$/m)

  await old.kill('SIGTERM')
  await old.ended
  await carry(`propose --set /lab/cart/POOL=8 --delete /lab/cart/GONE ${seal} --title After`)
  await carry('propose --set /lab/basket/AHEAD=2 --set /lab/basket/OWN=1 --title Ahead')
  const namedIn = (text: string) => text.match(/\w+ (is missing|has changed|was deleted)/g)
  const edits = [
    'DB_PASSWORD has changed',
    'DURING is missing',
    'POOL has changed',
    'GONE was deleted',
  ]
  const { text: repeated } = await start('team', line).ended
  t.strictSame(namedIn(repeated), edits)
  t.match(repeated, 'now differs from its original', 'a secret that has moved is not asked for')
  await carry(
    'propose --set /lab/basket/POOL=8 --seal /lab/basket/DB_PASSWORD=password --title Follow',
  )
  t.strictSame(namedIn(await carry('services retire cart')), [edits[1], edits[3]])
  t.strictSame(await tracesOf('cart'), [])
})
