// @integration
/** Redactions and private clusters (feature level 18). */
import fc from 'fast-check'
import t from 'tap'
import { everyMember, privacy } from '../../../src/core/approval/index.js'
import { shownByReceipt } from '../../../src/domain/queries/index.js'
import { casesOf } from '../../support/property-seed.js'
import { minute, outcome } from '../../support/state-machine/harness.js'
import {
  redact,
  redactionOf,
  redactionStories,
  rewriteOf,
} from '../../support/state-machine/redaction-stories.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import {
  routineHarness,
  RoutineScene,
  twoStages,
} from '../../support/state-machine/routine-scene.js'

for (const [title, expected, play] of redactionStories) {
  await t.test(title, async (t) => {
    t.strictSame(play(new RoutineScene(routineHarness({ level: 18 }), 'shop')), expected)
  })
}

await t.test(
  'below level 18, no restriction names the members, and no deletion is repeated',
  async (t) => {
    const scene = new RoutineScene(routineHarness({ level: 17 }), 'shop')
    scene.set({ b: null })
    const propose = (fields: object): string =>
      outcome(scene.harness.propose({ by: 'alice', ...fields }))
    t.equal(propose({ kind: 'policy', set: { [privacy.path]: privacy.document } }), 'BODY_INVALID')
    t.equal(propose(rewriteOf(scene, ['/shop/b'])), 'NOTHING_TO_DELETE')
  },
)

await t.test(
  'opening a cluster or a change again is a weakening, and closing it is none',
  async (t) => {
    const scene = new RoutineScene(routineHarness({ level: 18 }), 'shop')
    const { harness } = scene
    const pasted = scene.set({ a: 'secret' })
    scene.set({ a: 2 }, { rollback: { plan: 'none' } })
    const isWeakening = (set: object): string | undefined =>
      harness.change(approved(harness, { kind: 'policy', set: { ...set } })).activation?.weakening
    for (const set of [{ [privacy.path]: privacy.document }, redactionOf(pasted).set ?? {}]) {
      const [path = ''] = Object.keys(set)
      t.strictSame([isWeakening(set), isWeakening({ [path]: null })], ['no', 'yes'], path)
    }
  },
)

await t.test('the members of a private cluster are all who are registered', async (t) => {
  const harness = routineHarness({ level: 18 })
  approved(harness, { kind: 'policy', set: { [privacy.path]: privacy.document } })
  const paths = ['/shop/a', '/sys/people/alice', '/sys/cluster/featureLevel']
  for (const [person, expected] of [
    ['dev', [true, true, true]],
    ['pipeline', [true, true, true]],
    ['runner', [true, true, true]],
    [everyMember, [true, true, true]],
    [null, [false, false, true]],
  ] as const)
    t.strictSame(paths.map(harness.machine.reads.filterFor(person).sees), expected, String(person))
})

const step = fc.record({
  kind: fc.constantFrom(
    'set',
    'set',
    'staged',
    'temporary',
    'emergency',
    'undo',
    'undo',
    'wait',
    'redact',
    'redact',
    'redact',
  ),
  names: fc.subarray(['a', 'b', 'c'], { minLength: 1 }),
  deletes: fc.boolean(),
  pick: fc.nat(),
})

await t.test(
  'in random histories, every value in use can be verified, and no redacted one is shown',
  async (t) => {
    let redactions = 0
    const property = fc.asyncProperty(
      fc.array(step, { minLength: 12, maxLength: 24 }),
      async (steps) => {
        const harness = routineHarness({ level: 18 })
        const scene = new RoutineScene(harness, 'shop')
        const { reads } = harness.machine
        const ids: string[] = []
        const redacted = new Set<string>()
        /** The changes that have signed each value. */
        const signers = new Map<unknown, string[]>()
        const carry = (fields: Parameters<typeof approved>[1]): void => {
          const proposed = harness.propose({ by: 'alice', ...fields })
          if (outcome(proposed) !== 'OPEN') return
          const { changeId } = proposed
          for (const by of fields.kind === 'emergency' ? ['bob'] : ['bob', 'carol'])
            harness.approve(by, changeId)
          ids.push(changeId)
          for (const value of Object.values(fields.set ?? {}))
            signers.set(value, [...(signers.get(value) ?? []), changeId])
        }
        for (const [at, { kind, names, deletes, pick }] of steps.entries()) {
          const set = scene.under(
            Object.fromEntries(
              names.map((name, i) => [name, deletes && i > 0 ? null : `word-${at}-${name}`]),
            ),
          )
          const chosen = ids.at(-1 - (pick % Math.min(ids.length, 4))) ?? ''
          if (kind === 'set') carry({ set })
          else if (kind === 'staged') carry({ set, stages: twoStages })
          else if (kind === 'temporary') carry({ set, lasts: '90m' })
          else if (kind === 'emergency') carry({ set, kind })
          else if (kind === 'wait') harness.tick(61 * minute)
          else if (chosen !== '' && kind === 'undo') scene.rollBack(chosen)
          else if (chosen !== '') {
            const { result } = reads.preview(
              harness.proposeCommand({ by: 'alice', ...redactionOf(chosen) }),
            )
            const needed =
              result.kind === 'refused' ? result.refusal.details?.['rewrite'] : undefined
            if (needed !== undefined) carry(rewriteOf(scene, needed as string[]))
            if (redact(scene, chosen) === 'ACTIVE') redacted.add(chosen)
          }
          harness.tick()
          harness.certify()

          const filter = reads.filterFor('alice')
          const hidden = [...signers].flatMap(([value, all]) =>
            typeof value === 'string' && all.every((id) => redacted.has(id)) ? value : [],
          )
          const refuteHidden = (text: string): void => {
            const found = hidden.find((word) => text.includes(word))
            if (found !== undefined) throw new Error(`${found} is shown after step ${at}`)
          }
          const paths = ['a', 'b', 'c'].map((name) => scene.at(name))
          const needed = paths.flatMap((path) => [
            reads.get(path),
            reads.get(path, 'tree'),
            reads.history(path, { limit: 1 })[0],
          ])
          for (const path of paths)
            refuteHidden(JSON.stringify(reads.history(path, { limit: 99 }).map(filter.past)))
          for (const id of redacted.size === 0
            ? []
            : ids.filter((one) => harness.change(one).activation)) {
            const receipt = await harness.receiptBytes(id, 'certified', true)
            const text = Buffer.from(receipt).toString()
            if (shownByReceipt(receipt).every((part) => filter.seesWhole(part)))
              refuteHidden(
                text + text.replace(/[\w+/]{40,}/g, (run) => Buffer.from(run, 'base64').toString()),
              )
            else if (needed.some((entry) => entry?.changeId === id))
              throw new Error(`a needed receipt is withheld after step ${at}`)
          }
        }
        redactions += redacted.size
      },
    )
    await fc.assert(property, { numRuns: casesOf(60), endOnFailure: true })
    t.ok(redactions > 10, `${redactions} redactions took effect`)
  },
)
