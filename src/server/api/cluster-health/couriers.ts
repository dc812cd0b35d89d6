/** What couriers have last told this node. They report every minute, so nothing is stored or passed on. */
import { documentIn, federationPath, isId, serviceScopeOf } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { courierAudienceOf, type CourierReport } from '../../../wire/index.js'
import type { PresentState } from '../../node/ports/index.js'
import { Callers } from '../access/index.js'

interface CouriersOptions {
  readonly present: PresentState
  readonly wallMs: () => number
}

export interface CourierFacts {
  readonly source: string
  readonly state: 'running' | 'silent' | 'stuck'
  /** A change that writes only secrets waits until people seal their own. No proposal can ask them for that. */
  readonly lacksSecret: boolean
}

const followedMax = 100
const heardWithinMs = 5 * 60_000
const errorCode = /^[A-Z\d_]{0,40}$/

export class Couriers {
  readonly #options: CouriersOptions
  /** By source, and then by person, so that nobody can cover up the failure of another. */
  readonly #heard = new Map<
    string,
    Map<string, { readonly at: number; readonly failure: string }>
  >()

  constructor(options: CouriersOptions) {
    this.#options = options
  }

  report(report: CourierReport, token: string): void {
    const { present, wallMs } = this.#options
    const { source, failure } = report
    const callers = new Callers({ present, wallMs, audience: courierAudienceOf(report) })
    const { person } = callers.identify(`Bearer ${token}`, true)
    const entry = person === null ? undefined : present.get(`/sys/people/${person}`, 'tree')
    // The key of a service with a scope is on every one of its replicas.
    if (person === null || entry === undefined || serviceScopeOf(documentIn('person', entry)))
      throw new CountersignError('TOKEN_REFUSED', 'This key cannot report as a courier.')
    const isFollowed = isId(source) && present.get(federationPath(source), 'tree') !== undefined
    if (!isFollowed || !errorCode.test(failure))
      throw new CountersignError('MALFORMED_REQUEST', 'The report of the courier is not valid.')
    const reports = this.#heard.get(source) ?? new Map<string, { at: number; failure: string }>()
    this.#heard.set(source, reports.set(person, { at: wallMs(), failure }))
  }

  /** Returns an item for each followed cluster. */
  facts(): readonly CourierFacts[] {
    const { present, wallMs } = this.#options
    const prefix = federationPath('')
    return present.list(prefix, { limit: followedMax }, 'tree').map(({ path }) => {
      const source = path.slice(prefix.length)
      const reports = [...(this.#heard.get(source)?.values() ?? [])].filter(
        ({ at }) => Math.abs(wallMs() - at) < heardWithinMs,
      )
      const lacksSecret = reports.some(({ failure }) => failure === 'SECRET_MISSING')
      if (reports.length === 0) return { source, state: 'silent', lacksSecret }
      const isStuck = reports.some(({ failure }) => failure !== '')
      return { source, state: isStuck ? 'stuck' : 'running', lacksSecret }
    })
  }
}
