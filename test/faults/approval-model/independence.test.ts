import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { repositoryRoot } from '../../support/repository.js'

const folder = path.join(repositoryRoot, 'test/faults/approval-model/model')
const text = readdirSync(folder)
  .map((name) => readFileSync(path.join(folder, name), 'utf8'))
  .join('')

await t.test(
  'the model imports only its own files, so it cannot share a mistake with the product',
  async (t) => {
    const imported = Array.from(
      text.matchAll(/\b(?:from|import|require)[ (]+['"`](.+?)['"`]/g),
      ([, name = '']) => name,
    )
    t.strictSame(
      imported.filter((name) => !/^\.\/[\w-]+\.js$/.test(name)),
      ['node:util'],
    )
  },
)
