import t from 'tap'
import { approvalText, fieldText, ruleText } from '../../../src/base/refusals/approval-texts.js'
import { machineText, originText } from '../../../src/base/refusals/machine-texts.js'
import { missingApprovals, plainWords } from '../../../src/domain/wording/index.js'
import { rewordings } from '../../../src/domain/wording/plain-words.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { readRepositoryFile, repositoryFilesIn } from '../../support/repository.js'
import {
  day,
  hour,
  json,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
  type HarnessOptions,
} from '../../support/state-machine/harness.js'

const path = '/prod/payments/timeout_ms'
const newest: HarnessOptions = { genesis: { featureLevel: 9 } }
const withRollback: HarnessOptions = {
  ...newest,
  prod: {
    bake: { for: '1h', watch: ['errors'] },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
  },
}

const refused = ({ result }: Applied): string =>
  result?.kind === 'refused' ? result.refusal.message : 'not refused'

const blocked = (harness: StateMachineHarness, changeId: string): string =>
  harness.change(changeId).explanation.blocked.at(-1)?.message ?? 'not blocked'

const opened = (harness: StateMachineHarness): string => harness.propose({ by: 'alice' }).changeId
const active = (harness: StateMachineHarness): string =>
  harness.carry({ by: 'alice' }, ['bob', 'carol']).changeId

const withRule = (fields: Parameters<typeof rule>[2]) => (harness: StateMachineHarness) =>
  refused(
    harness.propose({
      by: 'alice',
      set: { '/sys/policies/new': json(policy(rule('r', ['/new/**'], fields))) },
    }),
  )

type Story = readonly [
  plain: string,
  play: (harness: StateMachineHarness) => string,
  options?: HarnessOptions,
]

const stories: readonly Story[] = [
  [
    'No policy covers /other/foo.',
    (w) => refused(w.propose({ by: 'alice', set: { '/other/foo': 1 } })),
  ],
  [
    `The key ${signerOf('dave').keyId.slice(0, 8)} is not registered in this cluster.`,
    (w) => refused(w.propose({ by: 'dave' })),
  ],
  [
    'alice cannot approve this: they wrote it, sponsor its author, or started the job that proposed it.',
    (w) => refused(w.approve('alice', opened(w))),
  ],
  [
    'agent is a pipeline or AI agent. Only humans can do this.',
    (w) => refused(w.approve('agent', opened(w))),
  ],
  [
    'agent may not propose changes to /sys/freezes/a (rule governance/governance). The rule does not allow pipelines or AI agents.',
    (w) =>
      refused(
        w.propose({
          by: 'agent',
          sponsor: 'alice',
          set: { '/sys/freezes/a': {} },
          provenance: { model: 'm', promptDigest: 'p', tool: 't' },
        }),
      ),
  ],
  [
    'The rules for the change have changed since it was reviewed.',
    (w) => refused(w.approve('bob', opened(w), { rulesDigest: '11'.repeat(32) })),
  ],
  [
    'The change has a new risk report since it was reviewed.',
    (w) => refused(w.approve('bob', opened(w), { riskDigest: '11'.repeat(32) })),
  ],
  [
    'The field `seen` must be the genesis head, not a checkpoint of size 5.',
    (w) => refused(w.approve('bob', opened(w), { seen: { size: 5, root: '11'.repeat(32) } })),
  ],
  ['Change 00000000 is ACTIVE.', (w) => refused(w.approve('bob', active(w)))],
  ['This change is activated automatically.', (w) => refused(w.activate('bob', opened(w)))],
  [
    `Somebody changed ${path} first.`,
    (w) => {
      const first = opened(w)
      active(w)
      return blocked(w, first)
    },
  ],
  [
    'It was not approved in time.',
    (w) => {
      const changeId = opened(w)
      w.tick()
      w.tick(4 * day)
      return blocked(w, changeId)
    },
  ],
  [
    'Waiting for these changes to be active: 00000000.',
    (w) =>
      blocked(w, w.propose({ by: 'bob', set: { '/prod/b': 1 }, dependsOn: [opened(w)] }).changeId),
  ],
  [
    'The change is scheduled for later.',
    (w) => blocked(w, w.propose({ by: 'bob', schedule: { notBefore: w.now + hour } }).changeId),
  ],
  [
    'Rule new/r requires too few approvals: 1. The minimum for its paths is 2.',
    withRule({ need: [{ count: 1, group: 'operators' }] }),
  ],
  [
    'Rule new/r needs more approvers than the group operators has when alice is the author or sponsor (at low risk).',
    withRule({ need: [{ count: 3, group: 'operators' }] }),
  ],
  [
    'Rule new/r needs more approvers than the group operators has.',
    withRule({ need: [{ count: 4, group: 'operators' }] }),
  ],
  [
    'previousDigest is required when revision is above 1, and not allowed otherwise',
    (w) => refused(w.propose({ by: 'alice', revision: 2 })),
  ],
  [
    'The cluster is at feature level 1. Level 5 is needed for messages of type rollback.',
    (w) => refused(w.askRollback('bob', active(w))),
    {},
  ],
  ['This change has no pre-approved rollback.', (w) => refused(w.askRollback('bob', active(w)))],
  [
    'Change 00000000 is OPEN, so there is nothing to roll back.',
    (w) => refused(w.askRollback('bob', opened(w))),
  ],
  [
    'A change with stages needs a pre-approved rollback of all its paths. Its rules do not allow one (`rollback`).',
    (w) => refused(w.propose({ by: 'alice', stages: [{ share: 100, bake: '1h' }] })),
  ],
  ['Change 00000000 has no stages.', (w) => refused(w.steer('pause', 'bob', active(w)))],
  [
    'Change 00000000 is not an emergency change.',
    (w) => refused(w.decide('ratify', 'bob', active(w))),
  ],
  [
    'Change 00000000 was already rolled back.',
    (w) => {
      const changeId = active(w)
      w.askRollback('bob', changeId)
      return refused(w.askRollback('carol', changeId))
    },
    withRollback,
  ],
  [
    'The pre-approved rollback of this change has expired.',
    (w) => {
      const changeId = active(w)
      w.tick()
      w.tick(2 * hour)
      return refused(w.askRollback('bob', changeId))
    },
    withRollback,
  ],
]

await t.test('what the state machine refuses, in plain words', (t) => {
  for (const [plain, play, options = newest] of stories) {
    const recorded = play(new StateMachineHarness(options))
    t.equal(plainWords(recorded), plain, recorded)
  }
  t.end()
})

await t.test('missing approvals are counted, also inside another message', (t) => {
  const harness = new StateMachineHarness()
  const missing = blocked(harness, opened(harness))
  t.not(plainWords(missing), missing)
  t.equal(plainWords(missing), missingApprovals(missing))
  t.equal(
    plainWords(`Nobody could approve this change to the end: ${missing}`),
    `Too few people can approve this change. ${plainWords(missing)}`,
  )
  t.end()
})

await t.test('no released recorded text has changed', (t) => {
  const released = readRepositoryFile('test/fixtures/recorded-texts.txt').trimEnd().split('\n')
  const current = new Set(rewordings.map(([recorded]) => recorded))
  t.same(
    released.filter((text) => !current.has(text)),
    [],
  )
  t.end()
})

await t.test('the source uses every recorded text, and each has its plain words', (t) => {
  const source = repositoryFilesIn('src/core/state-machine/', 'src/core/approval/')
    .map((file) => readRepositoryFile(file))
    .join('\n')
  const used = new Set(source.match(/\w+Text\.\w+/g))
  const tables = { approvalText, fieldText, machineText, originText, ruleText }
  const entries = Object.entries(tables).flatMap(([table, texts]) =>
    Object.keys(texts.templates).map((name) => `${table}.${name}`),
  )
  t.same(
    entries.filter((entry) => !used.has(entry)),
    [],
  )
  const templates = Object.values(tables).flatMap((texts) => Object.values<string>(texts.templates))
  t.same(
    templates.filter((text) => !rewordings.some(([recorded]) => recorded.includes(text))),
    [],
  )
  t.end()
})

await t.test('every row is reached, and plain words stay as they are', (t) => {
  const hash = 'ab'.repeat(32)
  const isHash = (name: string): boolean => ['id', 'ourId', 'ids'].includes(name)
  const filled = (text: string, digits: number): string =>
    text.replace(/\{(\w+)\}/g, (_, name: string) =>
      isHash(name) ? hash.slice(0, digits) : name === 'list' ? 'one, two' : `<${name}>`,
    )
  for (const [recorded, plain] of rewordings) {
    const names = (text: string): readonly string[] => text.match(/\{\w+\}/g) ?? []
    const unknown = names(plain).filter((name) => !names(recorded).includes(name))
    const shown = filled(plain, 8)
    t.same(
      [unknown, plainWords(filled(recorded, 64)), plainWords(shown)],
      [[], shown, shown],
      recorded,
    )
  }
  t.end()
})

await t.test('any other text comes back as it is', (t) => {
  const texts = [
    '',
    'The disk is full.',
    'The base has moved: /a.\nAnd more.',
    'genesis: '.repeat(1500),
    'x '.repeat(100_000),
  ]
  for (const text of texts) t.ok(plainWords(text) === text, text.slice(0, 30))
  t.equal(plainWords('The base has moved: /$&/{list}.'), 'Somebody changed /$&/{list} first.')
  t.end()
})
