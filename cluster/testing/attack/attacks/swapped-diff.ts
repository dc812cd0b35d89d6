import { nextRevisionOf, type SignedMessage } from '../../../../src/client/api/index.js'
import { messageDigest } from '../../../../src/core/signing/index.js'
import type { Attack } from '../attack.js'
import { refusalOf } from '../notices.js'
import type { Target } from '../target.js'

const path = '/prod/payments/daily_limit_eur'

export const swappedDiff: Attack = {
  name: 'swapped-diff',
  what: 'approvers are shown a different diff than was proposed',
  run: async (record, target) => {
    const { harness, people, clusterId } = target
    const { client } = harness
    const changeId = await target.propose('alice', path, 9_000_000)
    const change = await target.change(changeId, 'carol')

    const harmless = people.propose('alice', { path, value: 90, modRevision: 0 }, { changeId })
    record.action('runs a node, and shows carol a limit of 90 where alice proposed 9000000')
    const refusal = await refusalOf(() =>
      people.approve('carol', showing(change, harmless.message)),
    )
    record.noticed("carol's client", 'CONTENT_MISMATCH', refusal)

    record.action(
      'also changes every fingerprint that the node reports, so that carol signs what she saw',
    )
    const digest = digestOf(harmless.message)
    const misled = people.approve('carol', showing(change, harmless.message, digest))
    record.noticed('the cluster', 'CONTENT_MISMATCH', await refusalOf(() => client.decide(misled)))

    const early = await target.approvalBy('bob', changeId)
    record.action('holds back what bob has signed until alice has revised the change')
    const next = nextRevisionOf(change, { clusterId })
    const put = { path, value: 99_000_000, modRevision: 0 }
    await client.propose(people.propose('alice', put, next).message)
    record.noticed('the cluster', 'WRONG_REVISION', await refusalOf(() => client.decide(early)))
    const { state, approvals } = await target.change(changeId, 'carol')
    record.withstood(state === 'OPEN' && approvals === 0, 'nobody has approved the revised change')
  },
}

type ChangeView = Awaited<ReturnType<Target['change']>>

/** Returns the change with another proposal in place of the real one. `claimed` replaces the content digest too. */
function showing(change: ChangeView, { envelope }: SignedMessage, claimed?: string): ChangeView {
  const contentDigest = claimed ?? change.contentDigest
  const revisions = change.revisions.map((revision) => ({ ...revision, envelope, contentDigest }))
  return { ...change, contentDigest, revisions }
}

const digestOf = ({ envelope }: SignedMessage) => messageDigest(envelope.type, envelope.body)
