// @slow
/** `exec`, the agent and a developer's run, for a service that reads its own prefix and a shared one. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)

function start(who: string, line: string, variables?: NodeJS.ProcessEnv): Started {
  const timeout = line.includes('--timeout') ? '' : '--timeout 60s'
  return homes.start(
    who,
    wordsOf(line.replace(/(?= -- )|$/, ` --dir c --yes ${timeout}`)),
    variables,
  )
}

async function run(...words: Parameters<typeof start>): Promise<string> {
  const { code, text } = await start(...words).ended
  if (code !== 0) throw new Error(text)
  return text
}

async function approve(proposed: string): Promise<void> {
  const id = /\b([0-9a-f]{8,32}) +OPEN/.exec(proposed)?.[1] ?? proposed
  for (const who of ['bob', 'carol']) await run('team', `approve ${id} --as ${who}`)
}

const carry = async (words: string): Promise<void> =>
  approve(await run('team', `propose ${words} --title Edit --as alice`))

async function edit(document: string, fields: object): Promise<string> {
  const file = `${document}.json`
  const before = JSON.parse(await run('team', `get /sys/${document}/shop`)) as object
  writeFileSync(at('team', file), JSON.stringify({ ...before, ...fields }))
  return `--set-file /sys/${document}/shop=${file}`
}

await run('team', `init --example --node node-1=${loopbackHosts(1).join()}`)
const startNode = (): Started =>
  homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
let node = startNode()
const invite = start('team', 'invite shop --reads /prod/shop/ --as alice')
const join = start('shop', `join ${await invite.says(/join (cs1\S+)\s/)}`)
await approve((await invite.ended).text)
await join.ended
writeFileSync(at('team', 'secret'), 'kT9vq2LmX4wz8Rb1')
await carry(
  '--set /prod/shop/POOL=10 --set /prod/shop/HOST=mx --set /prod/shared/ZONE=eu --set /prod/blog/THEME=dark --seal /prod/shop/db/password=secret',
)
const show = 'sh -c "echo [$POOL,$HOST,$ZONE,$db_password]"'
const all = '[10,mx,eu,kT9vq2LmX4wz8Rb1]'

await t.test(
  'the scope and description that release 0.4 could have give a program nothing new',
  async (t) => {
    const both = ['/prod/shared/**', '/prod/shop/**']
    await carry(
      `${await edit('people', { scope: both })} ${await edit('services', { reads: both })}`,
    )
    const text = await run('shop', `exec --once -- ${show}`)
    t.match(text, '[10,mx,,kT9')
    t.match(text, 'The program gets no values of /prod/shared/')
    t.match(await run('shop', `exec /prod/shared/ /prod/shop/ --once -- ${show}`), all)
  },
)

await t.test(
  'an exec that started before its prefix was added keeps a value that moves there',
  async (t) => {
    const replica = start('shop', 'exec -- sh -c "echo has=$HOST; exec sleep 600"')
    await replica.says(/(has=mx)/)
    await carry(await edit('services', { reads: ['/prod/shop', '/prod/shared'] }))
    await carry('--delete /prod/shop/HOST --set /prod/shared/HOST=mx')
    t.equal(await replica.says(/(Restart exec|Restarting)/), 'Restart exec')
    await replica.kill('SIGTERM')
    t.match(await run('shop', `exec -- ${show}`), all)
  },
)

await t.test('a developer gets the settings, brings the secrets, and is no unit', async (t) => {
  const dev = `exec --dev --service shop --as alice -- ${show}`
  const text = await run('team', dev, { db_password: 'mine' })
  t.match(text, '[10,mx,eu,mine]')
  t.match(text, 'db_password comes from your environment')
  t.match(await run('team', dev), /db_password is not set.*\[10,mx,eu,\]/s)
  t.notMatch(await run('team', 'services --json'), /"unit": ?"alice|"unreporting": ?[1-9]/)
  await t.rejects(run('team', dev.replace('shop', 'shoop')), /There is no service shoop/)
})

await t.test('a developer reads with their only key, and is warned of the rest', async (t) => {
  await carry('--set /prod/vault/POOL=7')
  await carry('--set /prod/open/ZONE=us')
  const readers = { paths: ['/prod/vault/**'], groups: [], people: ['alice', 'bob', 'carol'] }
  writeFileSync(at('team', 'vault.json'), JSON.stringify(readers))
  await carry('--set-file /sys/readers/vault=vault.json')
  cpSync(at('team', 'c'), at('laptop', 'c'), {
    recursive: true,
    filter: (file) => !/\/c\/(nodes|people\/(?!bob))/.test(file),
  })
  const dev = `exec /prod/vault/ /prod/open/ --dev -- ${show}`
  t.match(await run('laptop', dev), '[7,,us,]')
  rmSync(at('laptop', 'c/people'), { recursive: true })
  t.match(await run('laptop', dev), /vault\/\*\* are left out.*\[,,us,\]/s)
})

await t.test('a service needs no right to read the folder above its prefixes', async (t) => {
  await carry('--rewrite /prod/shop/')
  await carry('--rewrite /prod/shared/')
  writeFileSync(
    at('team', 'readers.json'),
    JSON.stringify({
      paths: ['/prod/**'],
      groups: [],
      people: ['alice', 'bob', 'carol'],
    }),
  )
  await carry('--set-file /sys/readers/prod=readers.json')
  writeFileSync(
    at('shop', 'plan.yaml'),
    '{service: shop, files: [{from: [/prod/shop/, /prod/shared/], to: shop.json}]}',
  )
  await run('shop', 'agent plan.yaml --once')
  t.strictSame(JSON.parse(readFileSync(at('shop', 'shop.json'), 'utf8')), {
    POOL: 10,
    db: { password: 'kT9vq2LmX4wz8Rb1' },
    HOST: 'mx',
    ZONE: 'eu',
  })
  t.match(await run('shop', `exec --once -- ${show}`), all)
  t.match(await run('team', `exec --dev --service shop --as alice -- ${show}`), '[10,mx,eu,]')
})

await t.test('both start while the cluster is down', async (t) => {
  await node.kill()
  t.match(await run('shop', `exec --timeout 1s -- ${show}`), all)
  writeFileSync(at('shop', 'shop.json'), '')
  await run('shop', 'agent plan.yaml --once --timeout 1s')
  t.match(readFileSync(at('shop', 'shop.json'), 'utf8'), /POOL.*ZONE/s)
})

/** Another process in the service's folder learns of the new prefixes, and then the node goes down. */
async function changePrefixesBeforeOutage(reads: readonly string[]): Promise<void> {
  const scope = reads.map((folder) => `${folder}/**`).sort()
  await carry(`${await edit('people', { scope })} ${await edit('services', { reads })}`)
  await run('shop', 'exec --once -- true')
  await node.kill()
}

const server = 'exec --timeout 2s -- sh -c "echo [$POOL,$ZONE,$FROM]; exec sleep 600"'

await t.test('after a prefix is added, both start with their last values', async (t) => {
  node = startNode()
  await carry('--set /prod/mail/FROM=me')
  await carry('--set /prod/shop/POOL=11')
  await run('shop', 'exec -- true')
  await changePrefixesBeforeOutage(['/prod/shop', '/prod/shared', '/prod/mail'])
  writeFileSync(at('shop', 'shop.json'), '')
  await run('shop', 'agent plan.yaml --once --timeout 1s')
  t.match(readFileSync(at('shop', 'shop.json'), 'utf8'), /POOL.*ZONE/s)
  t.match(await run('shop', `exec --timeout 1s -- ${show}`), '[11,mx,eu,kT9')
  for (const words of ['--once', '/prod/shop/ /prod/shared/ /prod/mail/'])
    await t.rejects(run('shop', `exec ${words} --timeout 1s -- true`), /UNREACHABLE/)
  const replica = start('shop', server)
  await replica.says(/(\[11,eu,\])/)
  node = startNode()
  await replica.says(/(\[11,eu,me\])/)
  await replica.kill('SIGTERM')
})

await t.test(
  'after a prefix is taken away, exec starts with the rest of its last values',
  async (t) => {
    await carry('--set /prod/mail/FROM=you')
    await run('shop', 'exec -- true')
    await changePrefixesBeforeOutage(['/prod/shop'])
    const replica = start('shop', server)
    t.equal(await replica.says(/(\[\d.*\])/), '[11,,]')
    node = startNode()
    await carry('--set /prod/shop/POOL=12')
    await replica.says(/(\[12,,\])/)
    await replica.kill('SIGTERM')
  },
)
