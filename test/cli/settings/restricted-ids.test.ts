// @integration
/** The id of a change is public, so that of a restricted one does not follow from its values. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir({})
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })

/** Each call begins the same cluster afresh. */
async function restrictedCluster() {
  const client = await loneMachine(directory, { certifies: false })
  await tick(client, directory)
  const signed = (line: string, by = 'alice') =>
    run(`${line} --as ${by} --yes --json`.split(' '), { workingDirectory, client })
  const paths = ['/deployments/**', '/prod/vault/**']
  const readers = JSON.stringify({ paths, people: ['pipeline'], groups: ['operators'] })
  const { json } = await signed(`propose --title Restrict --set /sys/readers/r=${readers}`)
  for (const by of ['bob', 'carol']) await signed(`approve ${String(json.result['changeId'])}`, by)
  return {
    openIds: (): readonly string[] =>
      client.machine.reads.changes({ states: ['OPEN'], limit: 9 }).map(({ changeId }) => changeId),
    importing: async (text: string, options = ''): Promise<number> => {
      writeFileSync(path.join(workingDirectory, 'vault.yaml'), text)
      return (await signed(`import vault.yaml --below /prod/vault/${options}`)).exit
    },
    gate: (digit: string) =>
      signed(`gate app@sha256:${digit.repeat(64)} --for prod/app --wait 0`, 'pipeline'),
  }
}

await t.test('imports and deployments get the same ids, whatever they write', async (t) => {
  const idsWith = async (digit: string): Promise<readonly string[]> => {
    const { importing, gate, openIds } = await restrictedCluster()
    await importing(`rate${digit}: ${digit}\n`)
    await gate(digit)
    return openIds()
  }
  const ids = await idsWith('1')
  t.equal(ids.length, 2)
  t.same(await idsWith('2'), ids)
})

await t.test('an import still finds its waiting changes, and withdraws old ones', async (t) => {
  const { importing, openIds } = await restrictedCluster()
  const inParts = (text: string) => importing(text, ' --per-change 1 --no-keep-order')
  t.equal(await inParts('a: 1\nb: 1\n'), 0)
  const first = openIds()
  t.equal(first.length, 2)
  t.equal(await inParts('a: 1\nb: 1\n'), 0)
  t.same(openIds(), first)
  t.equal(await inParts('a: 1\nb: 2\n'), 0)
  t.same(
    openIds().map((id) => first.includes(id)),
    [false, true],
  )
})

await t.test('concurrent jobs still propose one change', async (t) => {
  const { importing, gate, openIds } = await restrictedCluster()
  t.same(await Promise.all([importing('a: 1\n'), importing('a: 1\n')]), [0, 0])
  await Promise.all([gate('1'), gate('1'), gate('1')])
  t.equal(openIds().length, 2)
  await gate('2')
  t.equal(openIds().length, 3)
})
