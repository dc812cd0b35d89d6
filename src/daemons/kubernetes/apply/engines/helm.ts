/** Runs Helm, and gets it past the refusals that it would repeat for ever. */
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { hookEventsOf } from '../../../../domain/kubernetes/index.js'
import { tryParseJson } from '../../../../base/parse-json.js'
import { listOf, membersOf, textOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import type { HelmRun, Reload } from '../../../file-agent/index.js'
import { entriesOf } from '../field-owners.js'
import type { Kubectl, LiveObject } from '../kubectl.js'
import { annotationOf, at, definitionKind, keyOf, kindOf, referenceTo } from '../objects.js'
import type { Undelivered } from '../rollout.js'
import { engineMarks } from './engine-marks.js'
import { helmPatienceSeconds } from './for-engine.js'
import { helmCommandOf, type HelmCommand } from './helm-command.js'
import { runEngine, signalGroup, type EngineRun } from './run-engine.js'

export interface HelmOptions {
  readonly kubectl: Kubectl
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly wallMs: () => number
  readonly warn: (text: string) => void
  readonly lastRun: () => HelmRun | undefined
  readonly keepRun: (run: HelmRun | undefined) => Promise<void>
}

const outputLengthMax = 262_144

export class Helm {
  readonly #reload: Reload
  /** Null if a script runs Helm. The agent can then neither add options nor find Helm's records. */
  readonly #command: HelmCommand | null
  readonly #options: HelmOptions
  readonly #added = new Set<string>()
  /** The revision that Helm's next run will record, if that is known. */
  #nextRevision: number | undefined
  #error = ''

  constructor(reload: Reload, options: HelmOptions) {
    this.#reload = reload
    this.#command = helmCommandOf(reload)
    this.#options = options
    // When Helm gives up on a hook, it deletes the account that the hook is using.
    const isTimed = reload.parameters.some((word) =>
      /^--(timeout|wait|atomic|rollback-on)/.test(word),
    )
    if (this.#command !== null && !isTimed) this.#added.add(`--timeout=${helmPatienceSeconds}s`)
  }

  /** A Helm that was killed leaves a pending record, and Helm refuses every upgrade until that is gone. */
  async unlock(hooks: readonly LiveObject[]): Promise<Undelivered | null> {
    if (this.#command === null) return null
    const { kubectl, wallMs, warn, lastRun } = this.#options
    const record = await this.#readRecord(this.#command)
    const { revision } = record
    this.#nextRevision = typeof revision === 'number' ? revision + 1 : undefined
    if (typeof revision !== 'number' || !textOf(record['status']).startsWith('pending')) return null
    const namespace = textOf(record['namespace'])
    const name = `sh.helm.release.v1.${this.#command.name}.v${revision}`
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name } }
    const advice = `run \`kubectl delete secret ${name} --namespace ${namespace}\``
    const own = lastRun()
    const isDead = own?.revision === revision && (await endOrphan(own.pid, this.#command))
    // Somebody else's Helm may be at work. It gets as much time after its last hook as the agent's own.
    const times = [record['deployedAt'], ...hooks.flatMap(entriesOf).map((one) => one['time'])]
    const isRecent = times.some(
      (time) => wallMs() - Date.parse(textOf(time)) < this.#reload.timeoutMs,
    )
    if (!isDead && isRecent) {
      const why = `${keyOf(secret)} says that another Helm is at work. If none is, ${advice}`
      return { why, goesOn: false, isWaiting: true }
    }
    const failure = await kubectl.inNamespace(namespace).delete([secret])
    if (failure !== null) {
      return {
        why: `${keyOf(secret)} of an interrupted Helm blocks it, so ${advice}. ${failure}`,
        goesOn: false,
      }
    }
    warn(`The agent has deleted ${keyOf(secret)}, the record of a Helm that was interrupted.`)
    this.#nextRevision = revision
    return null
  }

  /** Helm refuses a kind that Kubernetes does not serve yet. Returns what it must apply before all the objects, or null. */
  firstStep(
    objects: readonly JsonObject[],
    found: readonly LiveObject[],
  ): readonly JsonObject[] | null {
    const defined = kindsDefinedBy(objects)
    const served = kindsDefinedBy(found)
    const isUnknown = (object: JsonObject): boolean => {
      const kind = `${textOf(object['apiVersion'])}/${textOf(object['kind'])}`
      return defined.has(kind) && !served.has(kind)
    }
    if (!objects.some(isUnknown)) return null
    if (this.#nextRevision === 1) return objects.filter((one) => kindOf(one) === definitionKind)
    // An upgrade deletes what its file lacks, so the other objects must be there too.
    const isLater = (one: JsonObject): boolean => hookEventsOf(one).includes('post-upgrade')
    return objects.filter((one) => !isUnknown(one) && !isLater(one))
  }

  /** Returns null on success. A failure includes Helm's error, which names the object. */
  async run(how: EngineRun): Promise<string | null> {
    const { keepRun } = this.#options
    const revision = this.#nextRevision
    let output = ''
    const failure = await runEngine(
      { ...this.#reload, parameters: [...this.#reload.parameters, ...this.#added] },
      {
        ...how,
        started: (pid) => keepRun(revision === undefined ? undefined : { pid, revision }),
        printed: (text) => (output = (output + text).slice(-outputLengthMax)),
      },
    )
    const error = /^Error: (.*)/ms.exec(output)?.[1]?.replace(/\s+/g, ' ').trim() ?? ''
    this.#error = error
    // This Helm may have failed before it made its record, so a record with that revision can be somebody else's.
    if (failure === null || error !== '') await keepRun(undefined)
    if (failure === null || error === '') return failure
    return `${failure}: ${error.length > 400 ? `${error.slice(0, 300)} ... ${error.slice(-90)}` : error}`
  }

  /**
   * Lets the release win over an edit by hand that made the last run fail, and returns true if another run can help. The
   * options are not there from the start, because Helm 3 and client-side releases refuse them.
   */
  async overrule(objects: readonly JsonObject[]): Promise<boolean> {
    if (this.#command === null) return false
    const before = this.#added.size
    if (/Apply failed with \d+ conflict/.test(this.#error)) this.#added.add('--force-conflicts')
    if (this.#error.includes('invalid ownership metadata')) {
      const { found, failure } = await this.#options.kubectl.get(objects.map(referenceTo))
      const names = ['', this.#command.name]
      // What belongs to another of Helm's releases is never taken.
      const isFree = found.every((live) => names.includes(annotationOf(live, engineMarks.helm)))
      const spaces = new Set(
        found.map((live) => annotationOf(live, 'meta.helm.sh/release-namespace')).filter(Boolean),
      )
      const isForeign = spaces.size > 1 || this.#error.includes('release-namespace" must equal')
      if (failure === null && isFree && !isForeign) this.#added.add('--take-ownership')
    }
    return this.#added.size > before
  }

  /** The result is empty if Helm cannot tell. The upgrade then says what is wrong. */
  #readRecord({ query }: HelmCommand): Promise<LiveObject> {
    const { program, folder, timeoutMs } = this.#reload
    const how = { cwd: folder, env: this.#options.variables, timeout: Math.min(timeoutMs, 30_000) }
    return new Promise((resolve) => {
      execFile(program, query, how, (_, stdout, stderr) => {
        resolve(
          stderr.includes('release: not found') ? { revision: 0 } : membersOf(tryParseJson(stdout)),
        )
      })
    })
  }
}

/** Helm outlives an agent that is killed, and would go on with an old release. Resolves to true if it is gone already. */
async function endOrphan(pid: number, { name }: HelmCommand): Promise<boolean> {
  const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => null)
  if (line === null) return !signalGroup(pid, 0)
  // Another process may have its id by now.
  const isHelm = ['upgrade', name].every((word) => line.split('\0').includes(word))
  if (isHelm) signalGroup(pid, 'SIGTERM')
  return !isHelm
}

/** Each is written as `group/version/Kind`. */
function kindsDefinedBy(objects: readonly LiveObject[]): ReadonlySet<string> {
  const kindsOf = ({ spec }: LiveObject): readonly string[] =>
    listOf(at(spec, 'versions'))
      .filter((version) => at(version, 'served') === true)
      .map((version) =>
        [at(spec, 'group'), at(version, 'name'), at(spec, 'names', 'kind')].map(textOf).join('/'),
      )
  return new Set(objects.filter((one) => kindOf(one) === definitionKind).flatMap(kindsOf))
}
