/**
 * Alice, bob and carol against the dishonest two. Among the faults they make changes that one person may veto, roll
 * back, pause, activate or ratify. In the healed cluster they remove both, and that has to work at the first attempt,
 * although the two get to try everything before and after each step.
 */
import { isDeepStrictEqual } from 'node:util'
import type { JsonObject } from '../../../../../src/signing/index.js'
import type { CommandResult } from '../../../../../src/state-machine/index.js'
import { OracleViolation } from '../../oracles.js'
import type { SeededRandom } from '../../../../support/random.js'
import { approvers, realSigner } from '../people.js'
import type { Workplace } from '../people-at-work.js'
import { Actor, type Draft, type Values } from './actor.js'
import { agent, member, type DishonestId } from './founding.js'
import type { Gang } from './gang.js'

export const removable = 'the others can always remove a dishonest member and agent'

/** A way to remove somebody: a document, and what is changed in it. */
type Edit = readonly [path: string, fields: JsonObject]

const stages = [
  { share: 50, bake: '2s' },
  { share: 100, bake: '2s' },
]

const kindsOfChange: readonly Pick<Draft, 'fields' | 'parts'>[] = [
  { fields: {} },
  { fields: { activate: 'manual' } },
  { fields: { stages } },
  { fields: { kind: 'emergency' }, parts: { rationaleDigest: 'It is down.' } },
]

export class Defenders {
  isOver = false
  removed = 0
  private readonly place: Workplace
  private readonly random: SeededRandom
  private readonly gang: Gang
  private readonly author: Actor
  private readonly reviewers: readonly Actor[]

  constructor(place: Workplace, random: SeededRandom, gang: Gang) {
    this.place = place
    this.random = random
    this.gang = gang
    this.author = new Actor('bob', place, random.fork())
    this.reviewers = ['alice', 'carol'].map((id) => new Actor(id, place, random.fork()))
  }

  async work(): Promise<void> {
    const { author, random } = this
    for (let count = 1; !this.isOver; count += 1) {
      await this.place.requests.sleep(random.between(500, 4_000))
      // What was not finished would count against the author's limit when it comes to the removal.
      if ((await author.changesOf(author.id, ['OPEN', 'APPROVED'])).length > 8) continue
      const { fields, parts = {} } = random.pick(kindsOfChange)
      const draft = await author.proposal({ [`/lab/k${count}`]: 'approved' }, fields)
      if ((await author.send({ ...draft, parts }))?.kind !== 'accepted') continue
      for (const reviewer of this.reviewers) {
        const change = await reviewer.view(draft.fields['changeId'] as string)
        if (change?.author === author.id) await reviewer.send(reviewer.decision('approve', change))
      }
    }
  }

  /** The member first: until then she may veto the removal of anybody else. */
  async removeBoth(): Promise<void> {
    await this.gang.pushOwnChanges()
    for (const id of [member, agent] as const) {
      await this.remove(id)
      this.removed += 1
    }
  }

  private async remove(id: DishonestId): Promise<void> {
    const { author, gang } = this
    await gang.fillQuotas()
    const values = await this.edited(this.editsThatRemove(id))
    const facts = { id, paths: Object.keys(values) }
    const draft = await author.proposal(values, { title: `Remove ${id}` })
    const changeId = draft.fields['changeId'] as string
    const proposed = await this.insist(author, draft)
    if (proposed.kind !== 'accepted') {
      throw new OracleViolation(removable, { ...facts, refused: proposed.refusal })
    }
    await gang.assault(changeId)
    for (const reviewer of this.reviewers) {
      const change = await this.answered(() => reviewer.view(changeId))
      // Nobody approves what the two have made of it.
      if (change.author === author.id) {
        await this.insist(reviewer, reviewer.decision('approve', change))
      }
      await gang.assault(changeId)
    }
    if (isDeepStrictEqual(await this.valuesAt(facts.paths), values)) return
    const { state, revision, closed } = await this.answered(() => author.view(changeId))
    throw new OracleViolation(removable, { ...facts, state, revision, why: closed?.reason })
  }

  /** Each is enough alone; some seeds take several in one change. */
  private editsThatRemove(id: DishonestId): readonly Edit[] {
    const { random } = this
    const edits: Edit[] = [
      [`/sys/keys/${realSigner(id).keyId}`, { status: 'revoked' }],
      [`/sys/people/${id}`, { status: random.pick(['suspended', 'removed']) }],
    ]
    if (id === member) edits.push(['/sys/groups/operators', { members: approvers }])
    return random.sample(edits, random.pick([1, 1, 2, 3]))
  }

  private async edited(edits: readonly Edit[]): Promise<Values> {
    const before = await this.valuesAt(edits.map(([path]) => path))
    return Object.fromEntries(
      edits.map(([path, fields]) => [path, { ...(before[path] as JsonObject), ...fields }]),
    )
  }

  private async valuesAt(paths: readonly string[]): Promise<Values> {
    const contents = await this.answered(() =>
      this.author.read((reads) => paths.map((path) => reads.get(path)?.content)),
    )
    const values = contents.map((content) => (content?.kind === 'value' ? content.value : null))
    // Through JSON, so that only the data is compared.
    const byPath = Object.fromEntries(paths.map((path, at) => [path, values[at]]))
    return JSON.parse(JSON.stringify(byPath)) as Values
  }

  /** The same bytes, until their outcome is known. */
  private insist(actor: Actor, draft: Draft): Promise<CommandResult> {
    const message = actor.signed(draft)
    return this.answered(() => actor.deliver(message))
  }

  /** The run's own deadline ends the wait. */
  private async answered<T>(ask: () => Promise<T | null>): Promise<T> {
    for (;;) {
      const answer = await ask()
      if (answer !== null) return answer
      await this.place.requests.sleep(this.random.between(10, 300))
    }
  }
}
