// @integration
/** A promotion leaves out only what its author has agreed to, and its approvers see that. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { tick } from '../lone-machine.js'
import { Shop, succeeded } from '../settings/two-copies.js'
import type { Ran, TerminalOptions } from '../terminal.js'

const shop = await Shop.open(t.testdir({}))
await writeFile(path.join(shop.folder, 'word'), 'an-invented-word')
const from = '/prod/test/'
const to = '/prod/live/'
const seal = (at: string): string => `--seal ${at}=word --for shop`
const pass = () => tick(shop.client, path.join(shop.folder, 'c'))
await pass()
for (const side of [from, to]) {
  await shop.change(`${seal(`${side}a/PASS`)} --seal ${side}b/PASS=word --set ${side}d/OLD=1`)
}
await shop.change(`--set ${to}e/LEVEL=debug --for 1h`)
await shop.change(`${seal(`${to}g/PASS`)} --set ${to}g/LEVEL=info`)
await shop.change(`--set ${from}h/MIN=1 --set ${from}h/MAX=5`)
await shop.change(`--set ${from}h/MIN=10 --set ${from}h/MAX=50`)
await shop.change(`--set ${to}h/MIN=1 --set ${to}h/MAX=6`)
const rules = [
  { id: 'live', paths: [`${to}**`], promote: { from, to, stood: '1s', except: [`${to}*/URL`] } },
]
await shop.change(`--set /sys/policies/live=${JSON.stringify({ format: 1, rules })}`)

const propose = (line: string, more?: Partial<TerminalOptions>): Promise<Ran> =>
  shop.cli(`propose ${line} --as alice --yes`, more)
const idOf = (ran: Ran): string => /^change (\w{32})/m.exec(succeeded(ran).stdout)?.[1] ?? ''
const reviewOf = async (line: string): Promise<string> => {
  const { stdout, stderr } = await shop.cli(`approve ${idOf(await propose(line))} --as bob --yes`)
  return stdout + stderr
}
const needs = (place: string): object => ({ exit: 2, stderr: `--leave-out ${place}` })

await t.test('the rename of a secret', async (t) => {
  const id = await shop.change(`--delete ${from}a/PASS ${seal(`${from}a/WORD`)}`)
  const line = `--promote ${id}`
  const warning = `It leaves out secrets (${to}a/WORD)`
  t.match(await propose(line), needs(`${to}a/WORD`), '--yes is no answer')
  t.match((await propose(line, { answers: ['n'] })).stderr, 'Nothing was sent')
  t.match(await propose(line, { answers: ['y'] }), { exit: 0, stderr: warning })
  t.match(await reviewOf(`${line} --leave-out ${to}a/WORD`), warning)
  t.match(await reviewOf(`--delete ${to}a/PASS --title Tidy`), warning, 'whatever the author says')
  t.notMatch(await reviewOf(`${line} ${seal(`${to}a/WORD`)}`), 'leaves out')
})

await t.test('approve --json has the warning, for one change and for several', async (t) => {
  const ids: string[] = []
  for (const name of ['i', 'j']) {
    const id = await shop.change(`--set ${from}${name}/USER=new ${seal(`${from}${name}/PASS`)}`)
    ids.push(idOf(await propose(`--promote ${id} --leave-out ${to}${name}/PASS`)))
  }
  const warned = (name: string): object => ({ warnings: [`secrets (${to}${name}/PASS)`] })
  const both = await shop.cli(`approve ${ids.join(' ')} --as bob --yes --json`)
  t.match(both.json.result, { changes: [warned('i'), warned('j')] })
  const one = await shop.cli(`approve ${ids[0] ?? ''} --as carol --yes --json`)
  t.match(one.json.result, warned('i'))
})

await t.test('a secret that was replaced, by change and by prefix', async (t) => {
  await shop.change(`--set ${from}b/POOL=1`)
  t.equal((await propose(`--promote ${from}b/`)).exit, 0, 'an unchanged secret asks nothing')
  const id = await shop.change(`--set ${from}b/USER=new ${seal(`${from}b/PASS`)}`)
  for (const what of [id, `${from}b/`])
    t.match(await propose(`--promote ${what}`), needs(`${to}b/PASS`))
  t.match(await reviewOf(`--promote ${from}b/USER`), `secrets (${to}b/PASS)`)
})

await t.test('a path outside the prefix asks, and an exception of the rule does not', async (t) => {
  const id = await shop.change(`--set ${from}c/A=1 --set ${from}c/URL=x --set /prod/other=1`)
  t.match(await propose(`--promote ${id}`), needs('/prod/other'))
  const review = await reviewOf(`--promote ${id} --leave-out /prod/other`)
  t.match(review, 'what no rule promotes (/prod/other)')
  t.match(review, `what the rule excepts (${to}c/URL)`)
})

await t.test('a prefix does not take half of a change', async (t) => {
  await shop.change(`--delete ${from}d/OLD --set ${from}d/NEW=1`)
  t.match(await propose(`--promote ${from}d/`), needs(`${to}d/OLD`))
  t.equal((await propose(`--promote ${from}d/ --delete ${to}d/OLD`)).exit, 0)
})

await t.test('a prefix asks about an edit that the target has overtaken', async (t) => {
  t.match(await propose(`--promote ${from}h/`), needs(`${to}h/MAX`))
  t.notMatch(await reviewOf(`--promote ${from}h/ --promote ${to}h/MAX`), 'leaves out')
})

await t.test('a prefix asks nothing about changes from which it copies nothing', async (t) => {
  const line = `--promote ${from}g/`
  await shop.change(`${seal(`${from}g/PASS`)} --set ${from}g/LEVEL=warn`)
  await shop.change(`--set ${from}g/LEVEL=debug --for 1h`)
  await shop.change(`--set ${from}g/POOL=2`)
  t.equal((await propose(line)).exit, 0, 'a value that was first written beside a secret')
  await shop.change(seal(`${from}g/PASS`))
  t.equal((await propose(line)).exit, 0, 'a secret that was replaced on its own')
  await shop.change(seal(`${from}g/TOKEN`))
  t.match(await propose(line), needs(`${to}g/TOKEN`), 'except for a secret that the target lacks')
})

await t.test('a value that the target has only for a time is not there', async (t) => {
  const id = await shop.change(`--set ${from}e/LEVEL=debug --set ${from}e/A=1`)
  t.match(await propose(`--promote ${id}`), needs(`${to}e/LEVEL`))
})

await t.test('the other parts of a split change, also unreadable ones', async (t) => {
  const ids: string[] = []
  for (const number of [1, 2]) {
    await writeFile(path.join(shop.folder, 'part.yaml'), `title: Import (${number} of 2)`)
    ids.push(
      await shop.approve(idOf(await propose(`--file part.yaml --set ${from}f/N${number}=1`))),
    )
  }
  const [first = '', second = ''] = ids
  t.match(await propose(`--promote ${first}`), needs(`${to}f/N2`))
  t.notMatch(await reviewOf(`--promote ${first} --promote ${second}`), 'leaves out')
  const getChange: typeof shop.client.getChange = (id, options) =>
    id === second
      ? Promise.reject(new CountersignError('NOT_A_READER', 'No.'))
      : shop.client.getChange(id, options)
  const client = { ...shop.client, getChange }
  const rest = `rest-of:${first.slice(0, 8)}`
  t.match(await propose(`--promote ${first}`, { client }), needs(rest))
  t.equal((await propose(`--promote ${first} --leave-out ${rest}`, { client })).exit, 0)
})
