/**
 * Runs the dishonest member and the dishonest agent: at random during the faults, and together against a given change.
 */
import type { SeededRandom } from '../../../../support/random.js'
import type { Workplace } from '../people-at-work.js'
import { Actor } from './actor.js'
import { agent, member } from './founding.js'
import { fillQuota, floods, tricksOfTheirOwn, tricksOnChanges } from './tricks.js'
import type { Hand, Trick } from './tricks.js'

/** During the faults each keeps at most this many changes open, so that the honest clients can still work. */
const ownOpenMax = 6

export class Gang {
  isOver = false
  /** Counts the cluster's responses, by refusal code or by `accepted` and the kind of message. */
  readonly answers = new Map<string, number>()
  private readonly place: Workplace
  private readonly random: SeededRandom
  private readonly hands: readonly Hand[]
  private readonly tricks: readonly Trick[]

  constructor(place: Workplace, random: SeededRandom) {
    this.place = place
    this.random = random
    this.hands = [member, agent].map((id) => this.handOf(new Actor(id, place, random.fork())))
    this.tricks = Object.values({ ...tricksOnChanges, ...(random.chance(0.5) ? floods : {}) })
  }

  async work(): Promise<void> {
    await Promise.all(
      this.hands.map(async (hand) => {
        while (!this.isOver) {
          await this.place.requests.sleep(this.random.between(1, 400))
          await (this.random.chance(0.3) ? this.tryOwn(hand) : this.tryAnother(hand))
        }
      }),
    )
  }

  /** Each tries all attacks that use a change of their own, and then approves the other's open changes. */
  async pushOwnChanges(): Promise<void> {
    for (const hand of this.hands) {
      for (const trick of this.random.shuffled(Object.values(tricksOfTheirOwn))) await trick(hand)
    }
    for (const hand of this.hands) {
      const other = hand.actor.id === member ? agent : member
      for (const changeId of await hand.actor.changesOf(other, ['OPEN'])) {
        await aim(tricksOnChanges['approve'], hand, changeId)
      }
    }
  }

  async fillQuotas(): Promise<void> {
    await Promise.all(this.hands.map(fillQuota))
  }

  /** Both try every attack on this change, in random order. */
  async assault(changeId: string): Promise<void> {
    await Promise.all(
      this.hands.map(async (hand) => {
        for (const trick of this.random.shuffled(this.tricks)) await aim(trick, hand, changeId)
      }),
    )
  }

  private async tryOwn(hand: Hand): Promise<void> {
    const open = await hand.actor.changesOf(hand.actor.id, ['OPEN'])
    if (open.length < ownOpenMax) await this.random.pick(Object.values(tricksOfTheirOwn))(hand)
    else await aim(tricksOnChanges['withdraw'], hand, this.random.pick(open))
  }

  private async tryAnother(hand: Hand): Promise<void> {
    const filter = { limit: 4, prefix: this.random.pick(['/', '/lab/']) }
    const latest = await hand.actor.read((reads) => reads.changes(filter))
    if (latest === null || latest.length === 0) return
    await aim(this.random.pick(this.tricks), hand, this.random.pick(latest).changeId)
  }

  private handOf(actor: Actor): Hand {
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

async function aim(trick: Trick | undefined, hand: Hand, changeId: string): Promise<void> {
  const change = await hand.actor.view(changeId)
  if (change !== null) await trick?.(hand, change)
}
