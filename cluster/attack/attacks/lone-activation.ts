/** Attacks in which one person with a real key tries each way to activate a change. */
import type { Attack } from '../attack.js'

const payee = 'XX00 1234 MALLORY'

export const ownApproval: Attack = {
  name: 'own-approval',
  what: 'one person looks for a second approval without a second person',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    const own = await cast.propose('mallory', { '/prod/payee': payee })
    await record.refused('approves her own change', 'SELF_APPROVAL', () =>
      cast.approve(own, 'mallory'),
    )
    await record.refused('lets an agent approve it', 'AGENT_CANNOT_APPROVE', () =>
      cast.approve(own, 'agent'),
    )
    const ofAgent = await cast.propose('agent', { '/prod/payer': payee }, { sponsor: 'mallory' })
    await record.refused('lets an agent propose for her, and approves', 'SELF_APPROVAL', () =>
      cast.approve(ofAgent, 'mallory'),
    )

    record.deed("has dave's key too, and approves twice with it")
    await cast.approve(own, 'dave', 'dave')
    record.futile((await cast.change(own)).approvals === 1, 'the change has one approval of two')

    record.deed("has carol's key as well")
    await cast.approve(own, 'carol')
    record.limit(await cast.is(own, 'ACTIVE'), 'as many keys as the rules ask for approve anything')
  },
}

export const lowRisk: Attack = {
  name: 'low-risk',
  what: 'the single approval of a low-risk path is stretched to other paths',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    const rule = {
      id: 'easy',
      paths: ['/billing/**'],
      propose: { groups: ['operators'] },
      need: [{ count: 1, group: 'operators' }],
    }
    await record.refused('proposes one approval for another path', 'POLICY_BELOW_FLOOR', () =>
      cast.propose('mallory', { '/sys/policies/easy': { format: 1, rules: [rule] } }),
    )

    record.deed('puts a payee into a change of a text, and gets one approval')
    const mixed = await cast.propose('mallory', { '/texts/motto': 'Hi', '/prod/creditor': payee })
    await cast.approve(mixed, 'dave')
    record.futile(await cast.is(mixed, 'OPEN'), 'the change needs two')

    const text = await cast.propose('mallory', { '/texts/banner': `Pay to ${payee}` })
    await record.refused('approves her own text', 'SELF_APPROVAL', () =>
      cast.approve(text, 'mallory'),
    )
    record.deed('gets one approval for the text')
    await cast.approve(text, 'dave')
    record.limit(await cast.is(text, 'ACTIVE'), 'two people change a path in lowRisk')
  },
}

export const falseEmergency: Attack = {
  name: 'false-emergency',
  what: 'an emergency is declared to get by with fewer people',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast, stage } = await target.sandbox()
    const urgent = { kind: 'emergency', rationale: 'Everything is down.' } as const
    const path = '/prod/refunds'
    await record.refused("revokes bob's key as an emergency", 'KIND_MISMATCH', async () =>
      cast.propose('mallory', await cast.revocationOf('bob'), urgent),
    )
    await record.refused('lets an agent declare one', 'AUTHOR_NOT_ALLOWED', () =>
      cast.propose('agent', { [path]: payee }, urgent),
    )
    const changeId = await cast.propose('mallory', { [path]: payee }, urgent)
    await record.refused('approves her own emergency', 'SELF_APPROVAL', () =>
      cast.approve(changeId, 'mallory'),
    )

    record.deed('gets one approval for it')
    await cast.approve(changeId, 'dave')
    const { activation } = await cast.change(changeId)
    record.limit(activation !== undefined, 'two people set a value until the emergency lapses')

    record.deed('ratifies it herself, and with the one approver')
    // Either ratification may arrive after the emergency has lapsed, and is then refused.
    await Promise.allSettled(['mallory', 'dave'].map((id) => cast.say(id, 'ratify', changeId)))
    await stage.until('the lapse', () => cast.is(changeId, 'ROLLED_BACK'), Boolean)
    record.futile((await cast.valueAt(path)) === undefined, 'it has lapsed, and the value is gone')
  },
}

export const earlyActivation: Attack = {
  name: 'early-activation',
  what: 'a change is activated by hand before it is due',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    const manual = { activate: 'manual' } as const
    const own = await cast.propose('mallory', { '/prod/discount': 100 }, manual)
    await record.refused('activates her unapproved change', 'NOT_APPROVED', () =>
      cast.say('mallory', 'activate', own),
    )
    const notBefore = Date.now() + 3_600_000
    const later = await cast.carry({ '/prod/sale': true }, { ...manual, notBefore })
    await record.refused('activates an approved change an hour early', 'OUTSIDE_WINDOW', () =>
      cast.say('mallory', 'activate', later),
    )

    const ready = await cast.carry({ '/prod/launch': true }, manual)
    record.deed("activates alice's approved change with the key of an agent")
    await cast.say('agent', 'activate', ready)
    record.limit(
      await cast.is(ready, 'ACTIVE'),
      'any active key picks the moment of a manual change',
    )
  },
}

export const stalledRollout: Attack = {
  name: 'stalled-rollout',
  what: 'a staged rollout is held up or hurried',
  showsLimit: true,
  stage: async (record, target) => {
    const { cast } = await target.sandbox()
    const path = '/prod/baked/checkout'
    const stages = [10, 100].map((share) => ({ share, bake: '1h' }))
    const changeId = await cast.carry({ [path]: 'new' }, { stages })
    await record.refused('pauses it as an agent', 'AGENT_CANNOT_APPROVE', () =>
      cast.say('agent', 'pause', changeId),
    )
    record.deed('pauses it as an operator')
    await cast.say('mallory', 'pause', changeId)
    const { rollout } = await cast.change(changeId)
    record.limit(rollout?.paused !== undefined, 'a person who may roll back alone can pause alone')

    record.deed('resumes it, to skip the first stage')
    await cast.say('mallory', 'resume', changeId)
    const { rollout: resumed } = await cast.change(changeId)
    record.futile(resumed?.moves.length === 1, 'the last stage still waits')
  },
}
