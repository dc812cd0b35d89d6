/** The register says who sponsors an agent, whatever name a proposal has. */
import t from 'tap'
import { featureLevelPath } from '../../../src/core/approval/index.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import {
  exampleAgent,
  group,
  json,
  minute,
  outcome,
  person,
  type ProposeFields,
} from '../../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const provenance = { model: 'example', promptDigest: 'none', tool: 'test' }
const byAgent = (sponsor: string): ProposeFields => ({ by: 'agent', sponsor, provenance })

function harnessAt(level: number, owners = humans): AuditHarness {
  const people = [exampleAgent, ...humans.map((id) => person(id, { accounts: [`github:${id}`] }))]
  const prod = {
    propose: { groups: ['owners'], agents: 'sponsored' },
    veto: [{ count: 1, group: 'owners' }],
  } as const
  const harness = new AuditHarness(
    { humans, people, groups: [group('owners', owners)], prod },
    level,
  )
  harness.tick(minute)
  return harness
}

const tried = (harness: AuditHarness, fields: ProposeFields): string =>
  outcome(harness.apply(harness.proposeCommand(fields)))

await t.test('from level 16 an agent can neither borrow a right nor bar an approver', async (t) => {
  t.equal(tried(harnessAt(15, ['dave']), byAgent('dave')), 'OPEN')
  t.equal(tried(harnessAt(16, ['dave']), byAgent('dave')), 'AUTHOR_NOT_ALLOWED')
  t.equal(tried(harnessAt(16), byAgent('dave')), 'AUTHOR_NOT_ALLOWED')
  t.equal(tried(harnessAt(16), byAgent('alice')), 'OPEN')
})

await t.test(
  'a human can name only an author, as older clients do when they take a change over',
  async (t) => {
    const harness = harnessAt(16)
    t.equal(tried(harness, { by: 'bob', sponsor: 'dave' }), 'BODY_INVALID')
    const { changeId } = harness.propose({ ...byAgent('alice'), requestedBy: ['github:bob'] })
    t.equal(outcome(harness.revise(changeId, { by: 'bob', sponsor: 'alice' })), 'OPEN')
  },
)

await t.test(
  'the raise, and a new sponsor, void the changes that name somebody else',
  async (t) => {
    const harness = harnessAt(15)
    const ids = ['dave', 'alice'].map((sponsor) => harness.propose(byAgent(sponsor)).changeId)
    const states = (): readonly string[] => ids.map((id) => harness.state(id))
    harness.carry({ by: 'alice', kind: 'node', set: { [featureLevelPath]: 16 } }, quorum)
    t.same(states(), ['VOIDED', 'OPEN'])
    harness.carry(
      { by: 'alice', set: { '/sys/people/agent': json({ ...exampleAgent, sponsor: 'erin' }) } },
      quorum,
    )
    t.same(states(), ['VOIDED', 'VOIDED'])
    t.equal(tried(harness, byAgent('erin')), 'OPEN')
  },
)

await t.test(
  'a false requester keeps the veto, and the change needs as many approvals',
  async (t) => {
    const harness = harnessAt(16)
    const { changeId } = harness.propose({ ...byAgent('alice'), requestedBy: ['github:dave'] })
    t.equal(outcome(harness.approve('bob', changeId)), 'OPEN')
    t.equal(outcome(harness.reject('dave', changeId)), 'REJECTED')
    const requestedBy = ['github:carol', 'github:dave', 'github:erin']
    t.equal(tried(harness, { ...byAgent('alice'), requestedBy }), 'POLICY_UNSATISFIABLE')
  },
)
