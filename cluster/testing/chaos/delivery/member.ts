/** What a careless member proposes. */
import type { Outcome } from '../../harness/process-cluster.js'
import type { SeededRandom } from '../seeded-random.js'
import { waitFor } from '../nemesis.js'
import { withinMs, type Service } from './service.js'
import type { Team } from './team.js'

/** `db` and `db_host` clash with `db/host`, which each service has. */
const awkwardNames = ['2FA_ISSUER', 'NODE_OPTIONS', 'db', 'db_host']
const notUtf8 = Uint8Array.of(0x30, 0x82, 0xff, 0xfe)

const set = ({ name }: Service, setting: string, value: string): string =>
  `--set=/prod/${name}/${setting}=${value}`

export class Member {
  readonly #team: Team
  readonly #services: readonly Service[]
  readonly #random: SeededRandom
  /** The changes that may be rolled back, each with the text that only it has written. */
  readonly #active: { readonly changeId: string; readonly text: string }[] = []
  /** Called after each change that took effect. */
  readonly #check: () => Promise<void>
  /** The paths that may hold a value which their service cannot take. */
  readonly #dubious = new Set<string>()
  #texts = 0

  constructor(
    team: Team,
    services: readonly Service[],
    random: SeededRandom,
    check: () => Promise<void>,
  ) {
    this.#team = team
    this.#services = services
    this.#random = random
    this.#check = check
  }

  /** One change writes the first values of all services, as the import of a folder does. Returns its id. */
  async writeFirstValues(): Promise<string> {
    const values = this.#services.flatMap((one) =>
      ['limit', 'mode', 'db/host'].map((name) => set(one, name, 'first')),
    )
    const outcome = await this.#team.carry('propose', '--title=Import', ...values)
    if (!outcome.ok) throw new Error(outcome.error.message)
    return String(outcome.result['changeId'])
  }

  /** The restriction comes last, because a change whose values were written again cannot be rolled back. */
  async playRound(): Promise<void> {
    const random = this.#random
    const moves: readonly (() => Promise<unknown>)[] = [
      () => this.#writeAwkward(random.pick(['PROXY', 'db/host']), 'null'),
      () => this.#writeAwkward(random.pick(awkwardNames)),
      () => this.#seal(),
      () => this.#writeUsual(),
    ]
    for (const move of random.shuffled(moves)) await move()
    await this.#rollBack()
    await this.#restrict()
  }

  #someServices(): readonly Service[] {
    return this.#random.shuffled(this.#services).slice(0, this.#random.pick([1, 2, 3, 3]))
  }

  async #writeAwkward(name: string, value?: string): Promise<void> {
    const services = this.#someServices()
    for (const one of services) this.#dubious.add(`/prod/${one.name}/${name}`)
    await this.#write(services, (one, text) => [
      set(one, name, value ?? text),
      set(one, 'mode', text),
    ])
  }

  /** It must arrive, whatever is held back. */
  async #writeUsual(): Promise<void> {
    const written = await this.#write(this.#services, (one, text) => [set(one, 'limit', text)])
    for (const service of this.#services) {
      const text = written.get(service)
      await service.expect('lacks its new limit', ({ limit }) => limit === text)
    }
  }

  async #seal(): Promise<void> {
    const random = this.#random
    const service = random.pick(this.#services)
    const { name } = random.chance(0.4) ? service : random.pick(this.#services)
    const file = await (random.chance(0.4)
      ? this.#team.file('store.p12', notUtf8)
      : this.#team.file('token.txt', 'a token'))
    this.#dubious.add(`/prod/${service.name}/KEY`)
    await this.#write([service], () => [
      `--seal=/prod/${service.name}/KEY=${file}`,
      `--for=${name}`,
    ])
  }

  /** If one change for all is refused, each service gets its own. Returns the text that each has got. */
  async #write(
    services: readonly Service[],
    optionsOf: (service: Service, text: string) => readonly string[],
  ): Promise<ReadonlyMap<Service, string>> {
    const text = `text-${++this.#texts}`
    const options = services.flatMap((one) => optionsOf(one, text))
    const outcome = await this.#carry('propose', '--title=Values', ...options)
    if (outcome.ok) {
      this.#active.push({ changeId: String(outcome.result['changeId']), text })
      return new Map(services.map((one) => [one, text]))
    }
    const written: (readonly [Service, string])[] = []
    for (const one of services.length > 1 ? services : [])
      written.push(...(await this.#write([one], optionsOf)))
    return new Map(written)
  }

  async #restrict(): Promise<void> {
    const random = this.#random
    const { name } = random.pick(this.#services)
    const paths = [`/prod/${name}/${random.pick(['**', '**', 'db/**'])}`]
    const readers = JSON.stringify({ paths, people: [], groups: ['operators'] })
    const words = ['propose', '--title=Restrict', `--set=/sys/readers/${name}=${readers}`]
    const followsAdvice = random.chance(0.8)
    const outcome = await this.#carry(...words)
    if (outcome.ok || !followsAdvice) return
    const advice = /countersign (propose --rewrite .*)/.exec(outcome.error.message)?.[1]
    if (advice === undefined) return
    const rewritten = await this.#rewrite(advice.replaceAll('"', '').split(' '))
    const last = rewritten.ok ? await this.#carry(...words) : rewritten
    if (!last.ok) throw new Error(`The advice has not helped: ${last.error.message}`)
  }

  /** A rewrite is refused while replicas hold a change back, and advises to correct that first. */
  async #rewrite(words: readonly string[]): Promise<Outcome> {
    const isHeld = (outcome: Outcome): boolean =>
      !outcome.ok && outcome.error.message.startsWith('Some replicas refuse')
    let outcome = await this.#carry(...words)
    if (!isHeld(outcome)) return outcome
    for (const path of this.#dubious) {
      await this.#carry(
        'propose',
        '--title=Correct',
        path.endsWith('/db/host') ? `--set=${path}=corrected` : `--delete=${path}`,
      )
    }
    this.#dubious.clear()
    await waitFor('Replicas still refuse a change after its correction.', withinMs, async () => {
      outcome = await this.#carry(...words)
      return !isHeld(outcome)
    })
    return outcome
  }

  async #rollBack(): Promise<void> {
    const [change] = this.#active.splice(-this.#random.pick([1, 1, 2, 3]), 1)
    if (change === undefined || !(await this.#carry('rollback', change.changeId)).ok) return
    for (const service of this.#services) {
      await service.expect(
        `keeps ${change.text} after its rollback`,
        (settings) => !Object.values(settings).includes(change.text),
      )
    }
  }

  async #carry(...words: readonly string[]): Promise<Outcome> {
    const outcome = await this.#team.carry(...words)
    if (outcome.ok) await this.#check()
    return outcome
  }
}
