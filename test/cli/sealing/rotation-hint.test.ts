// @integration
import t from 'tap'
import { exampleTeam } from '../example-team.js'
import { run } from '../terminal.js'

const { cs, carry, write, client } = await exampleTeam(t, { certifies: true })
await cs('sealed key shop --out shop.identity')
await carry('propose --title Key --set-file /sys/services/shop=shop.service.json')
write('secret', 'ann:hunter3')
write('shop.env', 'AUTH=ann:hunter2\n')
await carry('propose --title Plain --set /prod/shop/AUTH=ann:hunter2 --not-secret /prod/shop/AUTH')
// `import` would respect that mark, so the value is written again without it.
await carry('propose --title Unmarked --set /prod/shop/AUTH=ann:hunter2 --set /prod/other=1')
const seal = 'propose --title Seal --seal /prod/shop/AUTH=secret --for shop'
const [history, rollback] = ['/prod/shop/AUTH stays readable', 'would bring the old one back']

/** Returns what an author has read who then answers no. */
async function shownBy(line: string): Promise<string> {
  const options = { workingDirectory: t.testdirName, client, answers: ['n'] }
  return (await run(`${line} --as alice`.split(' '), options)).stderr
}

await t.test('the author learns before signing what becomes of the old value', async (t) => {
  for (const line of [seal, 'import shop.env --below /prod/shop/ --seal-secrets shop'])
    t.match(await shownBy(line), new RegExp(`${history}[^]*${rollback}`), line)
  t.notMatch(await shownBy(`${seal} --rollback none`), rollback)
  t.notMatch(await shownBy(seal.replace('AUTH', 'NEW')), /stays readable|old one/)
  await carry(seal)
  const { stderr } = await cs(seal)
  t.notMatch(stderr, history)
  t.has(await cs(/countersign (revise .*)/.exec(stderr)![1]!), { exit: 0 }, 'the advice works')
})
