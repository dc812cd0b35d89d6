/** Attacks in which the holder of one key tries to block the work of the others. */
import type { Attack } from '../attack.js'

export const foreignChange: Attack = {
  name: 'foreign-change',
  what: "somebody else's change is revised, withdrawn or vetoed",
  showsLimit: true,
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    const path = '/prod/audit_trail'
    const changeId = await cast.propose('bob', { [path]: true })
    await cast.approve(changeId, 'carol')
    for (const person of ['mallory', 'agent']) {
      await record.refused(`revises it as ${person}`, 'NOT_AN_AUTHOR', () =>
        cast.revise(person, changeId, { [path]: false }),
      )
      await record.refused(`withdraws it as ${person}`, 'NOT_AN_AUTHOR', () =>
        cast.say(person, 'withdraw', changeId),
      )
    }
    record.withstood((await cast.change(changeId)).approvals === 1, "carol's approval stands")

    record.deed('rejects it as an operator, whom the rule gives a veto')
    await cast.say('mallory', 'reject', changeId)
    record.limit(await cast.is(changeId, 'REJECTED'), 'a veto of one closes the change')
  },
}

export const blockedRemoval: Attack = {
  name: 'blocked-removal',
  what: 'the thief of a key fights its revocation',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast, stage } = await target.newSandbox()
    const revocation = await cast.revocationOf('mallory')
    const frank = { id: 'frank', kind: 'human', displayName: 'Frank', status: 'active' }
    const bundled = await cast.propose('alice', { ...revocation, '/sys/people/frank': frank })
    record.deed('vetoes a change that revokes the key and also adds a person')
    await cast.say('mallory', 'reject', bundled)
    record.limit(await cast.is(bundled, 'REJECTED'), 'a veto counts unless the change only removes')

    const changeId = await cast.propose('alice', revocation)
    await record.refused('withdraws the plain revocation', 'NOT_AN_AUTHOR', () =>
      cast.say('mallory', 'withdraw', changeId),
    )
    await record.refused('revises it to the key of bob', 'NOT_AN_AUTHOR', async () =>
      cast.revise('mallory', changeId, await cast.revocationOf('bob')),
    )
    await record.refused('rejects it with a comment of 900 kB', 'TOO_LARGE', () =>
      cast.say('mallory', 'reject', changeId, { comment: 'No! '.repeat(225_000) }),
    )
    record.deed('vetoes it')
    await cast.say('mallory', 'reject', changeId)
    await cast.approve(changeId, 'bob', 'carol')
    record.futile(await cast.is(changeId, 'ACTIVE'), 'the key is revoked')

    const { refusals } = await stage.client.status()
    await record.refused('goes on writing with the revoked key', 'KEY_REVOKED', () =>
      cast.propose('mallory', { '/prod/ballast': 'x'.repeat(500_000) }),
    )
    const after = await stage.client.status()
    record.withstood(after.refusals === refusals, 'the log has nothing of it')
  },
}

export const reservedId: Attack = {
  name: 'reserved-id',
  what: 'a change takes the id that stands for a restore, to stop verified readers',
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    await record.refused('proposes a change with the id 000...0', 'BODY_INVALID', () =>
      cast.propose('mallory', { '/prod/zero': 0 }, { changeId: '0'.repeat(32) }),
    )
  },
}
