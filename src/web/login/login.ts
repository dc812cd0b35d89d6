/** The login at the company's provider. Its session is a cookie that no script can read. */
import { useEffect } from 'preact/hooks'
import type { LoggedIn, LoginAnswer, LoginStarted } from '../../server/api/status-port/index.js'
import { addressOf } from '../addresses.js'
import { fetchJson, postJson, type Failure } from '../http.js'
import { useBeat } from '../parts/time.js'
import { createState } from '../state.js'
import { useLive } from '../store.js'
import { forgetDrafts } from '../values/kept-drafts.js'

export interface Login extends LoginAnswer {
  /** Why the last attempt has failed. */
  readonly failure?: Failure
  /** Set if a session has ended while this page was open. */
  readonly hasEnded?: true
}

const login = createState<Login>({})

export const useLogin = (): Login => login.use((now) => now)

async function refreshLogin(): Promise<void> {
  const answer = await fetchJson<LoginAnswer>('/login')
  if (answer.kind === 'failed') return
  const { failure, email, hasEnded = email !== undefined } = login.get()
  const isOver = hasEnded && answer.value.email === undefined
  const next: Login = {
    ...answer.value,
    ...(failure && { failure }),
    ...(isOver && { hasEnded: true }),
  }
  if (JSON.stringify(next) !== JSON.stringify(login.get())) login.set(next)
}

/** A session ends with its time or by a change of the cluster, and another tab may begin or end one. */
export function useFollowedLogin(refusals: number): void {
  const { issuer, email } = useLogin()
  const version = useLive(({ nodeState }) => (email === undefined ? 0 : nodeState?.snapshotVersion))
  const round = useBeat(issuer === undefined ? null : askEveryMs)
  useEffect(() => {
    if (refusals > 0 || issuer !== undefined) void refreshLogin()
  }, [refusals, version, round])
}

const askEveryMs = 10_000

const attemptItem = 'countersign-login'

interface Attempt extends Omit<LoginStarted, 'url'> {
  /** The view to return to. */
  readonly hash: string
  readonly isForKey: boolean
  readonly isScopeRefused: boolean
}

/** Leaves the page. With `keyNonce`, the ID token is kept for a request to join. */
export async function logIn(keyNonce?: string, isScopeRefused = false): Promise<void> {
  const request = {
    page: addressOf('/'),
    nonce: keyNonce,
    ...(isScopeRefused && { isScopeRefused }),
  }
  const started = await postJson<LoginStarted>('/login/start', request)
  if (started.kind === 'failed') {
    login.set({ ...login.get(), failure: started.failure })
    return
  }
  const { url, ...start } = started.value
  const isForKey = keyNonce !== undefined
  const attempt: Attempt = { ...start, hash: location.hash, isForKey, isScopeRefused }
  sessionStorage.setItem(attemptItem, JSON.stringify(attempt))
  location.assign(url)
}

/** Finishes a login if the provider has just sent the browser back, and learns who is logged in. Only the first delays the page. */
export async function resumeLogin(): Promise<void> {
  const callback = new URL(location.href)
  if (callback.searchParams.has('state')) {
    const attempt = JSON.parse(sessionStorage.getItem(attemptItem) ?? 'null') as Attempt | null
    sessionStorage.removeItem(attemptItem)
    history.replaceState(null, '', addressOf('/') + (attempt?.hash ?? ''))
    if (attempt !== null) await finish(callback, attempt)
    await refreshLogin()
  } else void refreshLogin()
}

async function finish(callback: URL, attempt: Attempt): Promise<void> {
  const { state, nonce, verifier, isForKey, isScopeRefused } = attempt
  if (callback.searchParams.get('error') === 'invalid_scope' && !isScopeRefused)
    return logIn(isForKey ? nonce : undefined, true)
  const answer = await postJson<LoggedIn>('/login', { callback, state, nonce, verifier })
  if (answer.kind === 'failed') login.set({ failure: answer.failure })
  else if (isForKey) localStorage.setItem(tokenItem, `${nonce} ${answer.value.idToken}`)
}

const tokenItem = 'countersign-id-token'

export function keptIdToken(keyNonce: string): string | undefined {
  const [nonce, idToken] = localStorage.getItem(tokenItem)?.split(' ') ?? []
  return nonce === keyNonce ? idToken : undefined
}

/** Reloads the page, so that nothing that was read stays in it. */
export async function logOut(): Promise<void> {
  forgetDrafts()
  const answer = await fetchJson('/login', { method: 'DELETE' })
  if (answer.kind === 'failed') login.set({ ...login.get(), failure: answer.failure })
  else location.reload()
}
