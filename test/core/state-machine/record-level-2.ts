/**
 * Records two logs in test/fixtures/logs/: level-2.ndjson, of a cluster created at feature level 2, and
 * raised-to-2.ndjson, of one created at level 1. The format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-2.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import type { Json } from '../../../src/core/signing/index.js'
import { textOfLog } from './record-level-1.js'
import {
  StateMachineHarness,
  day,
  hour,
  json,
  keyOf,
  minute,
  nodeAt,
  nodeOf,
} from '../../support/state-machine/harness.js'

const quorum = ['bob', 'carol']
const founders = [1, 2, 3].map((n) => nodeAt(`node-${n}`, 7100 + n))

const put = (id: string, port: number, fields = {}): Record<string, Json> => ({
  [`/sys/nodes/${id}`]: json(nodeAt(id, port, fields)),
})
const remove = (id: string): Record<string, Json> => ({ [`/sys/nodes/${id}`]: null })

/** Every rule of level 2 is kept and broken once. */
export function recordLevelTwo(): string {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 2, nodes: founders } })
  harness.tick(minute)
  nodeStory(harness)
  return textOfLog(harness)
}

export function recordRaised(): string {
  const harness = new StateMachineHarness({ genesis: { nodes: founders } })
  harness.tick(minute)
  harness.propose({ by: 'alice', set: put('node-4', 7104) })
  const early = harness.propose({ by: 'alice', set: { '/prod/none': null } })
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 2 } }, quorum)
  for (const by of quorum) harness.approve(by, early.changeId)
  nodeStory(harness)
  return textOfLog(harness)
}

function nodeStory(harness: StateMachineHarness): void {
  const refuse = (set: Record<string, Json>): void => {
    harness.propose({ by: 'alice', set })
  }
  harness.carry({ by: 'alice', set: put('node-4', 7104, { role: 'learner' }) }, quorum)
  harness.carry({ by: 'alice', set: put('node-4', 7104) }, quorum)
  harness.tick(minute)
  harness.carry({ by: 'bob', set: { ...remove('node-1'), ...put('node-5', 7105) } }, [
    'alice',
    'carol',
  ])
  harness.tick(hour)
  harness.carry({ by: 'alice', set: put('node-5', 9105, { owner: 'Moved' }) }, quorum)
  refuse(put('node-1', 7101))
  refuse(put('node-2', 7102, { incarnation: '0'.repeat(32) }))
  refuse(put('node-6', 7106, { nodeKey: nodeOf('node-1').nodeKey }))
  refuse(put('node-6', 7106, { nodeKey: keyOf('bob').publicKey }))
  refuse(put('node-6', 7102))
  refuse(put('node-6', 7106, { address: 'nowhere' }))
  refuse({ ...remove('node-2'), ...remove('node-3'), ...remove('node-4'), ...remove('node-5') })
  refuse({ '/prod/none': null })
  refuse({ '/sys/cluster/cosignQuorum': 2 })
  const first = harness.propose({ by: 'alice', set: put('node-7', 7107) })
  const second = harness.propose({ by: 'alice', set: put('node-8', 7107) })
  for (const { changeId } of [first, second]) for (const by of quorum) harness.approve(by, changeId)
  harness.carry({ by: 'alice', set: remove('node-7') }, quorum)
  harness.apply(first.command)
  harness.skip()
  harness.tick(day)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  harness.carry({ by: 'alice', set: { '/prod/a': null } }, quorum)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  writeFileSync('test/fixtures/logs/level-2.ndjson', recordLevelTwo())
  writeFileSync('test/fixtures/logs/raised-to-2.ndjson', recordRaised())
}
