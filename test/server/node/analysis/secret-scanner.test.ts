import t from 'tap'
import { SecretScanner } from '../../../../src/server/node/analysis/analysis-thread.js'
import { findSecurityFaults } from '../../../../src/domain/risk/rules.js'
import { addsSecret } from '../../../../src/domain/risk/secrets.js'
import { tokens } from '../../../support/made-up-secrets.js'

// In pieces, so that no scanner of this repository takes them for real.
const github = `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`

await t.test('secrets of known form are found in their paths, and not repeated', async (t) => {
  const scanner = new SecretScanner()
  t.teardown(() => scanner.close())
  const edits = [
    { path: '/prod/a/note', before: undefined, after: 'nothing here' },
    { path: '/prod/b/hook', before: undefined, after: { url: 'x', with: ['y', github] } },
    { path: '/prod/c/db', before: undefined, after: 'postgres://app:pa55w0rd@db.example/app' },
    { path: '/prod/c/form', before: undefined, after: 'mysql://app:<PASSWORD>@db.example/app' },
    { path: '/prod/d/gone', before: github, after: undefined },
  ]
  const known = await scanner.scan(edits)
  t.match(known, [
    { path: '/prod/b/hook', what: 'GITHUB_TOKEN' },
    { path: '/prod/c/db', what: /./ },
  ])
  t.equal(known.length, 2)
  const said = JSON.stringify(findSecurityFaults({ edits }, known))
  t.notMatch(said, /pa55w0rd/)
  t.notOk(said.includes(github.slice(4, 20)))
  t.same(await scanner.scan([]), [])
})

await t.test("an author's machine stops what this scanner would report", async (t) => {
  const scanner = new SecretScanner()
  t.teardown(() => scanner.close())
  const edits = Object.values(tokens).map((after, at) => ({
    path: `/prod/${at}/id`,
    before: undefined,
    after,
  }))
  const reported = new Set((await scanner.scan(edits)).map(({ path }) => path))
  t.ok(reported.size >= 10, 'the made-up tokens have the real formats')
  for (const { path, after } of edits.filter((edit) => reported.has(edit.path)))
    t.ok(addsSecret(path, after), path)
})

await t.test('scans asked for at once are told apart', async (t) => {
  const scanner = new SecretScanner()
  t.teardown(() => scanner.close())
  const scans = ['/a', '/b', '/c'].map((path) =>
    scanner.scan([{ path, before: undefined, after: path === '/b' ? github : 'x' }]),
  )
  t.same(
    (await Promise.all(scans)).map((known) => known.map(({ path }) => path)),
    [[], ['/b'], []],
  )
  await scanner.close()
  const again = await scanner.scan([{ path: '/d', before: undefined, after: github }])
  t.equal(again.length, 1, 'a scanner that was closed opens again')
})
