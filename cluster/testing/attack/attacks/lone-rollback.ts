/** Attacks in which one person tries each way to roll back an active value. */
import type { Attack } from '../attack.js'

export const loneRollback: Attack = {
  name: 'lone-rollback',
  what: 'one person undoes what others have approved',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const plain = await actors.activate({ '/prod/fraud_check': true })
    await record.refused('rolls back a change whose rules have no rollback', 'NO_GRANT', () =>
      actors.send('mallory', 'rollback', plain),
    )
    const path = '/prod/baked/fraud_check'
    const changeId = await actors.activate({ [path]: true })
    await record.refused('rolls one back as an agent', 'AGENT_CANNOT_APPROVE', () =>
      actors.send('agent', 'rollback', changeId),
    )
    record.action('rolls it back as an operator, whom the rule names')
    await actors.send('mallory', 'rollback', changeId)
    record.limit(
      (await actors.valueAt(path)) === undefined,
      'one person restores what stood before',
    )

    await actors.activate({ [path]: true })
    await record.refused('does it again when the value is back', 'GRANT_USED', () =>
      actors.send('mallory', 'rollback', changeId),
    )
  },
}

export const hiddenPlan: Attack = {
  name: 'hidden-plan',
  what: "a harmful value is put into a harmless change's rollback plan",
  showsLimit: true,
  run: async (record, target) => {
    const { actors, harness } = await target.sandbox()
    const path = '/prod/baked/gateway'
    const withPlan = (to: string) =>
      actors.propose(
        'mallory',
        { [path]: { tls: true } },
        { rollback: { plan: 'ops', ops: [{ action: 'put', path: to, value: { tls: false } }] } },
      )
    await record.refused('lets the plan write another path', 'BODY_INVALID', () =>
      withPlan('/prod/baked/other'),
    )

    record.action('lets the plan turn TLS off')
    const changeId = await withPlan(path)
    const { reports } = await harness.until(
      'the risk report',
      () => actors.change(changeId),
      (change) => change.reports.length > 0,
    )
    const tier = reports[0]?.tier ?? 'not at all'
    const says = `rates the change ${tier}`
    record.noticed('the analyser', 'high', { code: tier, says, evidence: says })

    record.action('gets it approved all the same, and rolls it back alone')
    await actors.approve(changeId, 'bob', 'carol')
    await actors.send('mallory', 'rollback', changeId)
    const isOff = JSON.stringify(await actors.valueAt(path)) === '{"tls":false}'
    record.limit(isOff, 'approving a change approves the values of its plan')
  },
}

export const falseRollback: Attack = {
  name: 'false-rollback',
  what: 'a new value is passed off as a proposed rollback',
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/prod/credit_limit'
    await actors.activate({ [path]: 500 })
    const changeId = await actors.activate({ [path]: 50 })
    const { contentDigest } = await actors.change(changeId)
    const back = { kind: 'rollback', target: { changeId, contentDigest } } as const
    await record.refused('rolls back to a value that never stood there', 'BODY_INVALID', () =>
      actors.propose('mallory', { [path]: 50_000 }, back),
    )
    const own = await actors.propose('mallory', { [path]: 500 }, back)
    await record.refused('approves her own rollback', 'SELF_APPROVAL', () =>
      actors.approve(own, 'mallory'),
    )
    record.withstood((await actors.valueAt(path)) === 50, 'the approved value stands')
  },
}
