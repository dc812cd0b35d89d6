// @slow
/** What a joined service reads comes from its approved record. Its folder only has a copy, for a start without the cluster. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { generateIdentity } from '../../../src/client/api/index.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)

function start(who: string, line: string): Started {
  const [own = '', program] = line.split(' -- ')
  return homes.start(
    who,
    wordsOf(`${own} --dir c --yes --timeout 60s${program ? ` -- ${program}` : ''}`),
  )
}

async function run(who: string, line: string): Promise<string> {
  const { code, text } = await start(who, line).ended
  if (code !== 0) throw new Error(text)
  return text
}

const idIn = (text: string): string => /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? text

async function carry(line: string): Promise<void> {
  const id = idIn(await run('team', `${line} --as alice`))
  for (const who of ['bob', 'carol']) await run('team', `approve ${id} --as ${who}`)
}

async function setScope(...prefixes: string[]): Promise<void> {
  const person = JSON.parse(await run('team', 'get /sys/people/mail')) as object
  const scope = prefixes.map((prefix) => `${prefix}**`)
  writeFileSync(at('team', 'mail.json'), JSON.stringify({ ...person, scope }))
  await carry('propose --set-file /sys/people/mail=mail.json --title Scope')
}

const exec = (who: string, more = ''): Promise<string> => run(who, `exec ${more} --once -- env`)

function replica(who: string, scopeFile: string): string {
  cpSync(at('mail', 'c'), at(who, 'c'), { recursive: true })
  rmSync(at(who, 'c/cache'), { recursive: true })
  writeFileSync(at(who, 'c/services/mail.json'), scopeFile)
  return who
}

await run('team', `init --example --node node-1=${loopbackHosts(1).join()}`)
const node = homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
await carry('propose --set /prod/a/FROM=a --set /prod/b/FROM=b --set /prod/c/FROM=c --title Values')

await t.test('join takes what was approved, and says how that differs', async (t) => {
  const invite = start('team', 'invite mail --reads /prod/a/ --as alice')
  const join = start('mail', `join ${await invite.says(/join (cs1\S+)\s/)}`)
  const id = idIn((await invite.ended).text)
  const diff = (await run('team', `diff ${id} --json`))
    .replaceAll('/prod/a/', '/prod/b/')
    .replaceAll(/age1\w{58}/g, (await generateIdentity()).recipient)
  const set: Record<string, unknown> = {}
  JSON.parse(diff, (_name, item: { path?: string; after?: { value?: unknown } } | null) => {
    if (item?.path && item.after) set[item.path] = item.after.value ?? item.after
    return item
  })
  t.notMatch(JSON.stringify(set['/sys/services/mail']), '/prod/', 'the scope is stored once')
  writeFileSync(at('team', 'change.json'), JSON.stringify({ set }))
  await carry(`revise ${id} --file change.json`)
  const { text } = await join.ended
  t.match(text, 'It is approved to read /prod/b/')
  t.match(text, 'warning: the invitation was for /prod/a/')
  t.match(text, 'another key than the one made here')
  t.match(await exec('mail'), 'FROM=b')
  t.match(
    await run('team', 'preview --set /prod/b/X=1 --title X --as alice --json'),
    'read by mail',
  )
})

await t.test(
  'a service that shares a prefix is told what to seal again, and then starts',
  async (t) => {
    writeFileSync(at('team', 'secret'), 'Zp7c-shared')
    await run('team', 'sealed key first --out first.identity')
    await carry('propose --set-file /sys/services/first=first.service.json --title Key')
    await carry(
      'propose --set /prod/till/FROM=till --seal /prod/all/PW=secret --for first --title S',
    )
    const invite = start('team', 'invite till --reads /prod/till/ --reads /prod/all/ --as alice')
    const join = start('till', `join ${await invite.says(/join (cs1\S+)\s/)}`)
    const invited = (await invite.ended).text
    t.match(invited, '+ service till: reads /prod/till/**, /prod/all/**')
    for (const who of ['bob', 'carol']) await run('team', `approve ${idIn(invited)} --as ${who}`)
    const joined = (await join.ended).text
    for (const text of [invited, joined]) t.match(text, /all\/PW .*sealed reseal --for till/)
    t.notMatch(joined, /PREFIX|the invitation was for/)
    await carry('sealed reseal --for till --identity first.identity')
    const variables = await exec('till')
    for (const line of ['FROM=till', 'PW=Zp7c-shared']) t.match(variables, line)
  },
)

await t.test('a start corrects the copy that 0.3 wrote, and a damaged one', async (t) => {
  const text = await exec(replica('old', '{"prefix":"/prod/a/"}'))
  t.match(text, 'FROM=b')
  t.match(text, 'this folder had /prod/a/')
  t.notMatch(await exec('old'), 'warning')
  t.match(await exec(replica('damaged', '{"pre')), 'FROM=b')
})

await t.test('a node that is behind does not bring an older scope back', async (t) => {
  const copy = JSON.parse(readFileSync(at('mail', 'c/services/mail.json'), 'utf8')) as object
  const newer = { ...copy, prefixes: ['/prod/c/'], revision: 1_000_000 }
  t.match(await exec(replica('ahead', JSON.stringify(newer))), 'FROM=c')
})

await t.test('a further prefix changes nothing, and can be read too', async (t) => {
  await setScope('/prod/a/', '/prod/b/')
  t.match(await exec('mail'), 'FROM=b')
  t.match(await exec('mail', '/prod/a/'), 'FROM=a')
  await t.rejects(exec(replica('undecided', '{}')), /countersign exec \/prod\/a\/ --/)
  const files = '[{from: /prod/a/FROM, to: a}, {from: /prod/b/FROM, to: b}]'
  writeFileSync(at('mail', 'plan.yaml'), `{service: mail, files: ${files}}`)
  t.notMatch(await run('mail', 'agent plan.yaml --once'), 'warning')
})

await t.test('the next start follows a scope that has moved', async (t) => {
  await setScope('/prod/c/')
  t.match(await run('mail', 'agent plan.yaml --once'), '/prod/a/FROM is outside the approved scope')
  t.match(await exec('mail'), 'FROM=c')
})

await t.test('status names a running service whose key is refused', async (t) => {
  const setStatus = async (status: string): Promise<void> => {
    const person = JSON.parse(await run('team', 'get /sys/people/mail')) as object
    writeFileSync(at('team', 'mail.json'), JSON.stringify({ ...person, status }))
    await carry('propose --set-file /sys/people/mail=mail.json --title Status')
  }
  await run('mail', 'exec -- true')
  await setStatus('suspended')
  writeFileSync(at('mail', 'wait.sh'), 'until [ -e done ]; do sleep 1; done')
  const unit = start('mail', 'exec -- sh wait.sh')
  let text = ''
  while (!text.includes('reader mail')) text = await run('team', 'status --check')
  t.match(text, 'its key is refused')
  writeFileSync(at('mail', 'done'), '')
  await unit.ended
  await setStatus('active')
})

await t.test('the cache goes to --cache, the folder, the state folder, or nowhere', async (t) => {
  await exec(replica('named', '{}'), '--cache here')
  t.match(readdirSync(at('named', 'here')).join(), 'config-')
  t.notMatch(readdirSync(at('named', 'c')).join(), 'cache')
  for (const who of ['closed', 'homeless']) writeFileSync(at(replica(who, '{}'), 'c/cache'), '')
  writeFileSync(at('homeless', '.local'), '')
  const serve = (who: string): Promise<string> => run(who, 'exec -- env')
  t.match(await serve('homeless'), 'cannot start while the cluster is down')
  for (const who of ['mail', 'closed']) await serve(who)
  await node.kill()
  for (const who of ['mail', 'closed']) t.match(await serve(who), 'FROM=c')
  t.match(await exec('named', '--cache here'), 'FROM=c')
  await t.rejects(exec('mail'), /UNREACHABLE/, 'a job uses no cache unasked')
})
