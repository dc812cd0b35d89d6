// @integration
/** `import`, `drift` and `pull` with a file of another product: docs/guides/flags.md#move-from-unleash-or-flagd. */
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { flagWith } from '../../support/flags.js'
import { readRepositoryFile } from '../../support/repository.js'
import { changeOf, Shop } from './two-copies.js'

const shop = await Shop.open(t.testdir())
const sample = (name: string): Promise<string> =>
  readFile(`test/fixtures/foreign-flags/${name}`, 'utf8')

for (const [name, leftOut, kept] of [
  ['flagd.yaml', 'sale', 'gift-wrap'],
  ['unleash.json', 'beta', 'search'],
] as const) {
  await t.test(`${name} is converted, and owns only its flags`, async (t) => {
    const below = `/prod/${leftOut}/`
    const settings = await shop.copy('alice', below, 'shop.yaml')
    await settings.write('port: 8080\npool: 10\n')
    await shop.approve(await settings.propose())
    const copy = await shop.copy('alice', below, name)
    const text = await sample(name)
    await copy.write(text)
    const said = new RegExp(`Percentages will pick other users[^]*left out: the flag ${leftOut} `)
    t.match((await copy.run('import --dry-run')).stderr, said)
    const changeId = changeOf(await copy.run('import --yes --json'))
    t.match((await shop.cli(`show ${changeId}`)).stdout, said, 'approvers are told too')
    await shop.approve(changeId)
    await shop.change(`--set ${below}flags/${leftOut}=false`)

    const job = await shop.copy('alice', below, name, { machine: 'job' })
    await job.write(text)
    for (const one of [copy, job, settings]) {
      t.equal((await one.run('drift')).exit, 0)
      t.equal(await one.propose('--prune'), '')
      t.equal((await one.run('pull')).exit, 0)
    }

    await shop.change(`--set ${below}flags/${kept}=false --set ${below}flags/new=true`)
    const drifted = await copy.run('drift')
    t.equal(drifted.exit, 1)
    const staying = await copy.run('import --dry-run')
    t.match(staying.stderr, "The cluster's values stay")
    for (const { stderr } of [drifted, staying]) t.notMatch(stderr, 'countersign pull')
    t.match(
      (await copy.run(`pull --use-cluster ${below}`)).stderr,
      'pull does not write to a file of',
    )
    t.equal(await copy.read(), text)
    t.match(await shop.values(below), { pool: 10, [`flags/${leftOut}`]: false })
  })
}

await t.test('an import below flags/ adds no second folder', async (t) => {
  const copy = await shop.copy('alice', '/prod/cart/flags/', 'unleash.json')
  await copy.write(await sample('unleash.json'))
  await shop.approve(await copy.propose())
  t.strictSame(await shop.values('/prod/cart/'), {
    'flags/checkout': flagWith(
      { match: [{ attribute: 'email', endsWith: ['@acme.com'], ignoreCase: true }], variant: 'on' },
      { match: { country: ['de', 'at'] }, percent: 25, variant: 'on' },
    ),
    'flags/search': true,
  })
})

await t.test('a flag of another product is not stored as a plain value', async (t) => {
  const flag = '{"variations":{"a":true},"defaultRule":{"variation":"a"}}'
  const copy = await shop.copy('alice', '/prod/mail/', 'mail.json')
  const refusal = { code: 'INPUT_INVALID', message: /form of GO Feature Flag/ }
  await copy.write(`{"port":25,"flags":{"fast":${flag}}}`)
  t.match((await copy.run('import --yes --json')).json.error, refusal)
  const line = `propose --title Fast --set /prod/mail/flags/fast=${flag} --as alice --yes --json`
  t.match((await shop.cli(line)).json.error, refusal)
})

await t.test('an id of 64 bits keeps its digits in JSON and YAML', async (t) => {
  const id = '812345678901234567'
  const wanted = flagWith({ match: { account: [id] }, variant: 'on' })
  const text = JSON.stringify(wanted).replace(`"${id}"`, id)
  await shop.change(`--set /prod/ids/flags/set=${text}`)
  const copy = await shop.copy('alice', '/prod/ids/', 'ids.yaml', { options: '--levels 2' })
  await copy.write(`flags:\n  imported: ${text.replaceAll(':', ': ')}\n`)
  t.match((await copy.run('import --dry-run')).stderr, 'a number would lose digits')
  await shop.approve(await copy.propose())
  t.strictSame(await shop.values('/prod/ids/'), { 'flags/set': wanted, 'flags/imported': wanted })
})

await t.test('imported flags get their kill switches by the command of the guide', async (t) => {
  const copy = await shop.copy('alice', '/prod/shop/', 'unleash.json')
  await copy.write(await sample('unleash.json'))
  await shop.approve(await copy.propose())
  const [line] =
    /(?<=^countersign )allow .*/m.exec(readRepositoryFile('docs/guides/flags.md')) ?? []
  const allowed = await shop.cli(`${line ?? ''} --as alice --yes --json`)
  await shop.approve(String(allowed.json.result['changeId']))
  await shop.cli('propose --set /prod/shop/flags/checkout=off --as bob --yes')
  t.match(await shop.values('/prod/shop/'), { 'flags/checkout': false, 'flags/search': true })
})
