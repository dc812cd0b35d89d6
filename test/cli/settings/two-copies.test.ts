// @slow
/**
 * Two people edit their own copies of one file, while a pipeline and rollbacks change the cluster. A model that knows
 * every secret says what each command must do. COPY_SEEDS=N tries more histories, and COPY_SEED=N one.
 */
import assert from 'node:assert/strict'
import path from 'node:path'
import t from 'tap'
import { jsonOf, type SettingsFormat } from '../../../src/domain/formats/index.js'
import { parseValues } from '../../../src/domain/formats/settings/read-values.js'
import { SeededRandom } from '../../support/random.js'
import type { Ran } from '../terminal.js'
import { changeOf, Shop, succeeded, type Copy } from './two-copies.js'

type Values = Record<string, string | undefined>

const below = '/prod/shop/'
const names = ['zone', 'mode', 'tag', 'db_password', 'level', 'api_token', 'banner']
const isSecret = (name: string): boolean => name.includes('_')
const comment = 'ask the shop team first'

const writers: Partial<
  Record<SettingsFormat, readonly [head: string, line: string, tail?: string]>
> = {
  env: [`# ${comment}`, 'NAME=VALUE'],
  'docker-env': [`# ${comment}`, 'NAME=VALUE'],
  properties: [`! ${comment}`, 'NAME = VALUE'],
  ini: [`; ${comment}`, 'NAME = VALUE'],
  yaml: [`# ${comment}`, 'NAME: VALUE'],
  toml: [`# ${comment}`, 'NAME = "VALUE"'],
  json: [`// ${comment}\n{`, '  "NAME": "VALUE",', '}'],
  configmap: [`# ${comment}\napiVersion: v1\nkind: ConfigMap\ndata:`, '  NAME: VALUE'],
}

interface Person {
  readonly name: string
  readonly copy: Copy
  file: Values
  /** What the file and the cluster had when they last agreed, or when the person last chose between them. */
  readonly base: { readonly file: Values; readonly cluster: Values }
}

class History {
  readonly log: string[] = []
  readonly #people: Person[] = []
  readonly #open = new Map<string, { readonly by: Person; readonly writes: Values }>()
  readonly #active: string[] = []
  readonly #shop: Shop
  readonly #format: SettingsFormat
  readonly #random: SeededRandom
  #cluster: Values = {}
  #count = 1000

  constructor(shop: Shop, format: SettingsFormat, seed: number) {
    this.#shop = shop
    this.#format = format
    this.#random = new SeededRandom(seed)
  }

  async run(steps: number): Promise<void> {
    const first = { zone: 'first', tag: 'first', db_password: this.#newValue('db_password') }
    for (const name of ['alice', 'bob']) {
      const copy = await this.#shop.copy(name, below, 'shop', {
        options: `--format ${this.#format}`,
      })
      const person = {
        name,
        copy,
        file: { ...first },
        base: { file: { ...first }, cluster: { ...first } },
      }
      this.#people.push(person)
      await this.#write(person)
      if (name === 'alice') await this.#shop.approve(await copy.propose())
      else succeeded(await copy.run(`drift --identity ${this.#shop.identityFile}`))
    }
    /* eslint-disable @typescript-eslint/unbound-method -- A move is called with `this`. */
    const moves = [
      this.#edit,
      this.#edit,
      this.#edit,
      this.#import,
      this.#import,
      this.#decide,
      this.#decide,
      this.#pipeline,
      this.#rollBack,
      this.#pull,
      this.#drift,
    ]
    for (let step = 0; step < steps; step += 1) await this.#move(this.#random.pick(moves))
    // Whatever has happened, both can get back to one truth.
    for (const person of this.#people) {
      for (const move of [this.#pull, this.#import]) await this.#move(move, person)
      for (const changeId of this.#open.keys()) await this.#activate(changeId)
    }
    /* eslint-enable @typescript-eslint/unbound-method */
    for (const person of this.#people) {
      succeeded(
        await person.copy.run(`pull --use-cluster ${below} --identity ${this.#shop.identityFile}`),
      )
      succeeded(await person.copy.run('drift'))
    }
  }

  async #move(
    move: (person: Person) => Promise<void>,
    person = this.#random.pick(this.#people),
  ): Promise<void> {
    this.#cluster = (await this.#shop.values(below)) as Values
    this.log.push(`${move.name} by ${person.name}: ${JSON.stringify([person.file, this.#cluster])}`)
    await move.call(this, person)
  }

  async #edit(person: Person): Promise<void> {
    const name = this.#random.pick(names)
    const value = this.#mayDelete(name) ? undefined : this.#newValue(name)
    const lines = Object.entries(person.file)
    if (!(name in person.file)) lines.splice(this.#random.int(0, lines.length), 0, [name, value])
    person.file = defined({ ...Object.fromEntries(lines), [name]: value })
    await this.#write(person)
  }

  async #import(person: Person): Promise<void> {
    const { ran, edits } = await this.#choosing(person, 'import --yes --prune')
    if (ran.exit !== 0) {
      assert.equal(ran.json.error.code, 'CHANGE_ROLLED_BACK', ran.stdout)
      return
    }
    const staying = this.#differing(person).filter((name) => !edits.includes(name))
    assert.deepEqual(namesIn(ran.json.result['changedInCluster']), staying, 'what stays is named')
    const changeId = changeOf(ran)
    if (changeId !== '') {
      const written = namesIn((await this.#shop.client.getChange(changeId)).value.paths)
      assert.deepEqual(
        written.filter((name) => !edits.includes(name)),
        [],
        'only edits are proposed',
      )
      const writes = Object.fromEntries(written.map((name) => [name, person.file[name]]))
      this.#open.set(changeId, { by: person, writes })
      seen.add(staying.length > 0 ? 'an import beside a later change' : 'an import')
    }
    const waiting = await this.#waitingOf(person)
    for (const name of edits) assert(waiting.includes(name), `${name} waits`)
  }

  /** Returns the names at which an open change of this person has what the file has. */
  async #waitingOf(person: Person): Promise<readonly string[]> {
    const open: Values[] = []
    for (const [id, { by, writes }] of this.#open) {
      if (by === person && (await this.#shop.stateOf(id)) === 'OPEN') open.push(writes)
    }
    return names.filter((name) =>
      open.some((one) => name in one && one[name] === person.file[name]),
    )
  }

  async #pull(person: Person): Promise<void> {
    const { ran, edits } = await this.#choosing(person, 'pull')
    succeeded(ran)
    const text = await person.copy.read()
    const expected = defined({
      ...this.#cluster,
      ...Object.fromEntries(edits.map((name) => [name, person.file[name]])),
    })
    person.file = this.#parse(text)
    assert.deepEqual(person.file, expected, "the file has its own edits and the cluster's changes")
    assert(text.includes(comment))
    this.#noteAgreement(person)
  }

  /** Runs a command, and again with a choice for each conflict. Returns the names at which the file counts. */
  async #choosing(
    person: Person,
    command: string,
  ): Promise<{ ran: Ran; edits: readonly string[] }> {
    const { copy, file, base } = person
    const line = `${command} --json ${command === 'pull' ? `--identity ${this.#shop.identityFile}` : ''}`
    const edited = this.#differing(person).filter((name) => file[name] !== base.file[name])
    const corrected = command === 'pull' ? [] : await this.#rolledBackOf(person)
    const doubted = command === 'pull' ? await this.#doubtedOf(person) : []
    const conflicts = names.filter((name) =>
      edited.includes(name)
        ? this.#cluster[name] !== base.cluster[name] && !corrected.includes(name)
        : doubted.includes(name),
    )
    const yielded = conflicts.filter(() => this.#random.chance(0.5))
    if (conflicts.length > 0) {
      const { json, stdout } = await copy.run(line)
      assert.match(stdout, /EDIT_CONFLICT/)
      assert.deepEqual(namesIn(json.error.details['paths']), conflicts)
      seen.add(conflicts.some(isSecret) ? 'a conflict of secrets' : 'a conflict')
    }
    const choices = conflicts.map(
      (name) => `--use-${yielded.includes(name) ? 'cluster' : 'file'} ${name}`,
    )
    this.log.push(...choices)
    // A job that prunes and has no new edit would propose the drift.
    const own = edited.filter((name) => !yielded.includes(name))
    const waiting = await this.#waitingOf(person)
    const isIdle = command !== 'pull' && own.every((name) => waiting.includes(name))
    if (isIdle) choices.push(`--use-cluster ${below}`, ...own.map((name) => `--use-file ${name}`))
    const ran = await copy.run(`${line} ${choices.join(' ')}`)
    assert.doesNotMatch(ran.stdout + ran.stderr, /hunter/)
    if (ran.exit === 0) {
      this.#noteAgreement(person)
      for (const name of isIdle ? this.#differing(person) : conflicts) {
        const yields = isIdle ? !own.includes(name) : yielded.includes(name)
        base.file[name] = yields ? file[name] : 'overruled'
        base.cluster[name] = this.#cluster[name]
      }
    }
    return { ran, edits: [...edited, ...conflicts].filter((name) => !yielded.includes(name)) }
  }

  async #drift(person: Person): Promise<void> {
    const identity = `--identity ${this.#shop.identityFile}`
    const delivered = this.#parse(
      (await this.#shop.cli(`get ${below} --format ${this.#format} ${identity}`)).stdout,
    )
    const order = Object.keys(delivered).filter((name) => name in person.file)
    const agrees =
      this.#differing(person).length === 0 && order.join() === Object.keys(person.file).join()
    const { exit, stdout, stderr } = await person.copy.run('drift')
    assert.equal(exit === 0, agrees, stdout + stderr)
    assert.doesNotMatch(stdout + stderr, /hunter/)
    if (!agrees)
      assert.doesNotMatch((await person.copy.run('import --dry-run')).stdout, /already match/)
    this.#noteAgreement(person)
    seen.add(agrees ? 'no drift' : 'drift')
  }

  async #decide(): Promise<void> {
    if (this.#open.size === 0) return
    const changeId = this.#random.pick([...this.#open.keys()])
    const author = this.#open.get(changeId)?.by.name ?? ''
    if (this.#random.chance(0.2)) await this.#shop.cli(`withdraw ${changeId} --as ${author} --yes`)
    await this.#activate(changeId)
  }

  async #activate(changeId: string): Promise<void> {
    const proposal = this.#open.get(changeId)
    this.#open.delete(changeId)
    if (proposal === undefined || (await this.#shop.stateOf(changeId)) !== 'OPEN') return
    const { by, writes } = proposal
    const before = (await this.#shop.values(below)) as Values
    this.#active.push(await this.#shop.approve(changeId))
    assert.deepEqual(await this.#shop.values(below), defined({ ...before, ...writes }))
    for (const side of Object.values(by.base)) Object.assign(side, writes)
  }

  async #pipeline(): Promise<void> {
    const name = this.#random.pick(names)
    const at = below + name
    const value = this.#newValue(name)
    if (this.#cluster[name] === value) return
    const deletes = this.#mayDelete(name) && name in this.#cluster
    this.#active.push(
      await (isSecret(name)
        ? this.#shop.seal(at, value)
        : this.#shop.change(deletes ? `--delete ${at}` : `--set ${at}=${value}`)),
    )
  }

  async #rollBack(): Promise<void> {
    const changeId = this.#active.pop()
    if (changeId !== undefined && (await this.#shop.rollBack(changeId))) seen.add('a rollback')
  }

  /** Returns the names that `pull` does not remove unasked. */
  async #doubtedOf({ file }: Person): Promise<readonly string[]> {
    const found: string[] = []
    for (const name of Object.keys(file).filter((one) => !(one in this.#cluster))) {
      const [last] = (await this.#shop.client.history(below + name)).value
      if (isSecret(name) || last?.author === '') found.push(name)
    }
    return found
  }

  /** Returns the names whose last write has rolled back an import of this person, and has restored no secret. */
  async #rolledBackOf(person: Person): Promise<readonly string[]> {
    const found: string[] = []
    for (const name of names) {
      const [last, previous] = (await this.#shop.client.history(below + name)).value
      const isOwn = last?.changeId === previous?.changeId && previous?.author === person.name
      if (isOwn && last?.content.kind !== 'sealed') found.push(name)
    }
    return found
  }

  /** A sealed value that is not in the file is no difference. */
  #differing({ file }: Person): readonly string[] {
    return names.filter(
      (name) => file[name] !== this.#cluster[name] && (name in file || !isSecret(name)),
    )
  }

  #noteAgreement({ file, base }: Person): void {
    for (const name of names.filter((one) => file[one] === this.#cluster[one])) {
      base.file[name] = file[name]
      base.cluster[name] = file[name]
    }
  }

  #mayDelete(name: string): boolean {
    return !isSecret(name) && name !== 'zone' && this.#random.chance(0.25)
  }

  /** All secrets have one length. Other values often repeat. */
  #newValue(name: string): string {
    return isSecret(name)
      ? `hunter-${(this.#count += 1)}-Qx`
      : this.#random.pick(['red', 'green', 'blue', 'first'])
  }

  #parse(text: string): Values {
    return jsonOf(parseValues(text, this.#format)) as Values
  }

  #write({ copy, file }: Person): Promise<void> {
    const [head = '', line = '', tail = ''] = writers[this.#format] ?? []
    const lines = Object.entries(file).map(([name, value = '']) =>
      line.replace('NAME', name).replace('VALUE', value),
    )
    return copy.write([head, ...lines, tail].join('\n'))
  }
}

const defined = (values: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined))

const namesIn = (paths: unknown): readonly string[] =>
  names.filter((name) => (paths as readonly string[]).includes(below + name))

const seen = new Set<string>()
const folder = t.testdir({})
const formats = Object.keys(writers) as SettingsFormat[]
const { COPY_SEED, COPY_SEEDS = formats.length * 3 } = process.env
const seeds = COPY_SEED
  ? [Number(COPY_SEED)]
  : Array.from({ length: Number(COPY_SEEDS) }, (_, at) => at)

for (const seed of seeds) {
  const format = formats[seed % formats.length] ?? 'env'
  const history = new History(await Shop.open(path.join(folder, String(seed))), format, seed)
  const fault = await history.run(40).catch((thrown: unknown) => thrown)
  t.error(fault, `no edit is lost or undone in ${format}, COPY_SEED=${seed}`, { log: history.log })
}
if (COPY_SEED === undefined) t.equal(seen.size, 7, `the histories have: ${[...seen].join(', ')}`)
