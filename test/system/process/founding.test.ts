// @slow
/** The commands of docs/operating/founding.md as real processes, each with a home folder of its own. */
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { readRepositoryFile } from '../../support/repository.js'
import { openHomes, wordsOf } from './homes.js'

await t.test('seven commands create a cluster that takes a change', async (t) => {
  const homes = await openHomes(t)
  const replaced = new Map(
    ['5', '11', '12', '13'].map((n) => [`10.0.0.${n}`, loopbackHosts(1).join()]),
  )
  const page = readRepositoryFile('docs/operating/founding.md')

  /** Runs the first command of the page that starts so, at the home of `who`. */
  const type = (who: string, start: string, ...more: string[]) => {
    const line = page.split('\n').find((each) => each.startsWith(start)) ?? ''
    const words = wordsOf(line.replace(/^.*?countersign /, '')).map((word) =>
      word.replace(/10\.0\.0\.\d+|INVITATION|b634/, (text) => replaced.get(text) ?? ''),
    )
    return homes.start(who, [...words, ...more])
  }
  const init = () => type('alice', 'countersign init --invite')
  const join = (who: string) => type(who, `${who}$ countersign join`)

  const killed = init()
  replaced.set('INVITATION', await killed.says(/join (cs1\S+) /))
  const firstTry = join('node-1')
  const bob = join('bob')
  const nodeCode = await firstTry.says(/fingerprint of node-1 +(\S+)\n/)
  for (const each of [firstTry, bob]) await each.says(/The founder has your request/)
  await Promise.all([firstTry.kill(), killed.kill()])

  const alice = init()
  t.equal(
    await alice.says(/join (cs1\S+) /),
    replaced.get('INVITATION'),
    'a killed founder continues',
  )
  const people = [bob, join('carol'), join('dave')]
  const nodes = ['node-1', 'node-2', 'node-3'].map(join)
  const code = await alice.says(/see the fingerprint (\S+) for/)
  for (const { ended } of [alice, ...people]) t.match(await ended, { code: 0 })
  for (const { says } of [...people, ...nodes])
    t.equal(await says(/fingerprint of the cluster +(\S+)\n/), code)
  t.match(
    (await alice.ended).text,
    new RegExp(`node-1=.*${nodeCode}(?![^]*node-1=127)[^]*nodes: the 3 above`),
    'a killed node keeps its keys',
  )
  for (const { says } of nodes) await says(/"serving"/)

  await nodes[0]?.kill()
  await join('node-1').says(/"serving"/)
  const patient = ['--timeout', '90s']
  const proposal = type('alice', 'alice$ countersign propose', '--yes', ...patient)
  replaced.set('b634', await proposal.says(/change ([0-9a-f]{32}) +OPEN/))
  for (const who of ['bob', 'carol']) {
    t.match(await type(who, `${who}$ countersign approve`, '--yes', ...patient).ended, { code: 0 })
  }
  t.match(await type('dave', 'dave$ countersign get', ...patient).ended, {
    code: 0,
    text: /^2500$/m,
  })
})
