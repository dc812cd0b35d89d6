/**
 * Random stories of everything that can write a value at feature level 6: changes, rollbacks, detectors, and the
 * schemas, services and policies that govern them.
 */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { genesisDocuments } from '../../../src/core/approval/index.js'
import type { Genesis, Op, ProposeBody } from '../../../src/core/approval/index.js'
import type { Machine } from '../../../src/domain/queries/machine.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import {
  canonicalText,
  detachedDigest,
  verifyStrict,
  type Json,
} from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { detectors, metricOf, watched } from './watched-changes.js'
import { exampleAgent, group, json, keyOf, minute, person, policy, rule } from './harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const paths = ['/prod/a', '/prod/b', '/prod/c'] as const

const service = (oneWay: readonly string[]) =>
  json({ name: 'shop', reads: ['/prod/**'], oneWay, calls: [] })
const keyOfErin = keyOf('erin').keyId

const governed: readonly Readonly<Record<string, Json>>[] = [
  { '/sys/policies/prod': json(policy(rule('prod', ['/prod/**'], watched))) },
  {
    '/sys/policies/prod': json(
      policy(rule('prod', ['/prod/**'], { ...watched, need: [{ count: 3, group: 'operators' }] })),
    ),
  },
  { '/sys/policies/prod': json(policy(rule('prod', ['/prod/**']))) },
  { '/sys/policies/quick': json(policy(rule('quick', ['/prod/**'], { kind: 'rollback' }))) },
  { '/sys/policies/quick': null },
  { '/sys/services/shop': service(['/prod/a']) },
  { '/sys/services/shop': service(['/prod/**']) },
  { '/sys/services/shop': null },
  { '/sys/signals/errors': metricOf(['east', 'west']) },
  { '/sys/signals/errors': null },
  { '/sys/schemas/a': json({ paths: ['/prod/**'], schema: { maximum: 3 } }) },
  { '/sys/schemas/a': json({ paths: ['/prod/a'], schema: { type: 'integer' } }) },
  { '/sys/schemas/a': null },
  { '/sys/people/erin': json(person('erin', { status: 'suspended' })) },
  { '/sys/people/erin': json(person('erin')) },
  { [`/sys/keys/${keyOfErin}`]: json(keyOf('erin', { uses: ['propose'] })) },
  { [`/sys/keys/${keyOfErin}`]: json(keyOf('erin')) },
  { '/sys/groups/oncall': json(group('oncall', ['bob', 'erin'])) },
  { '/sys/groups/oncall': json(group('oncall', ['dave', 'erin'])) },
  { '/sys/freezes/all': { paths: ['/**'], from: 0, until: 9e15, reason: 'x' } },
  {
    '/sys/freezes/all': { paths: ['/**'], from: 0, until: 9e15, reason: 'x', stops: ['rollback'] },
  },
  { '/sys/freezes/all': null },
  { '/sys/cluster/automation': 'off' },
  { '/sys/cluster/automation': 'on' },
]

const kindOf = (path: string): Partial<{ kind: 'policy' }> =>
  /^\/sys\/(services|signals)\//.test(path) ? { kind: 'policy' } : {}

type Move = readonly [what: string, a: number, b: number, c: number]
export const move: fc.Arbitrary<Move> = fc.tuple(
  fc.constantFrom(
    'change',
    'change',
    'change',
    'change',
    'ops',
    'govern',
    'govern',
    'govern',
    'inverse',
    'inverse',
    'approve',
    'ask',
    'ask',
    'detect',
    'detect',
    'freeze',
    'tick',
    'pass',
    'again',
  ),
  fc.nat({ max: 999 }),
  fc.nat({ max: 999 }),
  fc.nat({ max: 999 }),
)

/** A model of the allowed writes: the values of the signed revision, or the values before it. */
class WriteModel {
  readonly modes = new Set<string>()
  readonly #stands: Map<string, string>
  readonly #before = new Map<string, ReadonlyMap<string, string>>()

  constructor(genesis: Genesis) {
    const texts = genesisDocuments(genesis).map(
      ([path, value]) => [path, canonicalText(value)] as const,
    )
    this.#stands = new Map(texts)
  }

  /** Records the entry's writes. Returns a complaint if one of them was not approved. */
  take({ events }: Applied, bodyOf: (changeId: string) => Signed): string | undefined {
    for (const event of events) {
      if (event.kind !== 'activated') continue
      const { changeId, mode, counted } = event.activation
      this.modes.add(mode)
      const { ops, rollback } = bodyOf(changeId)
      const own = rollback?.ops ?? []
      const due = (path: string): string | undefined => {
        if (mode === 'freeze') return undefined
        if (mode !== 'rollback') return textOf(ops.find((op) => op.path === path))
        return own.length > 0
          ? textOf(own.find((op) => op.path === path))
          : (this.#before.get(changeId)?.get(path) ?? nothing)
      }
      const before = new Map<string, string>()
      for (const { path, content } of event.written) {
        const text = content.kind === 'value' ? canonicalText(content.value) : nothing
        const isFreeze = mode === 'freeze' && path === `/sys/freezes/detected-${changeId}`
        if (!isFreeze && text !== due(path)) return `${mode} wrote ${text} to ${path}`
        before.set(path, this.#stands.get(path) ?? nothing)
        this.#stands.set(path, text)
      }
      const people = new Set(counted.map(({ person: id }) => id))
      const isEnough =
        people.size >= 2 ||
        (mode === 'rollback' && ['dave', 'erin', 'bob'].some((id) => people.has(id)))
      if (!isEnough) return `${mode} by ${[...people].join()}`
      if (mode !== 'rollback' && mode !== 'freeze') this.#before.set(changeId, before)
    }
    return undefined
  }
}

const nothing = 'nothing'
type Signed = Pick<ProposeBody, 'ops' | 'rollback'>

const textOf = (op: Op | undefined): string =>
  op !== undefined && 'value' in op ? canonicalText(op.value) : nothing

export class Story {
  readonly harness: AuditHarness
  readonly changes: string[] = []
  readonly evidence = new Map<string, Uint8Array>()
  readonly book: WriteModel
  /**
   * A second machine, restored from the records of the first at some point. It must give the same results from then on.
   */
  twin: Machine | null = null

  constructor() {
    const people = [
      exampleAgent,
      ...humans.map((id) => person(id)),
      ...detectors.map((id) =>
        person(id, { kind: 'service', node: id.replace('detector', 'node') }),
      ),
    ]
    const groups = [group('oncall', ['dave', 'erin']), group('detectors', detectors)]
    this.harness = new AuditHarness(
      { humans, people, groups, prod: watched, governance: watched },
      6,
    )
    this.harness.tick(minute)
    this.book = new WriteModel(this.harness.genesis)
  }

  run(command: Parameters<AuditHarness['apply']>[0]): Applied {
    if (command.kind === 'submit')
      for (const part of command.detached) this.evidence.set(detachedDigest(part), part)
    const applied = this.harness.apply(command)
    if (this.twin !== null) {
      const other = this.twin.apply({ index: this.harness.index, term: 1, command }, verifyStrict)
      assert.deepEqual(other.result, applied.result)
      assert.equal(other.digest, applied.digest)
    }
    const wrong = this.book.take(applied, (changeId) => {
      const envelope = this.harness.change(changeId).revisions.at(-1)?.envelope
      return JSON.parse(new TextDecoder().decode(envelope?.body)) as Signed
    })
    assert.equal(wrong, undefined)
    return applied
  }

  play([what, a, b, c]: Move): void {
    const { harness, changes } = this
    const latest = (n: number) => changes.at(-1 - (n % 4)) ?? 'ee'.repeat(16)
    const propose = (
      fields: Parameters<AuditHarness['proposeCommand']>[0],
      approvers: readonly string[],
    ) => {
      const changeId = harness.newChangeId()
      changes.push(changeId)
      this.run(harness.proposeCommand({ ...fields, changeId }))
      for (const by of approvers) this.run(harness.decisionCommand('approve', by, changeId))
    }
    const some = humans.slice(1, 1 + (c % 4))
    switch (what) {
      case 'change':
      case 'ops': {
        const chosen = paths.filter((_, i) => ((a >> i) & 1) === 1)
        const set = Object.fromEntries(
          (chosen.length === 0 ? ['/prod/a'] : chosen).map((path, i) => {
            const value = ((b >> i) % 5) as Json
            return [path, value === 4 && harness.modRevision(path) > 0 ? null : value]
          }),
        )
        const path = Object.keys(set)[0] ?? ''
        const ops: Op[] = [
          b % 3 === 0 ? { action: 'delete', path } : { action: 'put', path, value: b % 6 },
        ]
        propose(
          { by: 'alice', set, ...(what === 'ops' && { rollback: { plan: 'ops', ops } }) },
          c % 3 === 0 ? some : ['bob', 'carol', 'dave'],
        )
        break
      }
      case 'govern': {
        const set = governed[a % governed.length] ?? {}
        propose(
          { by: 'alice', set, ...kindOf(Object.keys(set)[0] ?? '') },
          c % 3 === 0 ? some : ['bob', 'carol', 'dave'],
        )
        break
      }
      case 'inverse': {
        const changeId = latest(a)
        const view = harness.machine.reads.change(changeId)
        if (view?.activation === undefined) break
        const ops = view.activation.written.flatMap(
          ({ path, previousModRevision }): readonly Op[] => {
            const row = harness.machine.reads
              .history(path, { limit: 100 })
              .find(({ modRevision }) => modRevision === previousModRevision)
            const content = row?.content
            return [
              content?.kind === 'value'
                ? { action: 'put', path, value: content.value }
                : { action: 'delete', path },
            ]
          },
        )
        propose(
          {
            by: 'bob',
            kind: 'rollback',
            target: { changeId, contentDigest: view.contentDigest },
            ops,
          },
          ['alice', 'carol', 'dave'],
        )
        break
      }
      case 'approve':
        this.run(harness.decisionCommand('approve', humans[b % 5] ?? '', latest(a)))
        break
      case 'ask':
        this.run(harness.actionCommand('rollback', ['dave', 'erin', 'bob'][b % 3] ?? '', latest(a)))
        break
      case 'detect':
      case 'freeze':
        for (const by of detectors.slice(0, 1 + (b % 3))) {
          const sources = c % 2 === 0 ? ['east'] : ['east', 'west']
          this.run(
            harness.detectCommand(by, latest(a), {
              sources,
              action: what === 'detect' ? 'rollback' : 'freeze',
            }),
          )
        }
        break
      case 'tick':
        harness.now += minute
        this.run(harness.tickCommand())
        break
      case 'pass':
        harness.now += 20 * minute
        this.run(harness.tickCommand())
        harness.now += 20 * minute
        this.run(harness.tickCommand())
        break
      case 'again': {
        const command = harness.log[a % harness.log.length]
        if (command) this.run(command)
      }
    }
  }
}
