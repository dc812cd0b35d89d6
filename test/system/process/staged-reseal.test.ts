// @slow
/** A service joins a shared prefix in production, where the secret that is sealed again for it goes out in stages. */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { generateIdentity } from '../../../src/client/api/index.js'
import { openConfig } from '../../../src/client/library/index.js'
import { openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)

const start = (who: string, line: string): Started =>
  homes.start(who, wordsOf(line.replace(/(?= -- )|$/, ' --dir c --yes --timeout 60s')))

async function textOf({ ended }: Started): Promise<string> {
  const { code, text } = await ended
  if (code !== 0) throw new Error(text)
  return text
}

const idIn = (text: string): string => /\b([0-9a-f]{8,32}) +OPEN/.exec(text)?.[1] ?? text

async function approve(proposing: Started): Promise<string> {
  const text = await textOf(proposing)
  const id = idIn(text)
  for (const who of ['bob', 'carol']) await textOf(start('team', `approve ${id} --as ${who}`))
  return text
}

const carry = (line: string): Promise<string> => approve(start('team', `${line} --as alice`))

async function join(name: string): Promise<string> {
  const invite = start(
    'team',
    `invite ${name} --reads /prod/${name}/ --reads /prod/shared/ --as alice`,
  )
  const joining = start(name, `join ${await invite.says(/join (cs1\S+)\s/)}`)
  const text = await approve(invite)
  await textOf(joining)
  return text
}

const password = 'kT9vq2LmX4wz8Rb1'
const identityOf = (name: string): string => at(name, `c/sealed/${name}.identity`)
await textOf(start('team', `init --example --stages --node node-1=${loopbackHosts(1).join()}`))
homes.start('team', wordsOf('node --config c/nodes/node-1/node.json'))
await join('shop')
writeFileSync(at('team', 'password'), password)
await carry('propose --title Mail --seal /prod/shared/PASSWORD=password')
await join('blog')
await join('search')

await t.test('a unit fails at once while nothing seals the secret for it', async (t) => {
  await t.rejects(
    textOf(start('blog', 'exec --unit early -- true')),
    /sealed for shop.*Correct the/s,
  )
})

const reseal = idIn(await carry(`sealed reseal --identity ${identityOf('shop')}`))
// A running stage could select a new replica before that has seen the earlier secret.
await textOf(start('team', `stage pause ${reseal} --as bob`))

await t.test('a job gets the secret ahead of its stages', async (t) => {
  t.match(await textOf(start('blog', 'exec --once -- sh -c "echo $PASSWORD"')), password)
})

await t.test('so do exec and the library', async (t) => {
  const replica = start('blog', 'exec -- sh -c "echo has=$PASSWORD.; exec sleep 600"')
  t.equal(await replica.says(/has=(\w*)\./), password)
  const config = await openConfig({
    cluster: at('search', 'c'),
    service: 'search',
    prefix: ['/prod/search/', '/prod/shared/'],
    identity: readFileSync(identityOf('search'), 'utf8'),
    report: { keyFile: at('search', 'c/people/search.key.pem') },
    validate: (values) => values.secret('PASSWORD'),
    startWithinMs: 60_000,
  })
  t.teardown(() => config.close())
  t.equal(await config.secret('PASSWORD'), password)
})

await t.test('a unit with a wrong identity does not wait', async (t) => {
  writeFileSync(at('blog', 'wrong'), (await generateIdentity()).secret)
  await t.rejects(
    textOf(start('blog', 'exec --unit other --identity wrong -- true')),
    /no identity in the file matches.*Correct the/s,
  )
})
