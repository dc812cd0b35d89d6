/**
 * Records test/fixtures/logs/level-18.ndjson: a cluster that is raised from level 17, a secret for many
 * services, and all stories about redactions and private clusters. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-18.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { recipient, sealedOp } from '../../support/state-machine/move-stories.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { redact, redactionStories } from '../../support/state-machine/redaction-stories.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { routineHarness, RoutineScene } from '../../support/state-machine/routine-scene.js'
import { textOfLog } from './record-level-1.js'

export function recordLevelEighteen(): string {
  const harness = routineHarness({ level: 17 })
  const old = new RoutineScene(harness, 'old')
  const pasted = old.set({ a: 'secret' })
  old.set({ a: 2 }, { rollback: { plan: 'none' } })
  const names = Array.from({ length: 20 }, (_, at) => `app-${10 + at}`)
  const services = names.map(
    (name) => [`/sys/services/${name}`, { name, reads: [], calls: [], recipient }] as const,
  )
  approved(harness, { kind: 'policy', set: Object.fromEntries(services) })
  const secret = { ops: [sealedOp(old.at('password'), ...names)] }
  // This is refused, and the same is accepted at the next level.
  harness.propose({ by: 'alice', ...secret })
  approved(harness, { set: { '/sys/cluster/featureLevel': 18 } })
  approved(harness, secret)
  redact(old, pasted)
  for (const [at, [, , play]] of redactionStories.entries())
    play(new RoutineScene(harness, `story${at}`))
  harness.certify()
  return textOfLog(harness)
}

/** Records private-at-18.ndjson: a cluster whose genesis is that of `init --private`. */
export function recordPrivateAtEighteen(): string {
  const { genesis } = routineHarness({ level: 18 })
  const harness = new ReceiptHarness({ genesis: { ...genesis, readers: 'members' } }, 18)
  new RoutineScene(harness, 'shop').set({ a: 2 })
  harness.certify()
  return textOfLog(harness)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  writeFileSync('test/fixtures/logs/level-18.ndjson', recordLevelEighteen())
  writeFileSync('test/fixtures/logs/private-at-18.ndjson', recordPrivateAtEighteen())
}
