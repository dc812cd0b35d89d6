/** A harness with a detector on each node, standby learners and an approved autopilot. */
import type { Autopilot } from '../../../src/core/approval/documents/autopilot.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import {
  encodeDetached,
  payloadType,
  signBody,
  type JsonObject,
} from '../../../src/core/signing/index.js'
import { day, exampleAgent, group, json, minute, nodeAt, person, signerOf } from './harness.js'
import { ReceiptHarness } from './receipt-harness.js'

const humans = ['alice', 'bob', 'carol']
export const quorum = ['bob', 'carol']

export const autopilot: Autopilot = {
  standby: ['standby-1'],
  after: '10m',
  by: [{ count: 2, group: 'detectors' }],
  safe: ['isolate', 'replace'],
}

export interface HealingOptions {
  readonly voters?: number
  readonly level?: number
  readonly autopilot?: Autopilot | null
}

export class HealingHarness extends ReceiptHarness {
  constructor({ voters = 3, level = 7, autopilot: document = autopilot }: HealingOptions = {}) {
    const ids = Array.from({ length: voters }, (_, at) => `node-${at + 1}`)
    const nodes = ids.map((id, at) => nodeAt(id, 7101 + at))
    const learners = [1, 2].map((n) => nodeAt(`standby-${n}`, 7200 + n, { role: 'learner' }))
    const detectors = [...ids, 'standby-1', 'standby-2'].map((id) =>
      person(`at-${id}`, { kind: 'service', node: id }),
    )
    const names = detectors.map(({ id }) => id)
    const people = [exampleAgent, ...humans.map((id) => person(id)), ...detectors]
    const genesis = { nodes: [...nodes, ...learners] }
    super({ humans, people, groups: [group('detectors', names)], genesis }, level)
    this.tick(minute)
    if (document !== null) this.setAutopilot(document)
  }

  setAutopilot(document: Autopilot): string {
    const set = { '/sys/cluster/autopilot': json(document) }
    return this.carry({ by: 'alice', set }, quorum).changeId
  }

  /** Applies a statement about `node` from the detector on `speaker`. The leader is node-1. */
  say(speaker: string, action: string, node: string, fields: JsonObject = {}): Applied {
    const person = `at-${speaker}`
    const signer = signerOf(person)
    const evidence = encodeDetached({ said: person }, '00'.repeat(16))
    const known = this.machine.reads.healing().autopilot
    const isReplacement = action === 'replace'
    const isUnhealthy = isReplacement || action === 'isolate'
    const body = {
      v: 1,
      clusterId: this.clusterId,
      person,
      keyId: signer.keyId,
      notAfter: this.machine.logTime + day,
      changeId: known?.changeId ?? '00'.repeat(16),
      contentDigest: known?.contentDigest ?? '00'.repeat(32),
      action,
      node,
      symptoms: isUnhealthy ? ['silent'] : [],
      away: isUnhealthy ? [node] : [],
      ...(isReplacement && { standby: 'standby-1', caughtUp: speaker === 'node-1' ? 'yes' : 'no' }),
      ...(action === 'review' && { outcome: 'worked' }),
      since: this.now,
      scorePpm: 900_000,
      evidenceDigest: evidence.digest,
      ...fields,
    }
    return this.submit(signBody(payloadType('detect'), body, signer), [evidence.bytes])
  }

  /** Applies the same statement from two detectors. */
  agree(action: string, node: string, fields: JsonObject = {}): Applied {
    const speakers = ['node-1', 'node-2', 'node-3'].filter((speaker) => speaker !== node)
    this.say(speakers[0] ?? '', action, node, fields)
    return this.say(speakers[1] ?? '', action, node, fields)
  }

  get isolated(): readonly string[] {
    return this.machine.reads.healing().isolated.map(({ node }) => node)
  }

  get voters(): readonly string[] {
    const { nodes } = this.machine.membership()
    return nodes.filter(({ role }) => role === 'voter').map(({ id }) => id)
  }
}
