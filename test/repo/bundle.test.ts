/** The bundle that is packed holds the product, and nothing that only tests need. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { PowerCutFiles, PowerCutLevel } from '../../cluster/testing/harness/power-cut-disk.js'
import { distPath } from '../../cluster/testing/harness/program.js'
import { repositoryRoot } from '../support/repository.js'

const folder = path.join(distPath, 'bundle')

const readAll = (names: RegExp): string[] =>
  readdirSync(folder)
    .filter((name) => names.test(name))
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))

await t.test('all of our own code in it comes from src/', (t) => {
  const own = readAll(/\.map$/)
    .flatMap((map) => (JSON.parse(map) as { readonly sources: readonly string[] }).sources)
    .filter((source) => !source.includes('node_modules'))
    .map((source) => path.relative(repositoryRoot, path.resolve(folder, source)))
  t.ok(own.includes('src/server/storage/disk.ts'))
  t.same(
    own.filter((file) => !file.startsWith('src/')),
    [],
  )
  t.end()
})

await t.test('it does not contain the simulated power-cut disk', (t) => {
  const code = readAll(/\.c?js$/).join('\n')
  t.ok(code.includes('ClusterNode'), 'the bundle keeps the names of classes')
  for (const { name } of [PowerCutFiles, PowerCutLevel]) t.notOk(code.includes(name), name)
  t.end()
})
