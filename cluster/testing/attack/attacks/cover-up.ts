/** Attacks with redactions. */
import type { Attack } from '../attack.js'
import type { Values } from '../actors.js'

const redactionOf = (changeId: string): Values => ({
  [`/sys/readers/redacted-${changeId}`]: {
    paths: [`/sys/changes/${changeId}`],
    people: [],
    groups: [],
  },
})

export const coverUp: Attack = {
  name: 'cover-up',
  what: 'one person uses a redaction to hide what she did',
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/prod/payout_account'
    const active = await actors.activate({ [path]: 'hers' })
    await record.refused('redacts a value that is in use', 'SPLITS_CHANGE', () =>
      actors.propose('mallory', redactionOf(active)),
    )
    const open = await actors.propose('mallory', { [path]: 'also hers' })
    await record.refused(
      'redacts her open change, so that nobody rejects it',
      'TRANSITION_NOT_ALLOWED',
      () => actors.propose('mallory', redactionOf(open)),
    )
    await actors.send('mallory', 'withdraw', open)
    const own = await actors.propose('mallory', redactionOf(open))
    await record.refused('approves her own redaction', 'SELF_APPROVAL', () =>
      actors.approve(own, 'mallory'),
    )
    record.withstood(
      (await actors.change(open)).author === 'mallory',
      'her change can still be read',
    )
    await actors.send('mallory', 'withdraw', own)
  },
}
