/** Every rule of .dependency-cruiser.cjs reports the file that breaks it. */
import { createRequire } from 'node:module'
import path from 'node:path'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'
import { runIn, writeFiles } from './check-programs.js'
import { bystanders, violations } from './import-violations.js'

const configFile = path.join(repositoryRoot, '.dependency-cruiser.cjs')
const { forbidden } = createRequire(import.meta.url)(configFile) as {
  readonly forbidden: readonly { readonly name: string }[]
}

await t.test('every import rule reports the file that breaks it', async (t) => {
  const directory = t.testdir({
    'tsconfig.json': '{ "compilerOptions": { "module": "nodenext", "target": "es2023" } }',
    'package.json': '{ "type": "module" }',
  })
  const files = { ...bystanders, ...Object.fromEntries(violations.map((v) => [v.file, v.content])) }
  writeFiles(directory, files)
  const { status, stdout } = runIn(directory, 'scripts/test/imports.js', 'src', 'cluster')
  t.equal(status, 1)
  const reported = new Set(stdout.split('\n').map((line) => line.split(' → ')[0]))
  for (const { rule, file } of violations) {
    t.ok(reported.has(`${rule}: ${file}`), `${rule} reports ${file}`)
  }
})

await t.test('every rule has a file that breaks it', async (t) => {
  t.same(
    [...new Set(forbidden.map((rule) => rule.name))].sort(),
    [...new Set(violations.map((violation) => violation.rule))].sort(),
  )
})
