/**
 * Records test/fixtures/logs/level-6.ndjson: a cluster created at feature level 6. Detectors roll a change back, freeze
 * its paths or are too few. Emergencies are ratified, undone and left unratified. The format and the rules are those of
 * record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-level-6.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../../support/state-machine/audit-harness.js'
import { breakGlass, emergency } from '../../support/state-machine/emergencies.js'
import { textOfLog } from './record-level-1.js'
import { detectors, metricOf, watched } from '../../support/state-machine/watched-changes.js'
import {
  StateMachineHarness,
  day,
  group,
  hour,
  json,
  minute,
  person,
  policy,
  rule,
  second,
  type ProposeFields,
} from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']

export function recordLevelSix(): string {
  const beside = detectors.map((id) =>
    person(id, { kind: 'service', node: id.replace('detector', 'node') }),
  )
  const harness = new StateMachineHarness({
    humans,
    people: [...humans.map((name) => person(name)), ...beside],
    groups: [
      group('detectors', detectors),
      group('leads', ['alice', 'carol', 'dave', 'erin']),
      group('oncall', ['alice', 'bob', 'dave']),
    ],
    policies: [
      { name: 'break-glass', document: breakGlass },
      { name: 'watched', document: policy(rule('watched', ['/watched/**'], watched)) },
    ],
    genesis: { featureLevel: 6, nodes: founders },
  })
  story(harness)
  blamed(harness)
  emergencies(harness)
  barred(harness)
  later(harness)
  return textOfLog(harness)
}

/** Detectors blame changes: one alone, two that agree, two that depend on one source, and with automation off. */
function blamed(harness: StateMachineHarness): void {
  const metric = { '/sys/signals/errors': metricOf(['metrics', 'probe']) }
  harness.carry({ by: 'alice', set: metric, kind: 'policy' }, quorum)
  const both = { sources: ['metrics', 'probe'] }
  const first = harness.carry({ by: 'alice', set: { '/watched/a': 1 } }, quorum)
  harness.tick(second)
  harness.detect('detector-1', first.changeId)
  harness.detect('detector-1', first.changeId)
  harness.detect('detector-2', first.changeId)
  harness.tick(2 * minute)
  harness.detect('detector-3', first.changeId, both)
  harness.detect('detector-2', first.changeId, both)
  const frozen = harness.carry({ by: 'alice', set: { '/watched/b': 1 } }, quorum)
  harness.propose({ by: 'bob', set: { '/watched/b': 2 } })
  harness.detect('detector-1', frozen.changeId, { ...both, action: 'freeze' })
  harness.detect('detector-2', frozen.changeId, { ...both, action: 'freeze' })
  harness.tick(hour)
  harness.askRollback('dave', frozen.changeId)
  const off = { '/sys/cluster/automation': json('off') }
  harness.carry({ by: 'alice', set: off, kind: 'node' }, quorum)
  const third = harness.carry({ by: 'alice', set: { '/watched/c': 1 } }, quorum)
  for (const by of detectors) harness.detect(by, third.changeId, both)
  harness.askRollback('dave', third.changeId)
}

/** One emergency is ratified, one is undone, and one cannot be undone. */
function emergencies(harness: StateMachineHarness): void {
  const good = harness.carry(emergency({ '/prod/good': 1 }), ['bob'])
  for (const by of ['dave', 'carol', 'erin']) harness.decide('ratify', by, good.changeId)
  harness.carry(emergency({ '/prod/undone': 1 }), ['bob'])
  harness.carry(emergency({ '/prod/stands': 1 }), ['bob'])
  harness.carry({ by: 'carol', set: { '/prod/stands': 2 } }, ['bob', 'dave'])
  harness.tick(minute)
  harness.tick(2 * day)
}

/** A schema that arrives between two approvals blocks the change until the schema is loosened. */
function barred(harness: StateMachineHarness): void {
  const only = (type: string): ProposeFields => ({
    by: 'alice',
    kind: 'schema',
    set: { '/sys/schemas/types': json({ paths: ['/prod/typed'], schema: { type } }) },
  })
  const waits = harness.propose({ by: 'alice', set: { '/prod/typed': 'a text' } })
  harness.approve('bob', waits.changeId)
  harness.carry(only('integer'), quorum)
  harness.approve('carol', waits.changeId)
  harness.tick(minute)
  harness.tick(minute)
  harness.carry(only('string'), quorum)
  harness.tick(minute)
}

/** Sends messages that level 7 treats differently. */
function later(harness: StateMachineHarness): void {
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ] as const
  harness.propose({ by: 'alice', set: { '/watched/d': 1 }, stages })
  const waits = harness.carry({ by: 'alice', set: { '/watched/d': 2 } }, quorum)
  const next = harness.propose({ by: 'alice', set: { '/watched/d': 3 } })
  for (const by of quorum) harness.approve(by, next.changeId)
  harness.propose({ by: 'alice', set: { '/prod/after': 1 }, dependsOn: [waits.changeId] })
  harness.tick(minute)
  harness.tick(20 * minute)
  harness.tick(minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-6.ndjson', recordLevelSix())
