// @integration
/** Commands keep paths with different readers in separate changes, and `--rewrite` separates those of earlier ones. */
import path from 'node:path'
import t from 'tap'
import { generateIdentity } from '../../../src/client/api/index.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { shownByReceipt } from '../../../src/domain/queries/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

const operators = [{ count: 2, group: 'operators' }]
const careful = {
  id: 'careful',
  paths: ['/prod/**'],
  need: operators,
  stages: [
    { share: 10, bake: '1s' },
    { share: 100, bake: '1h' },
  ],
}
const promote = { from: '/staging/', to: '/prod/', stood: '1h' }
const shop = 'timeout: 5\ndeals:\n  zeta: 1.0\n  acme: 2\nmode: fast\n'
const reordered = 'timeout: 5\nmode: fast\ndeals:\n  zeta: 1.0\n  acme: 2\n'
const workingDirectory = t.testdir({
  'shop.yaml': shop,
  'large.txt': 'word '.repeat(4000),
  'key.txt': 'open sesame',
  'staging.json': JSON.stringify({
    format: 1,
    rules: [
      {
        id: 'staging',
        paths: ['/staging/**'],
        propose: { groups: ['operators'] },
        need: operators,
      },
      { id: 'prod', paths: ['/prod/**'], need: operators, promote: { ...promote, stood: '1s' } },
    ],
  }),
  'staged.json': JSON.stringify({ format: 1, rules: [careful] }),
  'slow.json': JSON.stringify({
    format: 1,
    rules: [{ ...careful, stages: careful.stages.map(({ share }) => ({ share, bake: '1h' })) }],
  }),
  'promoted.json': JSON.stringify({ format: 1, rules: [{ ...careful, promote }] }),
})
const restrict = (glob: string): string =>
  `propose --title Restrict --set /sys/readers/r=${JSON.stringify({ paths: [glob], people: [], groups: ['operators'] })}`

let count = 0

async function foundedAt(level: number, ...options: readonly string[]) {
  const dir = path.join(workingDirectory, `cluster${++count}`)
  await run(['init', '--example', ...options, '--dir', dir], { workingDirectory })
  await lowerLevel(dir, level)
  const client = await loneMachine(dir)
  const { reads } = client.machine
  const cli = (line: string) =>
    run([...line.split(' '), '--dir', dir], { workingDirectory, client })
  const signed = (line: string, by = 'alice') => cli(`${line} --as ${by} --yes --json`)
  /** Approves all changes that the command proposes, lets their stages pass, and returns their ids. */
  async function carry(line: string): Promise<readonly string[]> {
    const { json, exit, stdout } = await signed(line)
    if (exit !== 0) throw new Error(`${line}: ${stdout}`)
    const ids = ((json.result['changes'] ?? [json.result]) as { changeId: string }[]).map(
      ({ changeId }) => changeId,
    )
    for (const id of ids) {
      for (const person of ['bob', 'carol']) await signed(`approve ${id}`, person)
      for (let ticks = 0; ticks < 3; ticks++)
        await tick(client, dir, Math.max(Date.now(), client.machine.logTime + 1000))
      if (options.includes('--stages') && reads.change(id)?.rollout !== undefined) {
        // No replica reports here, so the approvers let the overdue stage pass.
        await tick(client, dir, client.machine.logTime + 6 * 60_000)
        for (const person of ['bob', 'carol']) await signed(`stage resume ${id}`, person)
        await tick(client, dir)
      }
      if (reads.change(id)?.state !== 'ACTIVE')
        throw new Error(JSON.stringify(reads.change(id)?.explanation))
    }
    return ids
  }
  /** Returns the open paths that somebody without a token cannot verify. */
  async function unverifiable(): Promise<readonly string[]> {
    const filter = reads.filterFor(null)
    const found: string[] = []
    for (const entry of reads
      .list('/prod/', { limit: 99 })
      .filter((one) => filter.sees(one.path))) {
      const shown = shownByReceipt(await client.receipt(entry.changeId))
      if (!shown.every((part) => filter.seesWhole(part))) found.push(entry.path)
    }
    return found
  }
  const file = async (): Promise<string> => (await cli('get /prod/shop/ --format yaml')).stdout
  return { cli, signed, carry, reads, unverifiable, file }
}

for (const level of [14, 16]) {
  await t.test(
    `at level ${level}, an import has a change and a layout for each set of readers`,
    async (t) => {
      const { carry, cli, reads, unverifiable, file } = await foundedAt(level)
      await carry(restrict('/prod/shop/deals/**'))
      t.equal((await carry('import shop.yaml --below /prod/shop/')).length, 2)
      t.strictSame(await unverifiable(), [])
      t.notMatch(JSON.stringify(reads.get('/prod/shop/~layout')), /deals|zeta/)
      t.equal(await file(), reordered)
      t.strictSame(await carry('import shop.yaml --below /prod/shop/'), [])
      t.equal((await cli('drift shop.yaml --below /prod/shop/')).exit, 0)
    },
  )
}

for (const glob of ['/prod/shop/deals/**', '/prod/*/deals/*', '/prod/**/acme', '/prod/shop/mode']) {
  await t.test(`the advice lets ${glob} be restricted, under stages and promotion`, async (t) => {
    const { carry, signed, unverifiable } = await foundedAt(16)
    await carry('import shop.yaml --below /prod/shop/')
    await carry('propose --title Rules --set-file /sys/policies/careful=promoted.json')
    const { error } = (await signed(restrict(glob))).json
    t.equal(error.code, 'SPLITS_CHANGE')
    await carry(error.message.replace(/^.*: countersign /, '').replaceAll('"', ''))
    await carry(restrict(glob))
    t.strictSame(await unverifiable(), [])
  })
}

await t.test('a part of a file is enough to name', async (t) => {
  const { carry, file } = await foundedAt(16)
  await carry('import shop.yaml --below /prod/shop/')
  await carry('propose --rewrite /prod/shop/deals/')
  await carry(restrict('/prod/shop/deals/**'))
  t.equal(await file(), reordered)
})

await t.test(
  'at level 15, a staged rewrite of sealed and large values cures, even if it is undone',
  async (t) => {
    const { carry, signed, reads, unverifiable } = await foundedAt(15)
    const { recipient } = await generateIdentity()
    const service = JSON.stringify({ name: 'shop', reads: ['/prod/shop/**'], calls: [], recipient })
    await carry(`propose --title Shop --set /sys/services/shop=${service}`)
    await carry(
      'propose --title Both --set /prod/pay/a=1 --set-file /prod/shop/text=large.txt --seal /prod/shop/key=key.txt --for shop',
    )
    await carry(restrict('/prod/pay/**'))
    await carry('propose --title Rules --set-file /sys/policies/careful=staged.json')
    const contents = () => reads.list('/prod/', { limit: 9 }).map(({ content }) => content)
    const before = contents()
    t.strictSame(await unverifiable(), ['/prod/shop/key', '/prod/shop/text'])
    const [rewrite = ''] = await carry('propose --rewrite /prod/shop/')
    t.strictSame([await unverifiable(), contents()], [[], before])
    t.match((await signed(`rollback ${rewrite} --reason Test`)).json.result, {
      state: 'ROLLED_BACK',
    })
    t.strictSame(await unverifiable(), [])
  },
)

await t.test(
  'a layout from level 14 stays whole after a raise, and one from level 15 stays cut',
  async (t) => {
    const { carry, unverifiable } = await foundedAt(14)
    await carry(restrict('/prod/*/deals/**'))
    for (const level of [14, 15]) {
      await carry(
        `propose --title Order --set /prod/at${level}/~layout={"order":{"":["z","deals"]}}`,
      )
      await carry(`propose --title Raise --set /sys/cluster/featureLevel=${level + 1}`)
    }
    t.strictSame(await unverifiable(), ['/prod/at15/~layout'])
  },
)

for (const glob of ['/prod/shop/deals/**', '/*/shop/deals/**']) {
  await t.test(`a promotion is split by readers, with ${glob} restricted`, async (t) => {
    const { carry, unverifiable, file } = await foundedAt(16)
    await carry('propose --title Rules --set-file /sys/policies/staging=staging.json')
    await carry(restrict(glob))
    await carry('import shop.yaml --below /staging/shop/')
    const line = 'propose --promote /staging/shop/'
    const word = glob.startsWith('/*') ? '' : ' --leave-out /prod/shop/~layout'
    if (word !== '') await t.rejects(carry(line), /~layout cannot be promoted/)
    t.equal((await carry(line + word)).length, 2)
    t.strictSame(await unverifiable(), [])
    t.equal(
      (await file()) === reordered,
      glob.startsWith('/*'),
      'layouts need the same restriction on both sides',
    )
  })
}

for (const level of [15, 16]) {
  await t.test(`at level ${level}, a rewrite passes the rules of init --stages`, async (t) => {
    const { carry, reads, unverifiable } = await foundedAt(level, '--stages')
    await carry('propose --title Both --set /prod/pay/a=1 --set /prod/shop/a=1')
    const [rewrite = ''] = await carry('propose --rewrite /prod/shop/')
    t.equal(reads.change(rewrite)?.rollout === undefined, level === 16)
    await carry(restrict('/prod/pay/**'))
    t.strictSame(await unverifiable(), [])
  })
}

const services = ['cart', 'till'].map((id) => {
  const scope = [`/prod/${id}/**`]
  const person = { id, kind: 'service', displayName: id, status: 'active', scope }
  return `--set /sys/people/${id}=${JSON.stringify(person)}`
})

await t.test('--private does not repeat a rewrite that is in its stages', async (t) => {
  const { carry, signed, reads } = await foundedAt(featureLevelMax)
  await carry(`propose --title Services ${services.join(' ')}`)
  await carry('propose --title Both --set /prod/cart/a=1 --set /prod/till/a=1')
  await carry('propose --title Rules --set-file /sys/policies/careful=slow.json')
  const [staged = ''] = await carry('propose --rewrite /prod/cart/ --rollback inverse')
  t.ok(reads.change(staged)?.rollout)
  const { changes } = (await signed('propose --private')).json.result
  t.strictSame(
    (changes as { changeId: string }[]).map(({ changeId }) => reads.change(changeId)?.paths),
    [['/prod/till/a'], ['/sys/readers/private']],
  )
})

await t.test('--private says what it waits for, if no value is left to write again', async (t) => {
  const { carry, signed } = await foundedAt(featureLevelMax)
  await carry(`propose --title Services ${services.join(' ')}`)
  await carry('propose --title Both --set /prod/cart/a=1 --set /prod/till/old/a=1')
  await carry('propose --rewrite /prod/cart/')
  await carry('propose --title Delete --delete /prod/till/old/a --rollback inverse')
  t.match((await signed('propose --private')).json.error, {
    code: 'SPLITS_CHANGE',
    message: 'Wait until it can no longer be rolled back',
  })
})

await t.test('--rewrite refuses what it cannot write again', async (t) => {
  const { signed } = await foundedAt(16)
  const faults = {
    '/sys/': 'names no settings',
    prod: 'names no settings',
    '/prod/none/': 'no values to write again',
    '/prod/ --set /prod/a=1': 'alters no value',
  }
  for (const [given, fault] of Object.entries(faults))
    t.match((await signed(`propose --rewrite ${given}`)).json.error.message, fault)
})
