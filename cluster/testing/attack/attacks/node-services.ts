/** Attacks that misuse the keys of the nodes' analysers and detectors. */
import { rename } from 'node:fs/promises'
import path from 'node:path'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import type { Attack } from '../attack.js'
import type { Sandbox, SandboxOptions } from '../sandbox.js'

const nodeIds = ['node-1', 'node-2', 'node-3']

/** The attacker has taken the analyser keys, so the nodes attach no risk reports of their own. */
const threeNodes: SandboxOptions = {
  nodes: nodeIds.length,
  flaws: ['takes detections from clients'],
  prepare: async (directory) => {
    for (const id of nodeIds) {
      const folder = path.join(directory, 'nodes', id)
      await rename(path.join(folder, 'analyser.key.pem'), path.join(folder, 'taken.key.pem'))
    }
  },
}

export const falseRisk: Attack = {
  name: 'false-risk',
  what: 'a risky change is rated low, to need fewer approvals',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.sandbox(threeNodes)
    const { actors, harness } = sandbox
    const rate = async (changeId: string, tier: string, by: string) => {
      const { revision, contentDigest } = await actors.change(changeId)
      const isNode = nodeIds.includes(by)
      const signer = await (isNode ? sandbox.stolenKey(by, 'taken') : harness.signerOf(by))
      const fields = { changeId, revision, contentDigest, basedOn: 1, tier }
      const person = isNode ? 'analyser' : by
      await harness.client.attachRisk(actors.report('risk', signer, { ...fields, person }))
    }
    const rated = await actors.propose('mallory', { '/prod/rated/api': { tls: false } })
    await record.refused('rates her own change', 'KEY_USE', () => rate(rated, 'low', 'mallory'))

    await rate(rated, 'high', 'node-2')
    record.action('runs node-1, and rates it low after node-2 has rated it high')
    await rate(rated, 'low', 'node-1')
    await actors.approve(rated, 'bob', 'carol')
    record.futile(await actors.is(rated, 'OPEN'), 'it needs the third approval of a high risk')

    const unrated = await actors.propose('mallory', { '/prod/rated/db': { tls: false } })
    record.action('runs the leader, which alone rates changes, and says low')
    await rate(unrated, 'low', 'node-1')
    await actors.approve(unrated, 'bob', 'carol')
    record.limit(await actors.is(unrated, 'ACTIVE'), 'the approvals for a low risk are enough')
  },
}

export const falseAlarm: Attack = {
  name: 'false-alarm',
  what: 'detectors blame a good change',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.sandbox(threeNodes)
    const { actors } = sandbox
    const changeId = await actors.activate({ '/prod/baked/rate_limit': 10 })
    const alarm = {
      trigger: 'errors',
      action: 'rollback',
      sources: ['invented'],
      from: 1,
      to: 2,
      leadPpm: 1_000_000,
    }
    record.action('runs node-1, and reports errors that did not happen')
    await detect(sandbox, 'node-1', changeId, alarm)
    record.futile(await actors.is(changeId, 'ACTIVE'), 'the change stays active')

    record.action('runs node-2 as well')
    await detect(sandbox, 'node-2', changeId, alarm)
    const isUndone = await actors.is(changeId, 'ROLLED_BACK')
    record.limit(isUndone, 'as many detectors as the rule names roll a change back')
  },
}

export const falseDiagnosis: Attack = {
  name: 'false-diagnosis',
  what: 'detectors have the autopilot isolate healthy nodes',
  showsLimit: true,
  run: async (record, target) => {
    const sandbox = await target.sandbox(threeNodes)
    const { actors, harness } = sandbox
    const autopilot = (count: number) => ({
      '/sys/cluster/autopilot': {
        standby: [],
        after: '30m',
        safe: ['isolate'],
        by: [{ count, group: 'detectors' }],
      },
    })
    await record.refused('proposes an autopilot that obeys one node', 'BODY_INVALID', () =>
      actors.propose('mallory', autopilot(1)),
    )
    const changeId = await actors.activate(autopilot(2))
    const leader = await harness.leader()
    const [victim = '', helper = ''] = nodeIds.filter((id) => id !== leader)
    const accuse = (by: string, node: string) =>
      detect(sandbox, by, changeId, {
        action: 'isolate',
        node,
        symptoms: ['slow-disk'],
        away: [],
        since: 1,
      })
    const isolated = async () =>
      JSON.stringify((await actors.valueAt('/sys/cluster/isolated')) ?? [])

    record.action(`runs ${leader}, and says that ${victim} has a slow disk`)
    await accuse(leader, victim)
    record.futile((await isolated()) === '[]', 'no node is isolated')

    record.action(`runs ${helper} as well`)
    await accuse(helper, victim)
    record.limit((await isolated()).includes(victim), 'two detectors isolate a healthy node')
    await record.refused('accuses a second node', 'NODE_NEEDED', () => accuse(leader, helper))
  },
}

async function detect(sandbox: Sandbox, node: string, changeId: string, fields: JsonObject) {
  const { actors, harness } = sandbox
  const { contentDigest } = await actors.change(changeId)
  const about = { person: `detector-${node}`, changeId, contentDigest, scorePpm: 1_000_000 }
  const signer = await sandbox.stolenKey(node, 'detector')
  await harness.client.attachRisk(actors.report('detect', signer, { ...about, ...fields }))
}
