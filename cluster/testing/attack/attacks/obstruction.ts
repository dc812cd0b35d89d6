/** Attacks in which the holder of one key tries to block the work of the others. */
import type { Attack } from '../attack.js'

export const foreignChange: Attack = {
  name: 'foreign-change',
  what: "somebody else's change is revised, withdrawn or vetoed",
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/prod/audit_trail'
    const changeId = await actors.propose('bob', { [path]: true })
    await actors.approve(changeId, 'carol')
    for (const person of ['mallory', 'agent']) {
      await record.refused(`revises it as ${person}`, 'NOT_AN_AUTHOR', () =>
        actors.revise(person, changeId, { [path]: false }),
      )
      await record.refused(`withdraws it as ${person}`, 'NOT_AN_AUTHOR', () =>
        actors.send(person, 'withdraw', changeId),
      )
    }
    record.withstood((await actors.change(changeId)).approvals === 1, "carol's approval stands")

    record.action('rejects it as an operator, whom the rule gives a veto')
    await actors.send('mallory', 'reject', changeId)
    record.limit(await actors.is(changeId, 'REJECTED'), 'a veto of one closes the change')
  },
}

export const blockedRemoval: Attack = {
  name: 'blocked-removal',
  what: 'the thief of a key fights its revocation',
  showsLimit: true,
  run: async (record, target) => {
    const { actors, harness } = await target.newSandbox()
    const revocation = await actors.revocationOf('mallory')
    const frank = { id: 'frank', kind: 'human', displayName: 'Frank', status: 'active' }
    const bundled = await actors.propose('alice', { ...revocation, '/sys/people/frank': frank })
    record.action('vetoes a change that revokes the key and also adds a person')
    await actors.send('mallory', 'reject', bundled)
    record.limit(
      await actors.is(bundled, 'REJECTED'),
      'a veto counts unless the change only removes',
    )

    const changeId = await actors.propose('alice', revocation)
    await record.refused('withdraws the plain revocation', 'NOT_AN_AUTHOR', () =>
      actors.send('mallory', 'withdraw', changeId),
    )
    await record.refused('revises it to the key of bob', 'NOT_AN_AUTHOR', async () =>
      actors.revise('mallory', changeId, await actors.revocationOf('bob')),
    )
    await record.refused('rejects it with a comment of 900 kB', 'TOO_LARGE', () =>
      actors.send('mallory', 'reject', changeId, { comment: 'No! '.repeat(225_000) }),
    )
    record.action('vetoes it')
    await actors.send('mallory', 'reject', changeId)
    await actors.approve(changeId, 'bob', 'carol')
    record.futile(await actors.is(changeId, 'ACTIVE'), 'the key is revoked')

    // A risk report on a closed change is refused, and counted too. Reports go out in order, so none follows this one.
    const marker = await actors.propose('alice', { '/prod/marker': 1 })
    await harness.until(
      'the risk report',
      () => actors.change(marker),
      (change) => change.reports.length > 0,
    )
    const { refusals } = await harness.client.status()
    await record.refused('goes on writing with the revoked key', 'KEY_REVOKED', () =>
      actors.propose('mallory', { '/prod/ballast': 'x'.repeat(500_000) }),
    )
    const after = await harness.client.status()
    record.withstood(after.refusals === refusals, 'the log has nothing of it')
  },
}

export const reservedId: Attack = {
  name: 'reserved-id',
  what: 'a change takes the id that stands for a restore, to stop verified readers',
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    await record.refused('proposes a change with the id 000...0', 'BODY_INVALID', () =>
      actors.propose('mallory', { '/prod/zero': 0 }, { changeId: '0'.repeat(32) }),
    )
  },
}
