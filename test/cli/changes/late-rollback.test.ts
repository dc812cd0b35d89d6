// @slow
/** Under a rule with stages, the advised commands lead back from a change, and forward from its rollback. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

const stages = [
  { share: 10, bake: '1m' },
  { share: 100, bake: '15m' },
]

async function cluster(t: Test, level = 16) {
  const rules = [{ id: 'staged', paths: ['/prod/**'], stages }]
  const workingDirectory = t.testdir({
    'staged.json': JSON.stringify({ format: 1, rules }),
    secret: 'swordfish',
  })
  await run(['init', '--example'], { workingDirectory })
  const directory = path.join(workingDirectory, '.countersign')
  await lowerLevel(directory, level)
  const client = await loneMachine(directory)
  const cs = (line: string, by = 'alice') =>
    run([...line.split(' '), '--as', by, '--yes'], { workingDirectory, client })
  const view = async (id: string) => (await client.getChange(id)).value
  const pass = async (minutes: number): Promise<void> => {
    for (const ms of [1, minutes * 60_000])
      await tick(client, directory, Math.max(Date.now(), client.machine.logTime) + ms)
  }
  const activate = async (line: string) => {
    const { exit, stderr } = await cs(line)
    t.equal(exit, 0, exit === 0 ? line : stderr)
    const id = client.machine.reads.changes({ limit: 1 })[0]?.changeId ?? ''
    const sheet = (await cs(`approve ${id}`, 'bob')).stderr
    await cs(`approve ${id}`, 'carol')
    const change = await view(id)
    t.equal(change.state, 'ACTIVE')
    return { ...change, id, stderr, sheet }
  }
  const finish = async (line: string): Promise<string> => {
    const { id } = await activate(line)
    await pass(1)
    return id
  }
  await activate('propose --title x --set-file /sys/policies/staged=staged.json')
  return {
    cs,
    view,
    pass,
    activate,
    finish,
    content: async (name = 'a') => (await client.get(`/prod/shop/${name}`)).value.content,
    write: (name: string, text: string) => writeFile(path.join(workingDirectory, name), text),
  }
}

const set = (value: number): string => `propose --title x --set /prod/shop/a=${value}`
const advised = (verb: string, { stderr }: { readonly stderr: string }): string =>
  new RegExp(`countersign (${verb} .*)`).exec(stderr)?.[1] ?? ''

for (const level of [15, 16]) {
  await t.test(`the advice after the bake time works at level ${level}`, async (t) => {
    const { cs, activate, finish, pass, content } = await cluster(t, level)
    await finish(set(1))
    const id = await finish(set(2))
    await pass(16)
    const { kind, rollout, stderr } = await activate(
      advised('rollback', await cs(`rollback ${id}`)),
    )
    t.same([kind, rollout?.plan], level === 16 ? ['rollback', undefined] : ['config', stages])
    t.equal(stderr.includes('as an ordinary change'), level === 15)
    await pass(1)
    t.match(await content(), { value: 1 })
  })

  await t.test(`a later import of other settings is no obstacle at level ${level}`, async (t) => {
    const { cs, finish, pass, write } = await cluster(t, level)
    const ids: string[] = []
    for (const text of ['z: 1\nb: 1\n', 'z: 2\nb: 1\nc: 1\n', 'z: 2\nb: 1\nc: 1\na: 1\n']) {
      await write('shop.yaml', text)
      ids.push(await finish('import shop.yaml --below /prod/shop/ --title x'))
    }
    await pass(16)
    await finish(`rollback ${ids[1]} --propose`)
    t.equal((await cs('get /prod/shop/ --format yaml')).stdout, 'z: 1\nb: 1\na: 1\n')
  })

  for (const how of ['', ' --propose']) {
    await t.test(`rollback${how} can be undone at level ${level}`, async (t) => {
      const { cs, activate, finish, pass, content } = await cluster(t, level)
      await finish(set(1))
      const id = await finish(set(2))
      t.match((await cs(`rollback ${id} --undo`)).stderr, /was not rolled back/)
      await (how === '' ? cs : activate)(`rollback ${id}${how}`)
      const { rollout } = await activate(`rollback ${id} --undo`)
      t.same(rollout?.plan, level === 16 ? undefined : stages)
      await pass(1)
      t.match(await content(), { value: 2 })
      t.match((await cs(`rollback ${id} --undo`)).stderr, /was written after the rollback/)
    })
  }
}

await t.test('values that never reached their last stage come back in stages', async (t) => {
  const { cs, activate, finish } = await cluster(t)
  await finish(set(1))
  const { id } = await activate(set(2))
  await cs(`rollback ${id}`)
  const again = await activate(`rollback ${id} --undo`)
  t.same(again.rollout?.plan, stages)
  const back = await activate(`rollback ${again.id} --propose`)
  t.same((await activate(`rollback ${back.id} --propose`)).rollout?.plan, stages)
})

await t.test('changes are rolled back one after the other, newest first', async (t) => {
  const { activate, finish, pass, view, content } = await cluster(t)
  await finish(set(1))
  const older = await finish(set(2))
  const newer = await finish(set(3))
  await pass(16)
  t.same((await view(older)).wayBack?.first, [newer])
  await activate(`rollback ${newer} --propose`)
  t.same((await view(older)).wayBack?.first, [])
  await activate(`rollback ${older} --propose`)
  t.match(await content(), { value: 1 })
})

for (const level of [16, 19]) {
  await t.test(
    `a new secret gives up its rollback at level ${level}, unless the old one stays valid`,
    async (t) => {
      const { cs, activate, finish, pass, content, write } = await cluster(t, level)
      await cs('sealed key shop')
      await activate('propose --title x --set-file /sys/services/shop=shop.service.json')
      const seal = 'propose --title x --seal /prod/shop/a=secret --for shop'
      await finish(seal)
      const undone = await finish(`${seal} --rollback inverse`)
      const sealed = await content()
      await cs(`rollback ${undone}`)
      t.notSame(await content(), sealed)
      await activate(`rollback ${undone} --undo`)
      t.same(await content(), sealed)

      await write('shop.env', 'a=marlin\n')
      const aborted = await activate(
        'import shop.env --below /prod/shop/ --secret a --seal-secrets shop',
      )
      t.equal((await cs(`rollback ${aborted.id}`)).exit, 0)

      const { id, sheet, rollout } = await activate(seal)
      t.same(rollout?.plan, stages)
      t.match(sheet, /pre-approved only until the last stage begins/)
      for (const word of ['pause', 'resume']) t.equal((await cs(`stage ${word} ${id}`)).exit, 0)
      await pass(1)
      const refused = await cs(`rollback ${id}`)
      t.match(refused.stderr, /gave up its rollback/)
      const back = await activate(advised('rollback', refused))
      for (const shown of [back.stderr, back.sheet])
        t.match(shown, 'brings back an earlier secret at /prod/shop/a')
    },
  )
}
