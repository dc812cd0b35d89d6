import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { repositoryRoot } from '../../support/repository.js'
import { exceptions, Excuses } from './model/exceptions.js'

const read = (file: string): string => readFileSync(path.join(repositoryRoot, file), 'utf8')

/** Leaves out the targets of links, emphasis and line breaks. */
const wordsOf = (markdown: string): string =>
  markdown
    .replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .replaceAll('**', '')
    .replace(/\s+/g, ' ')

await t.test('the manual grants each exception of this level and the one before', async (t) => {
  const today = wordsOf(read('docs/reference/security.md'))
  const older = wordsOf(read('docs/operating/upgrading.md'))
  for (const [name, { levels, sentence }] of Object.entries(exceptions)) {
    if (levels[1] < featureLevelMax - 1) continue
    const page = levels[1] >= featureLevelMax ? today : older
    t.ok(sentence !== '' && page.includes(sentence), `${name}: "${sentence}"`)
  }
})

await t.test('an exception holds only at its levels', async (t) => {
  const at = (name: keyof typeof exceptions): readonly number[] =>
    [14, 15, 16].filter((level) => new Excuses().grant(name, level))
  t.strictSame(at('an agent names its sponsor'), [14, 15])
  t.strictSame(at('approvers waive reports'), [15, 16])
})

await t.test('the properties use every exception, and name no feature level', async (t) => {
  const folder = 'test/faults/approval-model/model'
  const text = readdirSync(path.join(repositoryRoot, folder))
    .filter((name) => name !== 'exceptions.ts')
    .map((name) => read(`${folder}/${name}`))
    .join('')
  t.strictSame(
    Object.keys(exceptions).filter((name) => !text.includes(`'${name}'`)),
    [],
  )
  t.equal(/level [<>=!]+ \d+/.exec(text)?.[0], undefined)
})
