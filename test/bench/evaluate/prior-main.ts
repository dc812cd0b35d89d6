/**
 * `npm run fit-prior -- DIR/jit` fits a model on all projects of that folder and writes
 * src/domain/risk/models/code-change-model.ts. A cluster starts with this model, and `propose --deploy` uses it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { format, type FormatConfig } from 'oxfmt'
import { changeFeatures } from '../../../src/domain/risk/models/features.js'
import { readProjects } from './jit-data.js'
import { fitPrior } from './prior-fit.js'

const [folder] = process.argv.slice(2)
if (folder === undefined) {
  console.error('npm run fit-prior -- DIR, a folder with <project>_k_feature.csv files')
  process.exit(2)
}
const projects = await readProjects(folder)
const prior = fitPrior(projects)
/** The labels are too noisy to justify more digits. */
const rounded = (values: readonly number[]): number[] =>
  values.map((value) => Number(value.toFixed(4)))
const model = {
  source: 'github.com/ZZR0/ISSTA21-JIT-DP at 5fbf45bb (MIT)',
  projects: projects.map(({ name, changes }) => `${name}: ${changes.length} changes`),
  features: changeFeatures,
  weights: rounded(prior.weights),
  bias: rounded([prior.bias])[0],
  means: rounded(prior.means),
  variances: rounded(prior.variances),
}
const file = 'src/domain/risk/models/code-change-model.ts'
const text = `/** Written by \`npm run fit-prior\`. Do not edit. */
export const codeChangeModel = ${JSON.stringify(model)} as const
`
const style = JSON.parse(readFileSync('.oxfmtrc.json', 'utf8')) as FormatConfig
writeFileSync(file, (await format(file, text, style)).code)
