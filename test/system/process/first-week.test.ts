// @slow
/** Types every command of docs/guides/first-week.md, with its files, and then tries what the page says beside them. */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { reservePort } from '../../../cluster/testing/harness/ports.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { readRepositoryFile } from '../../support/repository.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const page = readRepositoryFile('docs/guides/first-week.md')
const homes = await openHomes(t)
const [steps = [], fileSteps = []] = page.split('## If your program reads a file').map((part) =>
  [...part.matchAll(/^([\w-]+)\$ countersign (.*)$/gm)].map(([, who = '', line = '']) => ({
    who,
    line,
  })),
)
/** What the addresses and the words in capitals stand for in this run. */
const actual = new Map(['5', '11', '12', '13'].map((n) => [`10.0.0.${n}`, loopbackHosts(1).join()]))
/** As in the rehearsal, each program has a port of its own. */
const ports = new Map<string, string>()
for (const who of ['shop', 'shop-staging', 'replica']) ports.set(who, String(await reservePort()))
/** The last command at each prompt. */
const latest = new Map<string, Started>()
let changes = 0

/** Returns the block below the paragraph that names the file, however that paragraph is worded. */
function fileOnPage(name: string): string {
  const blocks = [...page.matchAll(/((?:.+\n)+)\n```(?!console)\w+\n([^]*?)```/g)]
  const [, , text] = blocks.find(([, lead]) => lead?.includes(`\`${name}\``)) ?? []
  if (text === undefined) throw new Error(`The page shows no file ${name}.`)
  return text
}

function save(who: string, name: string, text = fileOnPage(name)): void {
  writeFileSync(path.join(homes.folderOf(who), name), text)
}

/** Adds only what stands for the answers at a terminal, and patience for a busy machine. */
function type(who: string, line: string): Started {
  const PORT = ports.get(who) ?? ''
  const [command = '', ...words] = wordsOf(
    line
      .replace(':8080/', `:${PORT}/`)
      .replace(/10\.0\.0\.\d+|INVITATION|CHANGE-\d+/g, (word) => actual.get(word) ?? word),
  )
  const more = command === 'init' ? '--expect-people 4 --expect-nodes 3' : '--yes --timeout 90s'
  // The tests after the page's own commands find a service's key folder by its variable.
  const hasJoined = who === 'shop' && command !== 'join' && !words.includes('--dir')
  const variables = { PORT, ...(hasJoined && { COUNTERSIGN_DIR: folderOf(who) }) }
  const started = homes.start(who, [command, ...wordsOf(more), ...words], variables)
  latest.set(who, started)
  return started
}

function at(who: string): Started {
  const started = latest.get(who)
  if (started === undefined) throw new Error(`${who} has typed nothing.`)
  return started
}

async function succeeds({ ended }: Started): Promise<string> {
  const { code, text } = await ended
  if (code !== 0) throw new Error(text)
  return text
}

async function proposes(started: Started): Promise<string> {
  const text = await succeeds(started)
  changes += 1
  actual.set(`CHANGE-${changes}`, /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? '')
  return text
}

const folderOf = (who: string): string => path.join(homes.folderOf(who), `${who}-keys`)

async function carry(line: string): Promise<void> {
  await proposes(type('alice', line))
  for (const who of ['bob', 'carol']) await succeeds(type(who, `approve CHANGE-${changes}`))
}

async function follow(t: Test, lines: typeof steps): Promise<void> {
  for (const { who, line } of lines) {
    if (latest.has(who)) await succeeds(at(who))
    if (/^exec .*-staging-keys/.test(line)) {
      const production = who.replace('-staging', '')
      await succeeds(at(production))
      renameSync(path.join(homes.folderOf(production), `${who}-keys`), folderOf(who))
    }
    if (line.startsWith('show')) await at('shop').says(/pool 20/)
    const started = type(who, line)
    if (/^(init|invite)/.test(line)) actual.set('INVITATION', await started.says(/join (cs1\S+)\s/))
    else if (/^join INVITATION($| --dir)/.test(line)) await proposes(at('alice'))
    else if (line.includes('--node node-3')) await started.says(/serving/)
    else if (line.startsWith('exec')) await started.says(/pool 10, password of 16/)
    else if (line.startsWith('agent')) await started.says(/wrote /)
    else if (line.startsWith('propose')) t.notMatch(await proposes(started), 'not start with')
    else if (line.startsWith('import')) {
      const text = await proposes(started)
      t.match(text, /sealed for (shop|search)/)
      t.notMatch(text, /\bhigh\b|\bstages?\b|warning/i, 'a first import is uneventful')
    } else if (line === 'approve CHANGE-1') {
      const text = await succeeds(started)
      t.match(text, '+ service shop: reads /prod/shop/**')
      t.match(text, '+ service shop-staging: reads /staging/shop/**')
      t.notMatch(text, /weakens|rules\.access/)
    } else if (line === 'services') {
      const text = await succeeds(started)
      t.match(text, /SERVICE +STAGING +PROD\n/)
      t.match(text, /in stage 1 of 2\n +1 differs from staging/)
      t.strictSame(text.match(/^[a-z]\S+(?= {2})/gm), ['shop'])
      const shop = await succeeds(type(who, 'services shop'))
      t.match(shop, '1 secret not compared')
      for (const [, advised = ''] of shop.matchAll(/: countersign (.+)/g))
        await succeeds(type(who, advised))
    } else if (!line.startsWith('join')) await succeeds(started)
  }
}

await t.test('the page works as it is written', async (t) => {
  t.match(page, `in ${steps.length} commands`)
  t.ok(steps.length <= 25)
  for (const name of ['.env', '.env.production']) save('alice', name)
  for (const who of ['shop', 'shop-staging']) save(who, 'server.js')
  await follow(t, steps)
  await at('shop-staging').says(/pool 20/)
  await at('shop').says(/pool 20[^]*pool 10/)
  t.match(await succeeds(type('dave', 'diff /prod/')), 'POOL_SIZE')
})

await t.test('the replicas try a proposal', { skip: skipWithoutBubblewrap }, async (t) => {
  const text = await succeeds(
    type('alice', 'propose --delete /staging/shop/DB_PASSWORD --title No'),
  )
  const id = /^change (\w+)/m.exec(text)?.[1] ?? ''
  let shown = ''
  while (!/Trial of shop-staging (passed|failed)|Cannot tell/.test(shown))
    shown = await succeeds(type('alice', `show ${id}`))
  t.match(shown, 'shop-staging does not start with this')
  await succeeds(type('alice', `withdraw ${id}`))
})

await t.test('a program that reads a file gets it as it was imported', async (t) => {
  save('alice', 'values.yaml')
  save('search', 'plan.yaml')
  await follow(t, fileSteps)
  const written = readFileSync(path.join(homes.folderOf('search'), 'live-values.yaml'), 'utf8')
  t.equal(written, fileOnPage('values.yaml'))
})

await t.test('pull brings a file up to date', async (t) => {
  await succeeds(type('alice', /`countersign (pull .*?)`/.exec(page)?.[1] ?? ''))
  t.match(readFileSync(path.join(homes.folderOf('alice'), '.env'), 'utf8'), 'POOL_SIZE=20')
})

await t.test('under a standing approval, one person changes production', async (t) => {
  await carry('allow pool --by operators --set /prod/shop/POOL_SIZE=5..15')
  type('dave', 'propose --set /prod/shop/POOL_SIZE=15 --for 2h')
  t.match(await succeeds(at('dave')), /active as soon as you sign[^]*ACTIVE/)
  await at('shop').says(/pool 15/)
})

await t.test('a replica with a copy of the folder is a unit of its own', async (t) => {
  cpSync(folderOf('shop-staging'), homes.folderOf('replica'), { recursive: true })
  save('replica', 'server.js')
  await type('replica', 'exec --dir . -- node server.js').says(/pool 20/)
  save('alice', 'password', 'eleven-long')
  await proposes(type('alice', 'propose --seal /staging/shop/DB_PASSWORD=password --title New'))
  t.match(await succeeds(type('bob', `approve CHANGE-${changes} --wait 2m`)), '2 of 2')
  await at('replica').says(/password of 11/)
})

await t.test('a service reads its restricted prefix, and no other', async (t) => {
  save('alice', 'readers.yaml', '{paths: [/prod/**], people: [], groups: [operators]}')
  await carry('propose --set-file /sys/readers/prod=readers.yaml --title Restrict')
  t.match(await succeeds(type('shop', 'exec --once -- env')), 'DB_PASSWORD=Zp7c')
  t.match(await type('shop', 'get /prod/search/replicaCount --as shop').ended, {
    text: 'NOT_A_READER',
  })
})

await t.test('a service reports only on its prefix', async (t) => {
  const token = /^[\w-]{100,}$/m.exec(await succeeds(type('shop', 'token --as shop')))?.[0] ?? ''
  const report = (prefix: string): Promise<Response> =>
    fetch(`http://${actual.get('10.0.0.11') ?? ''}:7300/reports`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: JSON.stringify({
        everyMs: 2000,
        units: [{ unit: 'one', reads: [prefix], revision: 1 }],
      }),
    })
  t.ok((await report('/prod/shop/')).ok)
  for (const prefix of ['/staging/shop/', '/prod/shopping/', '/prod/', '/']) {
    t.match(await (await report(prefix)).text(), 'outside the scope of shop')
  }
})

await t.test('of two services on one machine, exec takes only the one that is named', async (t) => {
  cpSync(folderOf('shop-staging'), folderOf('shop'), { recursive: true })
  t.match(await type('shop', 'exec -- env').ended, { code: 2, text: 'Choose one with --as' })
  t.match(await succeeds(type('shop', 'exec --as shop-staging --once -- env')), 'eleven-long')
  t.match(await succeeds(type('shop', 'exec /prod/shop/ --once -- env')), 'DB_PASSWORD=Zp7c')
})

await t.test('mistakes are refused with the next step', async (t) => {
  for (const [line, text] of [
    ['exec -- env', 'invite NAME --reads PREFIX'],
    ['invite shop --reads /staging/shop/', 'such as shop-staging'],
    ['invite till --reads /', 'not a prefix of settings'],
    ['invite till --reads /sys/keys/', 'not a prefix of settings'],
    ['invite till --reads /prod/till/ --uses propose', 'only reads and reports'],
  ] as const) {
    t.match(await type('alice', line).ended, { code: 2, text })
  }
})
