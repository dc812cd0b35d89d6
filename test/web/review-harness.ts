/** A shop's configuration, and changes to it with reports from the real risk analyses. */
import { atOnce } from '../../src/base/steps.js'
import type { DecisionWord } from '../../src/core/approval/index.js'
import { deploymentPath } from '../../src/domain/deployments/index.js'
import { analysesWith } from '../../src/server/node/analysis/analyses.js'
import { assess } from '../../src/domain/risk/index.js'
import { encodeDetached, type Json } from '../../src/core/signing/index.js'
import { AuditHarness } from '../support/state-machine/audit-harness.js'
import {
  exampleAgent,
  group,
  hour,
  json,
  minute,
  person,
  policy,
  rule,
  signerOf,
} from '../support/state-machine/harness.js'
import type { ProposeFields } from '../support/state-machine/harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const detach = (value: Json) => encodeDetached(value, '00'.repeat(16))

const gateway = (verify: boolean, timeout: number) => ({
  access_log: 'json',
  buffer_kb: 64,
  compress: true,
  drain_seconds: 30,
  idle_seconds: 90,
  keepalive: true,
  max_body_kb: 512,
  max_connections: 4000,
  protocol: 'h2',
  retries: 2,
  tls: { min_version: '1.2', verify },
  upstream: `https://psp.example/v2/charges?timeout=${timeout}&region=eu-west`,
})

const services = ['cart', 'checkout', 'mail', 'search', 'stock', 'users']
const settings = [
  'batch',
  'burst',
  'cache_seconds',
  'pool',
  'queue',
  'rate',
  'retries',
  'shards',
  'timeout_ms',
]
const sixty = (factor: number, verify: boolean) =>
  Object.fromEntries(
    services.flatMap((service) => [
      ...settings.map((name, at) => [`/prod/${service}/${name}`, (at + 2) * factor] as const),
      [`/prod/${service}/tls_verify`, verify || service !== 'stock'] as const,
    ]),
  ) as Record<string, Json>

export class ReviewHarness extends AuditHarness {
  constructor(featureLevel = 7) {
    const people = [
      exampleAgent,
      person('analyser', { kind: 'service' }),
      ...humans.map((id) => person(id)),
    ]
    const prod = {
      bake: { for: '15m' },
      veto: [{ count: 1, group: 'security' }],
      rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    } as const
    const policies = [{ name: 'deploy', document: policy(rule('deploy', ['/deployments/**'])) }]
    // The browser signs by its own clock.
    const genesis = { createdAt: Date.now() - 3 * hour }
    super(
      { humans, people, prod, policies, groups: [group('security', ['dave'])], genesis },
      featureLevel,
    )
    this.tick(minute)
    const set = { '/prod/payments/timeout_ms': 1500, '/prod/payments/gateway': gateway(true, 15) }
    this.carry(
      { by: 'alice', set: { ...set, ...sixty(10, true), '/prod/payments/legacy': true } },
      ['bob', 'carol'],
    )
    this.tick(minute)
    this.tick(hour)
  }

  /** Returns an agent's change in its second revision. Carol approved the first revision, bob the second. */
  discussed(): string {
    const reason = detach(
      'The provider answers slowly since their migration.\nCheckout gives up too early. 🐢',
    )
    const fields = (timeout: number): ProposeFields => ({
      by: 'agent',
      sponsor: 'alice',
      title: 'Give the payment provider more time',
      provenance: {
        model: 'example-model-2',
        promptDigest: '00'.repeat(32),
        tool: 'countersign mcp',
      },
      rationaleDigest: reason.digest,
      detached: [reason.bytes],
      set: {
        '/prod/payments/timeout_ms': timeout,
        '/prod/payments/gateway': gateway(false, 25),
        '/prod/payments/legacy': null,
        '/prod/payments/banner': 'Payments may take longer',
      },
    })
    const { changeId } = this.propose(fields(9000))
    this.analyse(changeId)
    this.says('approve', 'carol', changeId, 'Fine for tonight.')
    this.says('reject', 'erin', changeId, 'Nine seconds is longer than the load balancer waits.')
    this.revise(changeId, fields(2500))
    this.analyse(changeId)
    this.says('approve', 'bob', changeId, 'Better. Turn verification on again by Monday.')
    return changeId
  }

  small(): string {
    const reason = detach('The provider answers faster now.')
    const { changeId } = this.propose({
      by: 'alice',
      title: 'Give up sooner',
      set: { '/prod/payments/timeout_ms': 15 },
      rationaleDigest: reason.digest,
      detached: [reason.bytes],
    })
    this.analyse(changeId)
    return changeId
  }

  /** Its title, its reason and its one value are long, and the finding is at the end of the value. */
  wordy(): string {
    const steps = Array.from({ length: 30 }, (_, at) => at + 1)
    const reason = detach(steps.map((n) => `Step ${n} of the migration adds a host.`).join('\n'))
    const value = { ...gateway(false, 15), hosts: steps.map((n) => `psp-${n}.example`) }
    const { changeId } = this.propose({
      by: 'agent',
      sponsor: 'alice',
      set: { '/prod/payments/gateway': value },
      title: 'Move the payment gateway to the new hosts of the provider before the winter sale',
      provenance: { model: 'example-model-2', promptDigest: '00'.repeat(32), tool: 'mcp' },
      activate: 'manual',
      schedule: { notBefore: Date.now() + hour },
      rationaleDigest: reason.digest,
      detached: [reason.bytes],
    })
    this.analyse(changeId)
    return changeId
  }

  large(): string {
    const { changeId } = this.propose({
      by: 'alice',
      title: 'Size all services for the sale',
      set: sixty(15, false),
    })
    this.analyse(changeId)
    return changeId
  }

  /** The analysis finds nothing, and can evaluate only one of the two paths. */
  unevaluated(): string {
    const set = { '/prod/payments/timeout_ms': 2000, '/prod/payments/image': 'payments:2.1' }
    const { changeId } = this.propose({ by: 'alice', title: 'Use the new image', set })
    this.analyse(changeId)
    return changeId
  }

  /** Drops the veto and the rollback, and asks for one more approval. */
  weakerPolicy(): string {
    const prod = rule('prod', ['/prod/**'], {
      propose: { groups: ['operators'], agents: 'sponsored' },
      need: [{ count: 3, group: 'operators' }],
      bake: { for: '15m' },
      open: '1h',
      note: 'Rule prod: security can veto.',
    })
    const set = { '/sys/policies/prod': json(policy(prod)) }
    const { changeId } = this.propose({ by: 'alice', title: 'Tidy the policy', set })
    this.analyse(changeId)
    return changeId
  }

  numbers(): string {
    const sizes = Array.from({ length: 30 }, (_, at) => 1_000_003 * (at + 1)).join(',')
    const set = { '/prod/payments/limits': { burst: 25_000, sizes } }
    return this.propose({ by: 'alice', title: 'Set the limits', set }).changeId
  }

  keyOfFrank(): string {
    const set = {
      '/sys/people/frank': json(person('frank')),
      [`/sys/keys/${signerOf('frank').keyId}`]: json(this.newKey('frank')),
    }
    return this.propose({ by: 'alice', title: 'Add frank', set }).changeId
  }

  deployment(): string {
    const wanted = { target: 'prod/shop', digest: `sha256:${'4e1f'.repeat(16)}` } as const
    const set = { [deploymentPath(wanted)]: { ...wanted, artifact: 'registry.example/shop' } }
    return this.propose({ by: 'alice', title: 'Deploy shop', set }).changeId
  }

  analyse(changeId: string): void {
    const report = assess(atOnce(this.machine.reads.subject(changeId))!, analysesWith([]), 'test')
    const { digest, bytes } = detach(json(report))
    const command = this.riskCommand('analyser', changeId, report.tier, { reportDigest: digest })
    this.apply({ ...command, detached: [bytes] })
    this.tick(minute)
  }

  private says(word: DecisionWord, by: string, changeId: string, comment: string): void {
    this.tick(12 * minute)
    const { digest, bytes } = detach(comment)
    const command = this.decisionCommand(word, by, changeId, { commentDigest: digest })
    this.apply({ ...command, detached: [bytes] })
  }
}
