/** Calls the REST API of a forge. The token goes to one address only, and into no message. */
import { setTimeout as delay } from 'node:timers/promises'
import { Backoff } from '../../../base/backoff.js'
import { causeMessageOf, CountersignError } from '../../../base/errors.js'
import { pushAll } from '../../../base/lists.js'
import { tryParseJson } from '../../../base/parse-json.js'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import { fetchExternal } from '../../../base/proxy-fetch.js'
import { escapeLine } from '../../../domain/wording/index.js'
import { forgeLimits } from './limits.js'
import { askedPauseMs } from './rate-limit.js'

/** Version 2026-03-10 has no `merge_commit_sha`, and GitHub's default will move to it. */
const gitHubVersion = '2022-11-28'

export interface ApiAccess {
  readonly name: string
  /** Without a slash at the end. */
  readonly url: string
  readonly token: string
  /** A sentence that says which rights the token needs. */
  readonly rights: string
  readonly wait?: (ms: number) => Promise<void>
  /** Tells the job's log why nothing happens. */
  readonly note?: (text: string) => void
}

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

interface Answer {
  readonly json: unknown
  readonly hasNextPage: boolean
}

export class ForgeApi {
  readonly #access: ApiAccess
  /** When the rate limit ends, by `performance.now()`. It binds every call, not only the refused one. */
  #pausedUntil = 0

  constructor(access: ApiAccess) {
    this.#access = access
  }

  /** For a call that does no harm if it arrives twice. */
  async call(method: Method, route: string, body?: object): Promise<unknown> {
    return this.retrying(() => this.once(method, route, body))
  }

  async once(method: Method, route: string, body?: object): Promise<unknown> {
    return (await this.#send(method, route, body)).json
  }

  /** Counts the pages itself, because the address in a `Link` header could lead the token elsewhere. */
  async list(route: string): Promise<readonly unknown[]> {
    const items: unknown[] = []
    for (let page = 1; page <= forgeLimits.pagesMax; page += 1) {
      const paged = `${route}?per_page=100&page=${page}`
      const { json, hasNextPage } = await this.retrying(() => this.#send('GET', paged))
      if (!Array.isArray(json)) throw this.unexpected('a list')
      pushAll(items, listOf(json))
      if (!hasNextPage) return items
    }
    const message = `${route} has more than ${forgeLimits.pagesMax} pages.`
    throw this.#failure('FORGE_REFUSED', message, 'Open a new pull request.')
  }

  async retrying<Result>(attempt: () => Promise<Result>): Promise<Result> {
    const backoff = new Backoff({ minMs: 1000, maxMs: 8000, random: Math.random })
    for (let count = 1; ; count += 1) {
      try {
        return await attempt()
      } catch (thrown) {
        const error = CountersignError.from(thrown)
        // The mark keeps an outer retry from multiplying the attempts of an inner one.
        if (error.code !== 'FORGE_UNAVAILABLE' || 'attempts' in error.details) throw error
        if (count === forgeLimits.attemptsMax) {
          const details = { attempts: forgeLimits.attemptsMax }
          throw new CountersignError(error.code, error.message, { details })
        }
        await (this.#access.wait ?? delay)(backoff.nextMs())
      }
    }
  }

  unexpected(what: string): CountersignError {
    const { name, url } = this.#access
    const next = `Check that ${url} is the address of its API.`
    return this.#failure('FORGE_REFUSED', `${name} did not answer with ${what}.`, next)
  }

  async #obeyRateLimit(): Promise<void> {
    const { name, note, wait = delay } = this.#access
    const seconds = Math.ceil((this.#pausedUntil - performance.now()) / 1000)
    if (seconds <= 0) return
    const message = `The rate limit of ${name} allows no call for ${seconds} s.`
    if (seconds * 1000 > forgeLimits.pauseMsMax) {
      const details = { attempts: 0, next: 'Run the job again after that.' }
      throw new CountersignError('FORGE_UNAVAILABLE', message, { details })
    }
    note?.(`${message} Waiting.`)
    await wait(seconds * 1000)
    this.#pausedUntil = 0
  }

  async #send(method: Method, route: string, body?: object): Promise<Answer> {
    const { name, url, token, rights } = this.#access
    const call = `${method} ${route}`
    await this.#obeyRateLimit()
    let response: Response
    let text: string
    try {
      response = await fetchExternal(url + route, {
        method,
        headers: {
          authorization: `Bearer ${token}`,
          accept: 'application/json',
          'user-agent': 'countersign',
          ...(name === 'GitHub' && { 'x-github-api-version': gitHubVersion }),
          ...(body !== undefined && { 'content-type': 'application/json' }),
        },
        ...(body !== undefined && { body: JSON.stringify(body) }),
        redirect: 'manual',
        signal: AbortSignal.timeout(forgeLimits.answerMsMax),
      })
      text = await response.text()
    } catch (thrown) {
      const message = `${name} at ${url} did not answer ${call}: ${causeMessageOf(thrown)}`
      throw this.#failure('FORGE_UNAVAILABLE', message)
    }
    const { status, headers } = response
    const json = tryParseJson(text)
    const pauseMs = askedPauseMs(response, text)
    if (pauseMs !== undefined) this.#pausedUntil = performance.now() + pauseMs
    if (response.ok) {
      return { json, hasNextPage: (headers.get('link') ?? '').includes('rel="next"') }
    }
    const said: unknown = membersOf(json)['message'] ?? membersOf(json)['error']
    const why = said === undefined ? '.' : `: ${this.#masked(JSON.stringify(said)).slice(0, 300)}`
    const message = `${name} answered ${call} with ${status}${why}`
    // GitHub reports a used-up rate limit as 403, and GitLab a concurrent status as 409.
    const isLimited = pauseMs !== undefined
    if (status >= 500 || status === 429 || status === 409 || (status === 403 && isLimited)) {
      throw this.#failure('FORGE_UNAVAILABLE', message)
    }
    const next =
      status < 400
        ? `The token follows no redirect. Check that ${url} and the repository have not moved.`
        : [401, 403, 404].includes(status)
          ? rights
          : undefined
    throw this.#failure('FORGE_REFUSED', message, next, status)
  }

  #failure(
    code: 'FORGE_REFUSED' | 'FORGE_UNAVAILABLE',
    message: string,
    next?: string,
    status?: number,
  ): CountersignError {
    const details = { ...(next !== undefined && { next }), ...(status !== undefined && { status }) }
    return new CountersignError(code, escapeLine(this.#masked(message)), { details })
  }

  #masked(text: string): string {
    return text.replaceAll(this.#access.token, '(token)')
  }
}

export function hasStatus(thrown: unknown, status: number): thrown is CountersignError {
  return thrown instanceof CountersignError && thrown.details['status'] === status
}
