// @integration
/**
 * Two people keep two nested files with anchors under one prefix, and sometimes move to a fresh clone. Another YAML
 * reader says what the files mean. COPY_SEEDS=N tries more histories, and COPY_SEED=N one.
 */
import assert from 'node:assert/strict'
import path from 'node:path'
import t from 'tap'
import { isMap, parse, parseDocument } from 'yaml'
import { SeededRandom } from '../../support/random.js'
import { isThorough } from '../../support/thorough.js'
import { changeOf, Shop, succeeded, type Copy } from './two-copies.js'

type Values = Readonly<Record<string, unknown>>

interface Held {
  readonly person: string
  readonly file: string
  copy: Copy
  /** The names that the person has changed, and that no import has proposed. */
  readonly edited: Set<string>
  isFresh: boolean
}

const below = '/prod/shop/'
const comment = '# ask the shop team first'
const textOf = (file: string): string => `${comment}
${file}:
  usual: &usual
    zone: first
    mode: first
  east:
    <<: *usual
    tag: first
  west: *usual
`

function flatten(value: unknown, at = ''): Values {
  if (typeof value !== 'object' || value === null) return { [at.slice(1)]: value }
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, one]) => Object.entries(flatten(one, `${at}/${name}`))),
  )
}

const valuesIn = async ({ copy }: Held): Promise<Values> =>
  flatten(parse(await copy.read(), { merge: true }))

const differing = (one: Values, other: Values): readonly string[] =>
  Object.keys({ ...one, ...other }).filter((name) => one[name] !== other[name])

class History {
  readonly log: string[] = []
  readonly #held: Held[] = []
  readonly #active: string[] = []
  readonly #shop: Shop
  readonly #random: SeededRandom
  #count = 0

  constructor(shop: Shop, seed: number) {
    this.#shop = shop
    this.#random = new SeededRandom(seed)
  }

  async run(steps: number): Promise<void> {
    for (const person of ['alice', 'bob']) {
      for (const file of ['web', 'jobs']) {
        const copy = await this.#shop.copy(person, below, `${file}.yaml`)
        await copy.write(textOf(file))
        if (person === 'alice') await this.#shop.approve(await copy.propose())
        this.#held.push({ person, file, copy, edited: new Set(), isFresh: person === 'bob' })
      }
    }
    /* eslint-disable @typescript-eslint/unbound-method -- A move is called with `this`. */
    const moves = [
      this.#edit,
      this.#edit,
      this.#import,
      this.#import,
      this.#pull,
      this.#pull,
      this.#change,
      this.#change,
      this.#rollBack,
      this.#clone,
    ]
    /* eslint-enable @typescript-eslint/unbound-method */
    for (let step = 0; step < steps; step += 1) {
      const move = this.#random.pick(moves)
      const held = this.#random.pick(this.#held)
      this.log.push(`${move.name} by ${held.person}: ${JSON.stringify(await held.copy.read())}`)
      await move.call(this, held)
    }
    const active = Object.entries(await this.#shop.values(below))
    for (const held of this.#held) {
      const other = held.file === 'web' ? 'jobs' : 'web'
      succeeded(await held.copy.run(`pull --use-cluster ${held.file} --use-file ${other}`))
      assert.deepEqual(
        await valuesIn(held),
        Object.fromEntries(active.filter(([name]) => name.startsWith(held.file))),
      )
    }
  }

  async #edit(held: Held): Promise<void> {
    const before = await valuesIn(held)
    const document = parseDocument(await held.copy.read())
    const [folder, name] = this.#pickName()
    const mapping = document.getIn([held.file, folder])
    if (!isMap(mapping)) return
    if (name !== 'zone' && this.#random.chance(0.3)) mapping.delete(name)
    else mapping.set(name, `v${(this.#count += 1)}`)
    await held.copy.write(document.toString())
    const after = await valuesIn(held)
    const active = await this.#shop.values(below)
    for (const one of differing(before, after)) {
      // An edit that undoes another one, or meets the cluster's value, may leave nothing to keep.
      const isNew =
        after[one] === `v${this.#count}` ||
        (after[one] === undefined && active[one] === 'first' && !held.edited.has(one))
      if (isNew) held.edited.add(one)
      else held.edited.delete(one)
    }
  }

  async #import(held: Held): Promise<void> {
    const { exit } = await held.copy.run('drift')
    const { stdout } = await held.copy.run('import --dry-run')
    assert(exit === 0 || !stdout.includes('already match'), 'import agrees with drift')
    const ran = await held.copy.run('import --yes --json')
    if (ran.exit !== 0) {
      assert.match(ran.json.error.code, /EDIT_CONFLICT|CHANGE_ROLLED_BACK/, ran.stdout)
      return
    }
    if (changeOf(ran) !== '') this.#active.push(await this.#shop.approve(changeOf(ran)))
    const own = await valuesIn(held)
    const active = await this.#shop.values(below)
    for (const name of held.edited)
      if (name in own) assert.equal(active[name], own[name], `${name} is imported`)
    held.edited.clear()
  }

  async #pull(held: Held): Promise<void> {
    const text = await held.copy.read()
    const before = await valuesIn(held)
    const ran = await held.copy.run('pull --json')
    if (ran.exit !== 0) {
      assert.equal(ran.json.error.code, 'EDIT_CONFLICT', ran.stdout)
      assert.equal(await held.copy.read(), text, 'a refusal writes nothing')
      const paths = ran.json.error.details['paths'] as readonly string[]
      succeeded(await held.copy.run(`pull ${paths.map((one) => `--use-file ${one}`).join(' ')}`))
      seen.add('a question')
    }
    const after = await valuesIn(held)
    const active = await this.#shop.values(below)
    for (const name of differing(before, after)) {
      assert(name.startsWith(held.file), `${name} belongs in this file`)
      assert(!held.edited.has(name), `the edit of ${name} stays`)
      assert.equal(after[name], active[name], `${name} has the cluster's value`)
      const [last] = (await this.#shop.client.history(below + name)).value
      assert(name in after || last?.author !== '', `no rollback removes ${name}`)
      seen.add(name in before ? (name in after ? 'a value' : 'a removal') : 'an addition')
      if (held.isFresh) seen.add('a fresh clone')
    }
    held.isFresh = false
    assert((await held.copy.read()).includes(comment))
  }

  async #change({ file }: Held): Promise<void> {
    const name = [file, ...this.#pickName()].join('/')
    const deletes = !name.endsWith('zone') && name in (await this.#shop.values(below))
    this.#active.push(
      await this.#shop.change(
        deletes ? `--delete ${below}${name}` : `--set ${below}${name}=v${(this.#count += 1)}`,
      ),
    )
    // A deletion that both sides have made is no longer an edit.
    for (const held of deletes ? this.#held : [])
      if (!(name in (await valuesIn(held)))) held.edited.delete(name)
  }

  async #rollBack(): Promise<void> {
    const changeId = this.#active.pop()
    if (changeId !== undefined) await this.#shop.rollBack(changeId)
  }

  async #clone({ person }: Held): Promise<void> {
    const machine = `clone-${(this.#count += 1)}`
    for (const held of this.#held.filter((one) => one.person === person)) {
      const text = await held.copy.read()
      held.copy = await this.#shop.copy(person, below, `${held.file}.yaml`, { machine })
      held.isFresh = true
      await held.copy.write(text)
    }
  }

  #pickName(): readonly [string, string] {
    return [
      this.#random.pick(['usual', 'east', 'west']),
      this.#random.pick(['zone', 'mode', 'tag', 'level']),
    ]
  }
}

const seen = new Set<string>()
const folder = t.testdir({})
const { COPY_SEED, COPY_SEEDS = isThorough ? 12 : 4 } = process.env
const seeds = COPY_SEED
  ? [Number(COPY_SEED)]
  : Array.from({ length: Number(COPY_SEEDS) }, (_, at) => at)

for (const seed of seeds) {
  const history = new History(await Shop.open(path.join(folder, String(seed))), seed)
  const fault = await history.run(40).catch((thrown: unknown) => thrown)
  t.error(fault, `each file keeps what is its own, COPY_SEED=${seed}`, { log: history.log })
}
if (COPY_SEED === undefined) t.equal(seen.size, 5, `the histories have: ${[...seen].join(', ')}`)
