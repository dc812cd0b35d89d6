/** `node scripts/test/imports.js FOLDER ...` checks the rules of .dependency-cruiser.cjs for `npm run check`. */
import { cruise } from 'dependency-cruiser'
import config from '../../.dependency-cruiser.cjs'
import { chainsBreaking, isAboutChains } from './import-chains.js'

const { forbidden, options } = config

const { output } = await cruise(
  process.argv.slice(2),
  {
    ...options,
    validate: true,
    ruleSet: { forbidden: forbidden.filter((rule) => !isAboutChains(rule)) },
    skipAnalysisNotInRules: true,
  },
  // Without this, the `.ts` file of an import is found only after a slow search for the `.js` file has failed.
  { extensionAlias: { '.js': ['.ts', '.tsx', '.js', '.d.ts'] } },
)

const graph = new Map(
  output.modules.map(({ source, dependencies }) => [
    source,
    new Set(dependencies.map(({ resolved }) => resolved)),
  ]),
)

for (const rule of forbidden) {
  const chains = isAboutChains(rule)
    ? chainsBreaking(graph, rule)
    : output.summary.violations
        .filter((violation) => violation.rule.name === rule.name)
        .map(({ from, to }) => [from, to])
  if (chains.length === 0) continue
  for (const chain of chains) console.log(`${rule.name}: ${chain.join(' → ')}`)
  console.log(`  ${rule.comment}\n`)
  process.exitCode = 1
}
