/**
 * Records test/fixtures/logs/level-6.ndjson, a log of a cluster that was founded at feature level 6: with
 * detectors that take a change back, freeze its paths or are not enough, and emergencies that are ratified,
 * undone, and stand unratified. Recorded anew only by hand, while level 6 has not been released; the format is
 * that of record-level-1.ts:
 *
 *   npm run build && node dist/test/state-machine/record-level-6.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { founders, quorum, story } from '../support/state-machine/audit-harness.js'
import { breakGlass, emergency } from '../support/state-machine/emergencies.js'
import { textOfLog } from './record-level-1.js'
import { detectors, signalOf, watched } from '../support/state-machine/watched-changes.js'
import {
  World,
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
} from '../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']

export function recordLevelSix(): string {
  const beside = detectors.map((id) =>
    person(id, { kind: 'service', node: id.replace('detector', 'node') }),
  )
  const world = new World({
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
  story(world)
  blamed(world)
  emergencies(world)
  barred(world)
  later(world)
  return textOfLog(world)
}

/** By one node, by two of them, by two that hang on one source, and where the value cannot go back. */
function blamed(world: World): void {
  const signal = { '/sys/signals/errors': signalOf(['metrics', 'probe']) }
  world.carry({ by: 'alice', set: signal, kind: 'policy' }, quorum)
  const both = { sources: ['metrics', 'probe'] }
  const first = world.carry({ by: 'alice', set: { '/watched/a': 1 } }, quorum)
  world.tick(second)
  world.detect('detector-1', first.changeId)
  world.detect('detector-1', first.changeId)
  world.detect('detector-2', first.changeId)
  world.tick(2 * minute)
  world.detect('detector-3', first.changeId, both)
  world.detect('detector-2', first.changeId, both)
  const frozen = world.carry({ by: 'alice', set: { '/watched/b': 1 } }, quorum)
  world.propose({ by: 'bob', set: { '/watched/b': 2 } })
  world.detect('detector-1', frozen.changeId, { ...both, action: 'freeze' })
  world.detect('detector-2', frozen.changeId, { ...both, action: 'freeze' })
  world.tick(hour)
  world.askBack('dave', frozen.changeId)
  const off = { '/sys/cluster/automation': json('off') }
  world.carry({ by: 'alice', set: off, kind: 'node' }, quorum)
  const third = world.carry({ by: 'alice', set: { '/watched/c': 1 } }, quorum)
  for (const by of detectors) world.detect(by, third.changeId, both)
  world.askBack('dave', third.changeId)
}

/** One that people stand behind, one that is undone, and one that cannot be. */
function emergencies(world: World): void {
  const good = world.carry(emergency({ '/prod/good': 1 }), ['bob'])
  for (const by of ['dave', 'carol', 'erin']) world.decide('ratify', by, good.changeId)
  world.carry(emergency({ '/prod/undone': 1 }), ['bob'])
  world.carry(emergency({ '/prod/stands': 1 }), ['bob'])
  world.carry({ by: 'carol', set: { '/prod/stands': 2 } }, ['bob', 'dave'])
  world.tick(minute)
  world.tick(2 * day)
}

/** Approved, and a schema that came in between does not let it through before it is loosened. */
function barred(world: World): void {
  const only = (type: string): ProposeFields => ({
    ...{ by: 'alice', kind: 'schema' },
    set: { '/sys/schemas/types': json({ paths: ['/prod/typed'], schema: { type } }) },
  })
  const waits = world.propose({ by: 'alice', set: { '/prod/typed': 'a text' } })
  world.approve('bob', waits.changeId)
  world.carry(only('integer'), quorum)
  world.approve('carol', waits.changeId)
  world.tick(minute)
  world.tick(minute)
  world.carry(only('string'), quorum)
  world.tick(minute)
}

/** What level 7 answers otherwise. */
function later(world: World): void {
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ] as const
  world.propose({ by: 'alice', set: { '/watched/d': 1 }, stages })
  const waits = world.carry({ by: 'alice', set: { '/watched/d': 2 } }, quorum)
  const next = world.propose({ by: 'alice', set: { '/watched/d': 3 } })
  for (const by of quorum) world.approve(by, next.changeId)
  world.propose({ by: 'alice', set: { '/prod/after': 1 }, dependsOn: [waits.changeId] })
  world.tick(minute)
  world.tick(20 * minute)
  world.tick(minute)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/level-6.ndjson', recordLevelSix())
