/** Loads a list that the node returns in bounded steps, until the page is full or everything has been searched. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { fetchJson, useAnswer, type Answer, type Failure } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { currentRevision, useLive } from '../store.js'

interface Step {
  /** The cursor of the next step, or null at the end. */
  readonly next: string | null
  readonly revision: number
}

export interface FindSteps<S> {
  /** The steps so far. Those of the previous request stay until the first new one arrives, to avoid flicker. */
  readonly steps: readonly S[]
  /** True if `steps` belong to the current request. */
  readonly isCurrent: boolean
  readonly isRunning: boolean
  readonly failure: Failure | null
}

export function useSteps<S extends Step>(
  /** Null sends no request. */
  request: { readonly route: string; readonly query: Readonly<Record<string, string>> } | null,
  how: {
    readonly limit: number
    readonly countOf: (step: S) => number
    /** After this many steps, the user decides whether to continue. */
    readonly stepsMax?: number | undefined
    readonly version?: number | string
  },
): FindSteps<S> {
  const { limit, countOf, version, stepsMax = 100 } = how
  const pathOf = (more: Readonly<Record<string, string>>): string =>
    `${request?.route ?? ''}?${new URLSearchParams({ ...request?.query, ...more }).toString()}`
  const path = request && pathOf({ limit: String(limit) })
  const answer = useFirstStep<S>(path, version ?? 0)
  const first = answer.kind === 'ready' ? answer.value : null
  const [later, setLater] = useState<{ path: string | null; steps: S[]; failure?: Failure }>()
  const missingAfter = (steps: readonly S[]): number =>
    steps.length >= stepsMax || steps.at(-1)?.next == null
      ? 0
      : steps.reduce((missing, step) => missing - countOf(step), limit)

  useEffect(() => {
    if (first === null) return undefined
    const gone = new AbortController()
    const goOn = async (steps: S[]): Promise<void> => {
      const missing = missingAfter(steps)
      if (missing <= 0) return
      const more = { limit: String(missing), cursor: steps.at(-1)?.next ?? '' }
      const next = await fetchJson<S>(pathOf(more), { signal: gone.signal })
      if (gone.signal.aborted) return
      if (next.kind === 'failed') {
        setLater({ path, steps, failure: next.failure })
        return
      }
      setLater({ path, steps: [...steps, next.value] })
      return goOn([...steps, next.value])
    }
    void goOn([first])
    return () => gone.abort()
  }, [path, first])

  const shown = useRef<readonly S[]>([])
  // After a refresh, keep the old steps until the second new one arrives. Do not mix old and new steps.
  const loaded = later?.path === path && first && missingAfter([first]) > 0 ? later : undefined
  if (answer.kind !== 'waiting' || path === null)
    shown.current = loaded?.steps ?? (first ? [first] : [])
  const failure = answer.kind === 'failed' ? answer.failure : (loaded?.failure ?? null)
  const isCurrent = answer.kind !== 'waiting' || path === null
  const isRunning = !isCurrent || (failure === null && missingAfter(shown.current) > 0)
  return { steps: shown.current, isCurrent, isRunning, failure }
}

/**
 * The first snapshot of the live state changes `version` although nothing may have happened. So it loads the list
 * again only if the answer is older than that snapshot.
 */
function useFirstStep<S extends Step>(path: string | null, version: number | string): Answer<S> {
  const start = useRef<{ readonly version: number | string; readonly revision: number } | null>(
    null,
  )
  if (useLive(({ nodeState }) => nodeState !== null)) {
    start.current ??= { version, revision: currentRevision() }
  }
  const [isBehind, setBehind] = useState(false)
  const isAsAtStart = !isBehind && version === (start.current?.version ?? version)
  // Reload when a key is opened, since it may give access to restricted results.
  const answer = useAnswer<S>(path, `${isAsAtStart ? '' : version} ${useSigner()?.keyId ?? ''}`)
  useEffect(() => {
    if (answer.kind === 'waiting' || start.current === null) return
    if (answer.kind === 'failed' || answer.value.revision < start.current.revision) setBehind(true)
  })
  return answer
}
