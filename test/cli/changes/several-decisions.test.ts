// @integration
/** `approve ID ID ID`: one review of all, one question, a signature each. */
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string, more: Partial<TerminalOptions> = {}): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, ...more })
}

async function json(line: string): Promise<Ran['json']> {
  return (await cs(`${line} --json --yes`)).json
}

async function propose(title: string, set: string, by = 'alice'): Promise<string> {
  const { result } = await json(`propose --as ${by} --title ${title} --set ${set}`)
  return String(result['changeId'])
}

async function approversOf(id: string): Promise<readonly string[]> {
  return (await client.getChange(id)).value.decisions.map(({ person }) => person)
}

await t.test('one question for all of them, and a signature each', async (t) => {
  const ids = [await propose('one', '/prod/a=1'), await propose('two', '/prod/b=2')]
  const ran = await cs(`approve ${ids.map((id) => id.slice(0, 10)).join(' ')} --as bob`, {
    answers: ['y'],
  })
  t.equal(ran.exit, 0, ran.stderr)
  t.same(ran.asked, ['Approve these 2 changes? [y/N] '])
  t.match(ran.stderr, /: one\n[^]*fingerprint[^]*: two\n[^]*fingerprint[^]*approve \w{8} \w{8}\n/)
  t.same(
    ran.stdout.trim().split('\n'),
    ids.map((id, at) => `change ${id}  OPEN  ${at === 0 ? 'one' : 'two'}`),
  )
  const { result } = await json(`approve ${ids.join(' ')} --as carol`)
  t.match(result, { changes: ids.map((changeId) => ({ changeId, state: 'ACTIVE', revision: 1 })) })
})

await t.test('one that is named twice is signed once', async (t) => {
  const id = await propose('once', '/prod/once=1')
  const ran = await cs(`approve ${id} ${id.slice(0, 8)} --as bob --yes`)
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stderr, 'listed more than once. It is signed only once')
  t.same(await approversOf(id), ['bob'])
  const { result } = await json(`approve ${id} ${id} --as carol`)
  t.match(result, { changeId: id, state: 'ACTIVE' }, 'the shape is that of one change')
})

await t.test('when one of them cannot be signed, none is', async (t) => {
  const good = await propose('good', '/prod/c=1')
  const own = await propose('own', '/prod/d=1', 'bob')
  const gone = await propose('gone', '/prod/e=1')
  await json(`withdraw ${gone} --as alice`)
  const ran = await cs(`approve ${good} ${own} ${gone} --as bob --yes`)
  t.equal(ran.exit, 5)
  t.match(ran.stderr, 'Nothing was signed: you cannot approve 2 of these 3 changes.')
  t.match(
    ran.stderr,
    new RegExp(`${own.slice(0, 8)} "own": bob cannot approve this: they wrote it`),
  )
  t.match(ran.stderr, new RegExp(`${gone.slice(0, 8)} "gone": .* is WITHDRAWN`))
  t.match(
    ran.stderr,
    `next: To sign only the others: countersign approve ${good.slice(0, 8)} --dir c`,
  )
  t.same(await approversOf(good), [])
  t.match((await json(`approve ${good} ffffffff --as bob`)).error, { code: 'UNKNOWN_CHANGE' })
  t.same(await approversOf(good), [])
})

await t.test('what fails on the way is told by its change', async (t) => {
  // The first takes effect, and the second is written on the same path.
  const ids = [await propose('first', '/prod/race=1'), await propose('second', '/prod/race=2')]
  await json(`approve ${ids.join(' ')} --as bob`)
  const ran = await cs(`approve ${ids.join(' ')} --as carol --yes`)
  t.equal(ran.exit, 4)
  t.match(ran.stdout, `change ${String(ids[0])}  ACTIVE`)
  t.match(ran.stderr, '1 of 2 changes failed')
  t.match(ran.stderr, new RegExp(`${String(ids[1]).slice(0, 8)} "second": .* is STALE`))
  const more = [await propose('third', '/prod/race=3'), await propose('fourth', '/prod/race=4')]
  await json(`approve ${more.join(' ')} --as bob`)
  const { ok, error } = await json(`approve ${more.join(' ')} --as carol`)
  t.match(
    { ok, error },
    {
      ok: false,
      error: {
        code: 'NOT_OPEN',
        details: {
          changes: [{ changeId: more[0], state: 'ACTIVE' }, { error: { code: 'NOT_OPEN' } }],
        },
      },
    },
  )
})

await t.test('nodes that are away are waited for once', async (t) => {
  const ids = [await propose('a', '/prod/f=1'), await propose('b', '/prod/g=1')]
  let calls = 0
  const away = {
    ...client,
    decide: () => {
      calls += 1
      return Promise.reject(new CountersignError('NO_QUORUM', 'No leader answers.'))
    },
  }
  const ran = await cs(`approve ${ids.join(' ')} --as bob --yes`, { client: away })
  t.equal(ran.exit, 8)
  t.equal(calls, 1)
  t.match(ran.stderr, '2 of 2 changes failed')
})

await t.test('one reason rejects several; each short code is held against them', async (t) => {
  const ids = [await propose('x', '/prod/x=1'), await propose('y', '/prod/y=1')]
  const codes = await Promise.all(
    ids.map(async (id) => String((await json(`show ${id}`)).result['shortCode'])),
  )
  const line = `reject ${ids.join(' ')} --as bob --reason no`
  t.match((await json(`${line} --fingerprint ${String(codes[0])}`)).error, {
    code: 'CONTENT_MISMATCH',
  })
  t.same(await approversOf(String(ids[0])), [])
  const { result } = await json(`${line} --fingerprint ${codes.join(' --fingerprint ')}`)
  t.match(result, { changes: [{ changeId: ids[0] }, { changeId: ids[1] }] })
})

await t.test(
  'a change that colleagues have made active fails only if it is named alone',
  async (t) => {
    const early = await propose('early', '/prod/early=1')
    const raced = await propose('raced', '/prod/raced=1')
    const open = await propose('open', '/prod/open=1')
    await json(`approve ${early} ${raced} --as bob`)
    await json(`approve ${early} --as carol`)
    const overtaken: typeof client = {
      ...client,
      async decide(...given) {
        await json(`approve ${raced} --as carol --comment elsewhere`)
        return client.decide(...given)
      },
    }
    const ran = await cs(`approve ${early} ${raced} ${open} --as bob --json --yes`, {
      client: overtaken,
    })
    t.match(ran.json.result, { changes: [{ changeId: open }], alreadyActive: [early, raced] })
    const asked = await cs(`approve ${early} ${open} --as carol`, { answers: ['y'] })
    t.match(asked, { exit: 0, stdout: `${open}  ACTIVE`, stderr: '"early" is active already' })
    t.equal((await cs(`approve ${early} --as bob --yes`)).exit, 4)
    t.equal((await cs(`reject ${early} ${open} --as bob --reason late --yes`)).exit, 4)
  },
)
