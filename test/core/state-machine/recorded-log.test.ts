// @integration
import t from 'tap'
import { features } from '../../../src/core/approval/bodies/features.js'
import { decodeGenesis } from '../../../src/core/approval/index.js'
import { createMachine } from '../../../src/domain/queries/machine.js'
import { recordClaimed } from './record-claimed-at-16.js'
import { otherClientData } from '../signing/client-data-forms.js'
import { recordEnded } from './record-ended-at-16.js'
import { recordHeld } from './record-held-at-16.js'
import { recordImports } from './record-imports-at-19.js'
import { recordLayers } from './record-layers-at-19.js'
import { recordLinked } from './record-linked-at-16.js'
import { recordFollowed } from './record-followed-at-19.js'
import { recordFederated } from './record-federated.js'
import { recordFirstValues } from './record-first-values-at-16.js'
import { recordFoundedAtFifteen } from './record-founded-at-15.js'
import { recordRatified } from './record-ratified-at-19.js'
import { recordRollbacks } from './record-rollbacks-at-19.js'
import { recordRoutine } from './record-routine-at-16.js'
import { recordTried } from './record-tried-at-16.js'
import { recordMoved } from './record-moved-at-16.js'
import { recordGate } from './record-gate-at-16.js'
import { recordLevelOne } from './record-level-1.js'
import { recordLevelTen, recordRefusedAtNine } from './record-level-10.js'
import { recordAcknowledged, recordLevelEleven } from './record-level-11.js'
import { recordLevelTwelve } from './record-level-12.js'
import { recordFiles, recordLevelThirteen } from './record-level-13.js'
import { recordLevelFourteen, recordZoned } from './record-level-14.js'
import { recordGuessed } from './record-guessed-at-16.js'
import { recordLevelFifteen } from './record-level-15.js'
import { recordLevelSixteen } from './record-level-16.js'
import { recordLevelTwo, recordRaised } from './record-level-2.js'
import { recordLevelThree } from './record-level-3.js'
import { recordLevelFour } from './record-level-4.js'
import { recordLevelFive } from './record-level-5.js'
import { recordLevelSix } from './record-level-6.js'
import { recordHealed, recordLevelSeven } from './record-level-7.js'
import { recordLevelNine } from './record-level-9.js'
import { recordReplaced } from './record-replaced-at-16.js'
import { recordChecked } from './record-checked-at-16.js'
import { recordMarked } from './record-marked-at-16.js'
import { recordParts } from './record-parts-at-16.js'
import { recordUndoneAtSixteen } from './record-undone-at-16.js'
import { recordSecrets } from './record-secrets-at-19.js'
import { recordUsual } from './record-usual-at-19.js'
import { recordWhole } from './record-whole-at-16.js'
import { applyLine, bytesOf, genesisOf, linesOf, replayed, textOf } from './recorded-logs.js'
import { recordFoundedWithLogin, recordLogin } from './record-login-at-18.js'
import { recordLevelEighteen, recordPrivateAtEighteen } from './record-level-18.js'
import { recordStandbys } from './record-standbys-at-19.js'
import { recordSteps } from './record-steps-at-19.js'
import { recordReporters } from './record-reporters-at-19.js'
import { recordLevelSeventeen } from './record-level-17.js'
import { recordFoundedAtSeventeen } from './record-founded-at-17.js'

const logs = {
  'level-1': recordLevelOne,
  'level-2': recordLevelTwo,
  'raised-to-2': recordRaised,
  'level-3': recordLevelThree,
  'level-4': recordLevelFour,
  'level-5': recordLevelFive,
  'level-6': recordLevelSix,
  'level-7': recordLevelSeven,
  'healed-at-7': recordHealed,
  'federated-at-8': recordFederated,
  'level-9': recordLevelNine,
  'level-10': recordLevelTen,
  'level-11': recordLevelEleven,
  'acknowledged-at-11': recordAcknowledged,
  'level-12': recordLevelTwelve,
  'level-13': recordLevelThirteen,
  'files-at-13': recordFiles,
  'level-14': recordLevelFourteen,
  'zoned-at-14': recordZoned,
  'whole-at-16': recordWhole,
  'founded-at-15': recordFoundedAtFifteen,
  'first-values-at-16': recordFirstValues,
  'level-15': recordLevelFifteen,
  'routine-at-16': recordRoutine,
  'tried-at-16': recordTried,
  'moved-at-16': recordMoved,
  'gate-at-16': recordGate,
  'guessed-at-16': recordGuessed,
  'level-16': recordLevelSixteen,
  'claimed-at-16': recordClaimed,
  'undone-at-16': recordUndoneAtSixteen,
  'refused-at-9': recordRefusedAtNine,
  'checked-at-16': recordChecked,
  'marked-at-16': recordMarked,
  'parts-at-16': recordParts,
  'replaced-at-16': recordReplaced,
  'ended-at-16': recordEnded,
  'linked-at-16': recordLinked,
  'held-at-16': recordHeld,
  'level-17': recordLevelSeventeen,
  'founded-at-17': recordFoundedAtSeventeen,
  'secrets-at-19': recordSecrets,
  'level-18': recordLevelEighteen,
  'private-at-18': recordPrivateAtEighteen,
  'login-at-18': recordLogin,
  'founded-with-login-at-18': recordFoundedWithLogin,
  'followed-at-19': recordFollowed,
  'ratified-at-19': recordRatified,
  'usual-at-19': recordUsual,
  'imports-at-19': recordImports,
  'reporters-at-19': recordReporters,
  'standbys-at-19': recordStandbys,
  'steps-at-19': recordSteps,
  'layers-at-19': recordLayers,
  'rollbacks-at-19': recordRollbacks,
} as const

for (const [name, record] of Object.entries(logs)) {
  await t.test(`the log ${name} gives the same state under this build`, async (t) => {
    const lines = linesOf(name)
    const machine = replayed(lines)
    const status = machine.status()
    t.equal(status.stateDigest, lines.at(-1)?.digest)
    t.equal(machine.recomputeDigest(), status.stateDigest)
  })
  await t.test(`the recorder writes that very ${name}`, async (t) => {
    t.equal(await record(), textOf(name))
  })
}

// Many older features cannot be switched off here, because tables copy their levels when they are loaded.
for (const [feature, level] of Object.entries(features).filter(([, level]) => level >= 15)) {
  await t.test(`a log of level ${level} needs the feature ${feature}`, async (t) => {
    // One log must need all of level 16. A feature that it lacks gets a chapter in level-16-chapters.ts.
    const names =
      level === 16
        ? ['whole-at-16']
        : Object.keys(logs).filter((name) => name.endsWith(`-${level}`))
    Object.assign(features, { [feature]: level + 1 })
    try {
      t.notOk(names.every(givesItsDigest))
    } finally {
      Object.assign(features, { [feature]: level })
    }
  })
}

await t.test('the story with files keeps its rules about secrets, and one layout', async (t) => {
  const machine = replayed(linesOf('files-at-13'))
  t.match(machine.status(), { changesByState: { ACTIVE: 3, OPEN: 0 }, refusals: 1 })
})

await t.test('the story of level 1 brings changes to every state', async (t) => {
  const lines = linesOf('level-1')
  const { ACTIVE, REJECTED, WITHDRAWN, EXPIRED, STALE, VOIDED } =
    replayed(lines).status().changesByState
  const counts = { ACTIVE, REJECTED, WITHDRAWN, EXPIRED, STALE, VOIDED }
  for (const [state, count] of Object.entries(counts)) t.ok(count > 0, state)
})

await t.test('the story with a zone activates its changes at 09:00 in Berlin', async (t) => {
  const { reads } = replayed(linesOf('zoned-at-14'))
  const times = reads
    .changes({ prefix: '/shop/', limit: 10 })
    .map(({ changeId }) => new Date(reads.milestones(changeId).activatedAt ?? 0).toISOString())
  t.strictSame(times.map((time) => time.slice(5, 16)).sort(), [
    '03-23T08:00',
    '03-30T07:00',
    '10-19T07:00',
    '10-26T08:00',
  ])
})

await t.test('that story accepts other client data only from level 14 on', async (t) => {
  const { reads } = replayed(linesOf('zoned-at-14'))
  const decisionsUnder = (prefix: string) =>
    reads.changes({ prefix, limit: 100 }).map((one) => reads.change(one.changeId)?.decisions.length)
  const each = (count: number) => Object.keys(otherClientData).map(() => count)
  t.strictSame(decisionsUnder('/prod/').reverse(), [...each(0), ...each(1), 0])
  t.strictSame(decisionsUnder('/sys/keys/'), [0, 2, 2, 2, 2], 'the phone was proposed once')
})

await t.test('the story with a login delays what widens it, and nothing else', async (t) => {
  const lines = linesOf('login-at-18')
  const { genesis, clusterId } = genesisOf(lines)
  const machine = createMachine(genesis, clusterId)
  const outcomes: string[] = []
  for (let index = 1; index < lines.length - 1; index++) {
    const { result, events } = applyLine(machine, lines, index)
    if (result?.kind === 'refused') outcomes.push(result.refusal.code)
    for (const event of events) {
      if (event.kind !== 'activated') continue
      const { changeId, mode } = event.activation
      const title = machine.reads.change(changeId)?.title ?? ''
      outcomes.push(`${title} ${mode === 'tick' ? 'after the delay' : 'at once'}`)
    }
  }
  t.strictSame(outcomes, [
    'Add after the delay',
    'Widen after the delay',
    'Narrow at once',
    'BODY_INVALID',
    'BODY_INVALID',
    'Join after the delay',
  ])
})

function givesItsDigest(name: string): boolean {
  const lines = linesOf(name)
  if (decodeGenesis(bytesOf(lines[0]?.genesis)).kind === 'refused') return false
  return replayed(lines).status().stateDigest === lines.at(-1)?.digest
}
