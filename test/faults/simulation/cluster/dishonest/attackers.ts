/**
 * Runs the dishonest member and the dishonest agent: at random during the faults, and together against a given change.
 */
import type { SeededRandom } from '../../../../support/random.js'
import type { ClientContext } from '../sim-client.js'
import { Actor } from './actor.js'
import { agent, member } from './genesis.js'
import { fillQuota, floods, attacksWithOwnChanges, attacksOnChanges } from './attacks.js'
import type { Attacker, Attack } from './attacks.js'

/** During the faults each keeps at most this many changes open, so that the honest clients can still work. */
const ownOpenMax = 6

export class Attackers {
  isOver = false
  /** Counts the cluster's responses, by refusal code or by `accepted` and the kind of message. */
  readonly answers = new Map<string, number>()
  private readonly context: ClientContext
  private readonly random: SeededRandom
  private readonly members: readonly Attacker[]
  private readonly attacks: readonly Attack[]

  constructor(context: ClientContext, random: SeededRandom) {
    this.context = context
    this.random = random
    this.members = [member, agent].map((id) =>
      this.attackerOf(new Actor(id, context, random.fork())),
    )
    this.attacks = Object.values({ ...attacksOnChanges, ...(random.chance(0.5) ? floods : {}) })
  }

  async work(): Promise<void> {
    await Promise.all(
      this.members.map(async (attacker) => {
        while (!this.isOver) {
          await this.context.requests.sleep(this.random.between(1, 400))
          await (this.random.chance(0.3) ? this.tryOwn(attacker) : this.tryAnother(attacker))
        }
      }),
    )
  }

  /** Each tries all attacks that use a change of their own, and then approves the other's open changes. */
  async pushOwnChanges(): Promise<void> {
    for (const attacker of this.members) {
      for (const attack of this.random.shuffled(Object.values(attacksWithOwnChanges)))
        await attack(attacker)
    }
    for (const attacker of this.members) {
      const other = attacker.actor.id === member ? agent : member
      for (const changeId of await attacker.actor.changesOf(other, ['OPEN'])) {
        await aim(attacksOnChanges['approve'], attacker, changeId)
      }
    }
  }

  async fillQuotas(): Promise<void> {
    await Promise.all(this.members.map(fillQuota))
  }

  /** Both try every attack on this change, in random order. */
  async assault(changeId: string): Promise<void> {
    await Promise.all(
      this.members.map(async (attacker) => {
        for (const attack of this.random.shuffled(this.attacks))
          await aim(attack, attacker, changeId)
      }),
    )
  }

  private async tryOwn(attacker: Attacker): Promise<void> {
    const open = await attacker.actor.changesOf(attacker.actor.id, ['OPEN'])
    if (open.length < ownOpenMax)
      await this.random.pick(Object.values(attacksWithOwnChanges))(attacker)
    else await aim(attacksOnChanges['withdraw'], attacker, this.random.pick(open))
  }

  private async tryAnother(attacker: Attacker): Promise<void> {
    const filter = { limit: 4, prefix: this.random.pick(['/', '/lab/']) }
    const latest = await attacker.actor.read((reads) => reads.changes(filter))
    if (latest === null || latest.length === 0) return
    await aim(this.random.pick(this.attacks), attacker, this.random.pick(latest).changeId)
  }

  private attackerOf(actor: Actor): Attacker {
    return {
      actor,
      send: async (draft) => {
        const result = await actor.send(draft)
        if (result === null) return false
        const answer = result.kind === 'accepted' ? `accepted ${draft.word}` : result.refusal.code
        this.answers.set(answer, (this.answers.get(answer) ?? 0) + 1)
        return result.kind === 'accepted'
      },
    }
  }
}

async function aim(
  attack: Attack | undefined,
  attacker: Attacker,
  changeId: string,
): Promise<void> {
  const change = await attacker.actor.view(changeId)
  if (change !== null) await attack?.(attacker, change)
}
