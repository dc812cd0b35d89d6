/**
 * The honest users: alice, bob and carol. During the faults they make changes that a single user may veto, roll back,
 * pause, activate or ratify. Once the cluster has healed they remove both dishonest users. That must succeed at the
 * first attempt, although those two try every attack between the steps.
 */
import { isDeepStrictEqual } from 'node:util'
import type { JsonObject } from '../../../../../src/core/signing/index.js'
import type { CommandResult } from '../../../../../src/core/state-machine/index.js'
import { OracleViolation } from '../../oracles.js'
import type { SeededRandom } from '../../../../support/random.js'
import { approvers, realSigner } from '../people.js'
import type { ClientContext } from '../sim-client.js'
import { Actor, type Draft, type Values } from './actor.js'
import { agent, member, type DishonestId } from './genesis.js'
import type { Attackers } from './attackers.js'

export const removable = 'the others can always remove a dishonest member and agent'

/** One way to remove a user: the path of a document and the fields to change in it. */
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
  private readonly context: ClientContext
  private readonly random: SeededRandom
  private readonly attackers: Attackers
  private readonly author: Actor
  private readonly reviewers: readonly Actor[]

  constructor(context: ClientContext, random: SeededRandom, attackers: Attackers) {
    this.context = context
    this.random = random
    this.attackers = attackers
    this.author = new Actor('bob', context, random.fork())
    this.reviewers = ['alice', 'carol'].map((id) => new Actor(id, context, random.fork()))
  }

  async work(): Promise<void> {
    const { author, random } = this
    for (let count = 1; !this.isOver; count += 1) {
      await this.context.requests.sleep(random.between(500, 4_000))
      // Unfinished changes count against the author's limit, and could block the removal later.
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

  /** Removes the member first, because until then she can veto any other removal. */
  async removeBoth(): Promise<void> {
    await this.attackers.pushOwnChanges()
    for (const id of [member, agent] as const) {
      await this.remove(id)
      this.removed += 1
    }
  }

  private async remove(id: DishonestId): Promise<void> {
    const { author, attackers } = this
    await attackers.fillQuotas()
    const values = await this.edited(this.editsThatRemove(id))
    const facts = { id, paths: Object.keys(values) }
    const draft = await author.proposal(values, { title: `Remove ${id}` })
    const changeId = draft.fields['changeId'] as string
    const proposed = await this.insist(author, draft)
    if (proposed.kind !== 'accepted') {
      throw new OracleViolation(removable, { ...facts, refused: proposed.refusal })
    }
    await attackers.assault(changeId)
    for (const reviewer of this.reviewers) {
      const change = await this.answered(() => reviewer.view(changeId))
      // Reviewers do not approve a revision by one of the dishonest users.
      if (change.author === author.id) {
        await this.insist(reviewer, reviewer.decision('approve', change))
      }
      await attackers.assault(changeId)
    }
    if (isDeepStrictEqual(await this.valuesAt(facts.paths), values)) return
    const { state, revision, closed } = await this.answered(() => author.view(changeId))
    throw new OracleViolation(removable, { ...facts, state, revision, why: closed?.reason })
  }

  /** Each edit is sufficient alone. Some seeds combine several in one change. */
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
    // A round trip through JSON ensures that only the data is compared.
    const byPath = Object.fromEntries(paths.map((path, at) => [path, values[at]]))
    return JSON.parse(JSON.stringify(byPath)) as Values
  }

  /** Resends the same bytes until the outcome is known. */
  private insist(actor: Actor, draft: Draft): Promise<CommandResult> {
    const message = actor.signed(draft)
    return this.answered(() => actor.deliver(message))
  }

  /** Retries until there is an answer. Only the deadline of the run ends the wait. */
  private async answered<T>(ask: () => Promise<T | null>): Promise<T> {
    for (;;) {
      const answer = await ask()
      if (answer !== null) return answer
      await this.context.requests.sleep(this.random.between(10, 300))
    }
  }
}
