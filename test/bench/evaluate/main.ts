/**
 * `npm run evaluate -- [--data DIR] [--json]`: measures the accuracy of the analyses on public data that is not part of
 * this repository (docs/reference/risk.md and docs/guides/rollback.md say where to get it). Each folder of DIR is evaluated by its own
 * protocol, which is printed with the figures. Missing folders are skipped. Without DIR, only the synthetic evaluations
 * run.
 *
 * `npm run evaluate -- --changes FILE.jsonl` measures only the risk report, on these labelled changes, and lists its
 * misses. The option can be repeated.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { repositoryRoot } from '../../support/repository.js'
import { evaluateCanary } from './canary.js'
import { evaluateChangeRca } from './changerca.js'
import { evaluateChanges, evaluateHistory } from './changes.js'
import { evaluateCiri } from './ciri.js'
import { evaluateDrill } from './drill.js'
import { evaluateIncidents } from './incidents.js'
import { evaluateJit } from './jit.js'
import { evaluateNab } from './nab.js'
import { evaluatePetShop } from './petshop.js'
import { sectionLines, type Evaluate, type Section } from './section.js'

/** The evaluation of each data set, by its folder in DIR. Null marks a data set without an evaluation. */
const evaluations: Readonly<Record<string, Evaluate | null>> = {
  'config-history': evaluateHistory,
  jit: evaluateJit,
  ciri: evaluateCiri,
  nab: evaluateNab,
  changerca: evaluateChangeRca,
  petshop: evaluatePetShop,
}

const { values: flags } = parseArgs({
  options: {
    data: { type: 'string' },
    changes: { type: 'string', multiple: true, default: [] },
    json: { type: 'boolean', default: false },
  },
})
if (![flags.data ?? [], flags.changes].flat().every((given) => existsSync(given))) {
  console.error(`npm run evaluate -- [--data DIR | --changes FILE.jsonl ...] [--json]
  DIR holds some of the folders ${Object.keys(evaluations).join(', ')}
  FILE holds labelled changes (docs/internals/accuracy.md#risk-reports)`)
  process.exit(2)
}

const figures: Record<string, unknown> = {}
const skipped: Record<string, string> = {}
const show = (name: string, section: Section): void => {
  figures[name] = { protocol: section.protocol, ...section.json }
  if (!flags.json) console.log(`${sectionLines(section).join('\n')}\n`)
}
for (const file of flags.changes) show(file, await evaluateChanges(file, true))
if (flags.changes.length === 0) await showAll()
if (flags.json) console.log(JSON.stringify({ figures, skipped }))

async function showAll(): Promise<void> {
  for (const [name, evaluate] of Object.entries(evaluations)) {
    const folder = path.join(flags.data ?? '', name)
    if (evaluate !== null && flags.data !== undefined && existsSync(folder)) {
      show(name, await evaluate(folder))
    } else {
      const reason = evaluate === null ? 'not judged yet' : 'there is no such folder'
      skipped[name] = reason
      if (!flags.json) console.log(`${name}: skipped, ${reason}\n`)
    }
  }
  for (const name of ['kept-aside', 'new-kinds']) {
    show(name, await evaluateChanges(path.join(repositoryRoot, `test/fixtures/${name}.jsonl`)))
  }
  show('incidents', await evaluateIncidents())
  show('drill', await evaluateDrill())
  show('canary', evaluateCanary())
}
