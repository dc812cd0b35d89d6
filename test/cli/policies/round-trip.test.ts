// @integration
/** A policy is printed, edited, checked and proposed, and only the edit changes. */
import fc from 'fast-check'
import t from 'tap'
import { printedPolicy } from '../../../src/cli/policies/printed-policy.js'
import { escapeSentence } from '../../../src/domain/wording/index.js'
import { parseYaml } from '../../../src/domain/formats/documents/read-document.js'
import { exampleTeam } from '../example-team.js'
import { casesOf } from '../../support/property-seed.js'

const { cs, carry, write } = await exampleTeam(t)
const rule = {
  id: 'shop',
  note: 'C:\\new\tp\u0430y\u200b\n# no',
  paths: ['/prod/shop/**'],
  windows: [{ days: ['mon'], from: '09:00', to: '17:00', zone: 'Europe/Berlin' }],
  open: '2d',
}
write('shop.json', JSON.stringify({ format: 1, rules: [rule] }))
await carry('propose --title Shop --set-file /sys/policies/shop=shop.json')
const printed = (await cs('policy show shop')).stdout

await t.test('any text is printed safely, and read back as it was', (t) => {
  const signs = fc.constantFrom(
    ...Array.from('\\nt\n\t\r "\':#-1a\u0430\u200b\u0085\u2028\u001b\ufeff'),
  )
  const text = fc.oneof(fc.string({ unit: signs, size: 'medium' }), fc.string({ unit: 'binary' }))
  const holds = (note: string): boolean => {
    const lines = printedPolicy('a', 1, { rules: [{ note }] })
    const read = JSON.stringify(parseYaml(lines.join('\n')))
    const isSafe = lines.every((line) => escapeSentence(line) === line)
    return isSafe && read === JSON.stringify({ kind: 'ok', value: { rules: [{ note }] } })
  }
  t.equal(fc.check(fc.property(text, holds), { numRuns: casesOf(1500) }).counterexample, null)
  t.end()
})

await t.test('an unedited policy is no change', async (t) => {
  for (const name of ['shop', 'prod', 'deployments']) {
    write(name, (await cs(`policy show /sys/policies/${name}`)).stdout)
    t.match((await cs(`policy check ${name}`)).stderr, 'same as the policy in force')
    const proposed = await cs(`propose --title Same --set-file /sys/policies/${name}=${name}`)
    t.match(proposed.stderr, 'already has this value')
  }
})

await t.test('each step names the next, and only the edit changes', async (t) => {
  t.match((await cs('policy show shop/shop')).stderr, 'countersign policy check shop.yaml')
  const before = (await cs('get /sys/policies/shop')).stdout
  write('shop.yaml', printed.replace('2d', '1d'))
  const { stderr } = await cs('policy check shop.yaml')
  t.notMatch(stderr, 'warning')
  await carry(/countersign (propose .*)/.exec(stderr)?.[1] ?? '')
  t.equal((await cs('get /sys/policies/shop')).stdout, before.replace('"2d"', '"1d"'))
})

await t.test(
  'a file that would undo a later change is refused, and a twin gets a warning',
  async (t) => {
    write('old.yaml', printed)
    for (const line of [
      'policy check old.yaml --name shop',
      'policy what-if shop=old.yaml',
      'propose --title Old --set-file /sys/policies/shop=old.yaml',
    ]) {
      t.match(
        (await cs(line)).stderr,
        /^error EDIT_CONFLICT: .*has changed the policy shop since/m,
        line,
      )
    }
    t.equal((await cs('policy check shop.yaml')).exit, 0, 'the file that made that change')
    write('meant.yaml', printed.replace(/^#.*/, ''))
    t.equal((await cs('policy check meant.yaml --name shop')).exit, 0, 'as the error advises')
    t.match((await cs('policy check old.yaml')).stderr, /warning: .*shop stays in force/)
    write('all.yaml', (await cs('policy show')).stdout)
    t.match(await cs('policy check all.yaml'), { exit: 2, stderr: /policy show NAME/ })
  },
)
