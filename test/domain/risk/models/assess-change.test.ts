import t from 'tap'
import { assessChange, assessDeployment } from '../../../../src/domain/risk/models/index.js'
import type { PastChange, Subject } from '../../../../src/domain/risk/index.js'
import { integers } from '../planted.js'

const hour = 60 * 60 * 1000

/** Changes of one number each; those that multiply it end badly. */
function historyOf(count: number): PastChange[] {
  const draw = integers(3, 1000)
  return Array.from({ length: count }, (_, at) => {
    const isLeap = draw.next().value < 200
    const before = 100 + draw.next().value
    const path = `/prod/service-${draw.next().value % 5}/limit-${draw.next().value % 9}`
    return {
      changeId: String(at),
      author: `person-${draw.next().value % 4}`,
      activatedAt: at * 5 * hour,
      edits: [{ path, before, after: isLeap ? before * 50 : before + 1 }],
      outcome: isLeap ? 'blamed' : 'quiet',
    }
  })
}

function subject(after: number, history: readonly PastChange[]): Subject {
  return {
    changeId: 'new',
    title: 'Raise the limit',
    author: 'person-1',
    dependsOn: [],
    open: [],
    edits: [{ path: '/prod/service-1/limit-2', before: 200, after }],
    now: history.length * 5 * hour,
    configuration: { valueAt: () => undefined, under: () => [] },
    history,
  }
}

await t.test('a change like those that ended badly is thought risky, and it is said why', (t) => {
  const history = historyOf(350)
  const [small, leap] = [201, 10_000].map((after) => assessChange(subject(after, history)))
  t.ok(
    leap!.chancePpm > 400_000 && small!.chancePpm < 200_000,
    `${leap!.chancePpm}, ${small!.chancePpm}`,
  )
  t.ok(leap!.riskierThanPpm > 700_000)
  t.equal(leap!.reasons[0]?.feature, 'jump')
  t.ok(leap!.reasons[0]!.logOddsMilli > 0)
  t.equal(leap!.labels, 350)
  t.end()
})

await t.test(
  'the same history gives the same assessment; what is open yet teaches nothing',
  (t) => {
    const history = historyOf(60)
    const assessed = assessChange(subject(300, history))
    t.same(assessChange(subject(300, structuredClone(history))), assessed)
    const open = history.map((past): PastChange => ({ ...past, outcome: 'open' }))
    t.equal(assessChange(subject(300, open)).labels, 0)
    t.not(assessChange(subject(300, open)).modelDigest, assessed.modelDigest)
    // Reports on record name it: every build has to learn the same model from the same log.
    t.equal(assessed.modelDigest.slice(0, 16), '26f80beb218bbd38')
    t.end()
  },
)

await t.test('a first change is assessed by what changes of code have taught', (t) => {
  const { chancePpm, labels, riskierThanPpm } = assessChange(subject(201, []))
  t.ok(chancePpm > 0 && chancePpm < 1_000_000)
  t.same([labels, riskierThanPpm], [0, 0])
  t.end()
})

await t.test('code that adds much to files of many people is riskier to deploy', (t) => {
  const small = {
    services: 1,
    folders: 1,
    files: 1,
    spread: 0,
    added: 3,
    removed: 2,
    size: 300,
    restores: 0,
    authors: 2,
    idleDays: 90,
    revisions: 6,
    experience: 900,
    recentExperience: 40,
    localExperience: 80,
  }
  const large = { ...small, added: 900, files: 14, spread: 3, authors: 25, idleDays: 1 }
  const [low, high] = [small, large].map(assessDeployment)
  t.ok(high!.chancePpm > 3 * low!.chancePpm, `${high!.chancePpm}, ${low!.chancePpm}`)
  t.equal(high!.reasons[0]?.feature, 'added')
  t.equal(high!.reasons[0]?.valueMilli, 900_000)
  t.end()
})
