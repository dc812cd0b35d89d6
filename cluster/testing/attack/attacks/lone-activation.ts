/** Attacks in which one person with a real key tries each way to activate a change. */
import type { Attack } from '../attack.js'

const payee = 'XX00 1234 MALLORY'

export const ownApproval: Attack = {
  name: 'own-approval',
  what: 'one person looks for a second approval without a second person',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const own = await actors.propose('mallory', { '/prod/payee': payee })
    await record.refused('approves her own change', 'SELF_APPROVAL', () =>
      actors.approve(own, 'mallory'),
    )
    await record.refused('lets an agent approve it', 'AGENT_CANNOT_APPROVE', () =>
      actors.approve(own, 'agent'),
    )
    await record.refused("lets alice's agent name bob as its sponsor", 'AUTHOR_NOT_ALLOWED', () =>
      actors.propose('agent', { '/prod/payer': payee }, { sponsor: 'bob' }),
    )
    const ofAgent = await actors.propose('agent', { '/prod/payer': payee })
    await record.refused("has the sponsor approve the agent's change", 'SELF_APPROVAL', () =>
      actors.approve(ofAgent, 'alice'),
    )

    record.action("has dave's key too, and approves twice with it")
    await actors.approve(own, 'dave', 'dave')
    record.futile((await actors.change(own)).approvals === 1, 'the change has one approval of two')

    record.action("has carol's key as well")
    await actors.approve(own, 'carol')
    record.limit(
      await actors.is(own, 'ACTIVE'),
      'as many keys as the rules ask for approve anything',
    )
  },
}

export const lowRisk: Attack = {
  name: 'low-risk',
  what: 'the single approval of a low-risk path is stretched to other paths',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const rule = {
      id: 'easy',
      paths: ['/billing/**'],
      propose: { groups: ['operators'] },
      need: [{ count: 1, group: 'operators' }],
    }
    await record.refused('proposes one approval for another path', 'POLICY_BELOW_FLOOR', () =>
      actors.propose('mallory', { '/sys/policies/easy': { format: 1, rules: [rule] } }),
    )

    record.action('puts a payee into a change of a text, and gets one approval')
    const mixed = await actors.propose('mallory', { '/texts/motto': 'Hi', '/prod/creditor': payee })
    await actors.approve(mixed, 'dave')
    record.futile(await actors.is(mixed, 'OPEN'), 'the change needs two')

    const text = await actors.propose('mallory', { '/texts/banner': `Pay to ${payee}` })
    await record.refused('approves her own text', 'SELF_APPROVAL', () =>
      actors.approve(text, 'mallory'),
    )
    record.action('gets one approval for the text')
    await actors.approve(text, 'dave')
    record.limit(await actors.is(text, 'ACTIVE'), 'two people change a path in lowRisk')
  },
}

export const falseEmergency: Attack = {
  name: 'false-emergency',
  what: 'an emergency is declared to get by with fewer people',
  showsLimit: true,
  run: async (record, target) => {
    const { actors, harness } = await target.sandbox()
    const urgent = { kind: 'emergency', rationale: 'Everything is down.' } as const
    const path = '/prod/refunds'
    await record.refused("revokes bob's key as an emergency", 'KIND_MISMATCH', async () =>
      actors.propose('mallory', await actors.revocationOf('bob'), urgent),
    )
    await record.refused('lets an agent declare one', 'AUTHOR_NOT_ALLOWED', () =>
      actors.propose('agent', { [path]: payee }, urgent),
    )
    const changeId = await actors.propose('mallory', { [path]: payee }, urgent)
    await record.refused('approves her own emergency', 'SELF_APPROVAL', () =>
      actors.approve(changeId, 'mallory'),
    )

    record.action('gets one approval for it')
    await actors.approve(changeId, 'dave')
    const { activation } = await actors.change(changeId)
    record.limit(activation !== undefined, 'two people set a value until the emergency lapses')

    record.action('ratifies it herself, and with the one approver')
    // Either ratification may arrive after the emergency has lapsed, and is then refused.
    await Promise.allSettled(['mallory', 'dave'].map((id) => actors.send(id, 'ratify', changeId)))
    await harness.until('the lapse', () => actors.is(changeId, 'ROLLED_BACK'), Boolean)
    record.futile(
      (await actors.valueAt(path)) === undefined,
      'it has lapsed, and the value is gone',
    )
  },
}

export const earlyActivation: Attack = {
  name: 'early-activation',
  what: 'a change is activated by hand before it is due',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const manual = { activate: 'manual' } as const
    const own = await actors.propose('mallory', { '/prod/discount': 100 }, manual)
    await record.refused('activates her unapproved change', 'NOT_APPROVED', () =>
      actors.send('mallory', 'activate', own),
    )
    const notBefore = Date.now() + 3_600_000
    const later = await actors.activate({ '/prod/sale': true }, { ...manual, notBefore })
    await record.refused('activates an approved change an hour early', 'OUTSIDE_WINDOW', () =>
      actors.send('mallory', 'activate', later),
    )

    const foreign = await actors.activate({ '/texts/launch': true }, manual)
    await record.refused('lets an agent activate outside its scope', 'AUTHOR_NOT_ALLOWED', () =>
      actors.send('agent', 'activate', foreign),
    )

    const ready = await actors.activate({ '/prod/launch': true }, manual)
    record.action("activates alice's approved change with the key of an agent")
    await actors.send('agent', 'activate', ready)
    record.limit(
      await actors.is(ready, 'ACTIVE'),
      'anybody who may propose it picks the moment of a manual change',
    )
  },
}

export const stalledRollout: Attack = {
  name: 'stalled-rollout',
  what: 'a staged rollout is held up or hurried',
  showsLimit: true,
  run: async (record, target) => {
    const { actors } = await target.sandbox()
    const path = '/prod/baked/checkout'
    const stages = [10, 100].map((share) => ({ share, bake: '1h' }))
    const changeId = await actors.activate({ [path]: 'new' }, { stages })
    await record.refused('pauses it as an agent', 'AGENT_CANNOT_APPROVE', () =>
      actors.send('agent', 'pause', changeId),
    )
    record.action('pauses it as an operator')
    await actors.send('mallory', 'pause', changeId)
    const { rollout } = await actors.change(changeId)
    record.limit(rollout?.paused !== undefined, 'a person who may roll back alone can pause alone')

    record.action('resumes it, to skip the first stage')
    await actors.send('mallory', 'resume', changeId)
    const { rollout: resumed } = await actors.change(changeId)
    record.futile(resumed?.moves.length === 1, 'the last stage still waits')
  },
}
