// @slow
/** The real commands propose a rename or a retirement to the real state machine, whose parts are approved in every order. */
import { rmSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { featureLevelMax, kindOfPath } from '../../../src/core/approval/index.js'
import type { ServiceDetail } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { writeKeyFile } from '../../../src/core/signing/key-file.js'
import { approvalOf, listed } from '../../support/choices.js'
import {
  day,
  group,
  json,
  keyOf,
  outcome,
  person,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { check } from '../../support/state-machine/checks.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { harnessTerminal } from '../harness-terminal.js'
import type { Ran } from '../terminal.js'

// The commands go by the wall clock.
const today = Date.now()
const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const options = {
  humans,
  people: [...humans.map((id) => person(id)), person('runner', { kind: 'service' })],
  keys: [...humans.map((id) => keyOf(id)), keyOf('runner', { uses: ['check'] })],
  groups: [group('security', ['dave', 'erin'])],
  genesis: { featureLevel: featureLevelMax },
}
const need = [{ count: 1, group: 'security' }]
const guards: Readonly<Record<string, Json>> = {
  '/sys/policies/cards': json(policy({ id: 'cards', paths: ['/prod/shop/**'], need })),
  '/sys/schemas/pool': { paths: ['/prod/shop'], schema: { required: ['POOL'] } },
  '/sys/freezes/sale': {
    paths: ['/prod/shop/**'],
    from: today + 20 * day,
    until: today + 21 * day,
    reason: 'Sale',
  },
  '/sys/readers/own': { paths: ['/prod/shop/**'], people: [], groups: ['operators'] },
  '/sys/standing/off': approvalOf(today, [listed('/prod/shop/CHECKOUT', false)]),
}

function approve(harness: StateMachineHarness, ...ids: readonly string[]): void {
  for (const id of ids) for (const by of ['bob', 'dave']) harness.approve(by, id)
  harness.tick()
}

function write(harness: StateMachineHarness, set: Readonly<Record<string, Json>>): string {
  const kind = kindOfPath(Object.keys(set)[0] ?? '') ?? 'config'
  return harness.carry({ by: 'alice', kind, set }, ['bob', 'dave']).changeId
}

function guardedShop(documents = guards): StateMachineHarness {
  const harness = new StateMachineHarness(options)
  harness.tickTo(today)
  harness.carry(joiningShop(harness), ['bob', 'dave'])
  write(harness, { '/prod/shop/POOL': 10, '/prod/shop/CHECKOUT': true })
  const service = { name: 'shop', reads: ['/prod/shop/**'], calls: [], oneWay: ['/prod/shop/DB'] }
  for (const [at, value] of Object.entries({ ...documents, '/sys/services/shop': service }))
    write(harness, { [at]: value })
  return harness
}

function copyOf({ log, now }: StateMachineHarness): StateMachineHarness {
  const copy = new StateMachineHarness(options)
  for (const command of log.slice(1)) {
    copy.log.push(command)
    if (command) copy.machine.apply({ index: ++copy.index, term: 1, command }, () => true)
  }
  copy.now = now
  return copy
}

/** Runs a command as carol, and applies what it has sent. */
async function run(
  harness: StateMachineHarness,
  folder: string,
  line: string,
  replicas = 0,
): Promise<Ran> {
  rmSync(path.join(folder, '.countersign'), { recursive: true, force: true })
  const { cs, client, sent } = await harnessTerminal(harness, folder)
  await writeKeyFile(path.join(folder, '.countersign/people/bob.key.pem'), signerOf('bob'))
  const value = {
    name: 'shop',
    cells: [{ record: 'shop', states: { applied: replicas } }],
  } as unknown as ServiceDetail
  const ran = await cs([...line.split(' '), '--yes', '--json'], {
    client: { ...client, getService: () => Promise.resolve({ value, revision: 0 }) },
  })
  for (const { envelope, detached } of sent) {
    const { result } = harness.submit(envelope, detached)
    if (result?.kind === 'refused') throw new Error(result.refusal.message)
  }
  return ran
}

function partsOf({ json: { ok, result, error } }: Ran): readonly string[] {
  if (!ok) throw new Error(error.message)
  return (result['changes'] as { changeId: string }[]).map(({ changeId }) => changeId)
}

/** Returns the documents that do not cover a name that has values. */
function unguarded(harness: StateMachineHarness): readonly string[] {
  return ['shop', 'store']
    .filter((name) => harness.value(`/prod/${name}/POOL`) !== undefined)
    .flatMap((name) =>
      [...Object.keys(guards), `/sys/services/${name}`]
        .filter((at) => !JSON.stringify(harness.value(at) ?? '').includes(`/prod/${name}`))
        .map((at) => `${at} lacks ${name}`),
    )
}

/** Orders that lead to the same approvals and states are followed only once from there. */
function checkEveryOrder(t: Test, start: StateMachineHarness, parts: readonly string[]): void {
  const reached = new Map([['', { harness: start, left: parts }]])
  const faults = new Set<string>()
  for (const { harness: before, left: open } of reached.values()) {
    for (const id of open) {
      const harness = copyOf(before)
      approve(harness, id)
      for (const fault of unguarded(harness)) faults.add(fault)
      const left = open.filter((one) => one !== id)
      const key = [...left, ...parts.map((one) => harness.state(one))].join()
      if (reached.has(key)) continue
      reached.set(key, { harness, left })
      for (const active of parts.filter((one) => harness.state(one) === 'ACTIVE')) {
        for (const by of ['bob', 'dave']) harness.askRollback(by, active)
        if (harness.state(active) !== 'ACTIVE') faults.add('a part was rolled back by itself')
      }
      if (left.length === 0 && parts.some((one) => harness.state(one) !== 'ACTIVE'))
        faults.add('an order does not finish')
    }
  }
  t.strictSame([...faults], [])
  t.equal(reached.size, 2 ** parts.length, `all subsets of ${parts.length} parts`)
}

const rename = 'services rename shop store'

await t.test('both names stay guarded in every order of a rename', async (t) => {
  const harness = guardedShop()
  const folder = t.testdir({})
  const preparation = partsOf(await run(harness, folder, rename))
  checkEveryOrder(t, harness, preparation)
  for (const id of preparation) {
    t.match((await run(harness, folder, rename)).json.error.message, 'is still open')
    approve(harness, id)
  }
  const parts = partsOf(await run(harness, folder, rename))
  checkEveryOrder(t, harness, parts)

  for (const [at, before] of Object.entries(guards).filter(([at]) => !at.includes('standing'))) {
    const undone = copyOf(harness)
    approve(undone, ...parts.slice(0, 2))
    const kind = kindOfPath(at) ?? 'config'
    undone.carry({ by: 'alice', kind, changeId: 'ab'.repeat(16), set: { [at]: before } }, [
      'bob',
      'dave',
    ])
    approve(undone, ...parts.slice(2))
    t.equal(undone.value('/prod/store/POOL'), undefined, `no values once ${at} is put back`)
    t.strictSame(unguarded(undone), [])
  }

  for (const id of parts) for (const by of ['alice', 'bob']) harness.approve(by, id)
  t.equal(harness.value('/prod/store/POOL'), undefined, 'no values without security')
  for (const id of parts) harness.approve('dave', id)
  harness.tick()
  approve(harness, ...partsOf(await run(harness, folder, 'services retire shop')))
  t.same([harness.value('/prod/shop/POOL'), harness.value('/prod/store/POOL')], [undefined, 10])
  t.strictSame(unguarded(harness), [])
  t.notMatch(JSON.stringify(harness.value('/sys/standing/off')), 'shop')
})

await t.test('the guards go last in every order of a retirement', async (t) => {
  const harness = guardedShop()
  checkEveryOrder(t, harness, partsOf(await run(harness, t.testdir({}), 'services retire shop')))
})

await t.test('a rename does not renew a suspended standing approval', async (t) => {
  const harness = guardedShop({})
  const at = '/sys/standing/off'
  const suspended = write(harness, { [at]: guards[at] ?? null })
  t.equal(outcome(harness.reject('bob', suspended)), 'ACTIVE')
  approve(harness, ...partsOf(await run(harness, t.testdir({}), rename)))
  t.equal(harness.value('/prod/store/POOL'), 10, 'one run is enough without guards of its own')
  t.notMatch(JSON.stringify(harness.value(at) ?? ''), 'store')
})

await t.test('no rule is extended over the settings of others', async (t) => {
  const harness = guardedShop({ '/sys/policies/own': json(policy(rule('own', ['/prod/shop/**']))) })
  write(harness, { '/prod/store/URL': 'x' })
  t.match((await run(harness, t.testdir({}), rename)).json.error.message, 'has settings already')
})

const retire = 'services retire shop'
const approving = (ids: readonly string[]): string => `approve ${ids.join(' ')} --as bob`
const refusalOf = ({ json: { ok, error } }: Ran): string => (ok ? '' : error.message)
const only = (at: string): Record<string, Json> => ({ [at]: guards[at] ?? null })
const switchOff = (name: string): string => `propose --set /prod/${name}/CHECKOUT=false`

await t.test('a kill switch that is used after any part of a rename is not lost', async (t) => {
  const start = guardedShop(only('/sys/standing/off'))
  const folder = t.testdir({})
  const parts = partsOf(await run(start, folder, rename, 1))
  const copy = parts.findIndex((id) => start.change(id).kind === 'config')
  for (let done = 0; done <= copy; done += 1) {
    const harness = copyOf(start)
    approve(harness, ...parts.slice(0, done))
    await run(harness, folder, switchOff('shop'))
    const ran = await run(harness, folder, approving(parts.slice(copy, copy + 1)), 1)
    t.match(refusalOf(ran), '/prod/shop/CHECKOUT has changed since its copy')
    approve(harness, ...partsOf(await run(harness, folder, rename, 1)))
    t.equal(harness.value('/prod/store/CHECKOUT'), false, 'the next run copies it')
  }
  t.equal(refusalOf(await run(copyOf(start), folder, approving(parts), 1)), '')
  approve(start, ...parts)
  t.match((await run(start, folder, switchOff('shop'))).stderr, 'also set /prod/store/CHECKOUT')
  for (const line of [retire, `activate ${parts[copy + 1] ?? ''}`])
    t.match(refusalOf(await run(start, folder, line)), '/prod/shop/CHECKOUT', line)
  await run(start, folder, switchOff('store'))
  approve(start, ...partsOf(await run(start, folder, retire)))
  t.equal(start.value('/prod/shop/POOL'), undefined)
})

await t.test('a later guard stops the copy, or else the retirement of the old name', async (t) => {
  const folder = t.testdir({})
  for (const at of Object.keys(guards).filter((one) => !one.includes('standing'))) {
    const harness = guardedShop({})
    const parts = partsOf(await run(harness, folder, rename, 1))
    write(harness, only(at))
    const why = `${at} guards /prod/shop/, but not /prod/store/.`
    t.match(refusalOf(await run(harness, folder, approving(parts), 1)), why)
    approve(harness, ...parts)
    t.match(refusalOf(await run(harness, folder, retire)), why)
    approve(harness, ...partsOf(await run(harness, folder, rename, 1)))
    t.match(JSON.stringify(harness.value(at)), '/prod/store', 'the next run extends it')
  }
})

await t.test(
  'a copy is not approved while a required check reads only the old folder',
  async (t) => {
    const lint = { id: 'lint', paths: ['/prod/**'], checks: [{ name: 'nginx', by: ['runner'] }] }
    const harness = guardedShop({ '/sys/policies/lint': json(policy(lint)) })
    const folder = t.testdir({})
    const proposed = await run(harness, folder, rename)
    t.match(proposed.stdout, 'let it read /prod/store/ too')
    const parts = partsOf(proposed)
    check(harness, parts[1] ?? '', 'pass', { reads: ['/prod/shop/POOL'] })
    t.match(refusalOf(await run(harness, folder, approving(parts))), 'would pass any value')
    check(harness, parts[1] ?? '', 'pass', { reads: ['/prod/shop/POOL', '/prod/store/POOL'] })
    t.equal(refusalOf(await run(harness, folder, approving(parts))), '')
  },
)

await t.test('a value that is added after any part of a retirement keeps its guards', async (t) => {
  const folder = t.testdir({})
  for (const done of [0, 1, 2]) {
    const harness = guardedShop(only('/sys/policies/cards'))
    const parts = partsOf(await run(harness, folder, retire))
    approve(harness, ...parts.slice(0, done))
    write(harness, { '/prod/shop/LATE': 1 })
    t.match(refusalOf(await run(harness, folder, approving(parts.slice(done)))), 'LATE was written')
    await run(harness, folder, `withdraw ${parts[done] ?? ''}`)
    approve(harness, ...partsOf(await run(harness, folder, retire)))
    for (const at of ['/prod/shop/LATE', '/sys/policies/cards'])
      t.equal(harness.value(at), undefined)
  }
})

await t.test('a retirement is not approved once a unit runs again', async (t) => {
  const harness = guardedShop({})
  const folder = t.testdir({})
  const line = approving(partsOf(await run(harness, folder, retire)))
  t.match(refusalOf(await run(harness, folder, line, 1)), '1 replica of shop still runs')
})

await t.test('a rename in the order of release 0.4 is finished with its guards', async (t) => {
  const at = '/sys/policies/cards'
  const folder = t.testdir({})
  // That release began with the same two parts as an unguarded rename, and copied the rules afterwards.
  const plain = guardedShop({})
  const ids = partsOf(await run(plain, folder, rename, 1))
  for (const done of [1, 2, 3]) {
    const harness = guardedShop({})
    write(harness, only(at))
    for (const id of ids)
      for (const { envelope, detached } of plain.change(id).revisions)
        harness.submit(envelope, detached)
    approve(harness, ...ids.slice(0, Math.min(done, 2)))
    if (done === 3) {
      const copied = policy({ id: 'cards', paths: ['/prod/store/**'], need })
      write(harness, { [`${at}-store`]: json(copied) })
    }
    const why = refusalOf(await run(harness, folder, approving(ids.slice(Math.min(done, 2))), 1))
    t.match(why, done === 3 ? /^$/ : `${at} guards /prod/shop/, but not`)
    if (done === 3) continue
    for (const _ of ['guards', 'settings'])
      approve(harness, ...partsOf(await run(harness, folder, rename)))
    t.same([harness.value('/prod/shop/POOL'), harness.value('/prod/store/POOL')], [undefined, 10])
    t.match(JSON.stringify(harness.value(at)), '/prod/store/')
  }
})
