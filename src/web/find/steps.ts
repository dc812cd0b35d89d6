/** A list that the node gives in bounded steps: asks on until the page is full or everything has been looked at. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { ask, useAnswer, type Failure } from '../http.js'
import { useSigner } from '../keys/signer.js'

interface Step {
  /** Null: there is no more. */
  readonly next: string | null
}

export interface Steps<S> {
  /** So far. Those of the question before stay until this one has its first answer, so that nothing flickers. */
  readonly steps: readonly S[]
  /** `steps` are about what is asked now. */
  readonly isCurrent: boolean
  readonly isRunning: boolean
  readonly failure: Failure | null
}

export function useSteps<S extends Step>(
  /** Null asks for nothing. */
  question: { readonly route: string; readonly query: Readonly<Record<string, string>> } | null,
  how: {
    readonly limit: number
    readonly countOf: (step: S) => number
    /** Then the reader decides whether to go on. */
    readonly stepsMax?: number | undefined
    readonly version?: number | string
  },
): Steps<S> {
  const { limit, countOf, version, stepsMax = 100 } = how
  const pathOf = (more: Readonly<Record<string, string>>): string =>
    `${question?.route ?? ''}?${new URLSearchParams({ ...question?.query, ...more }).toString()}`
  const path = question && pathOf({ limit: String(limit) })
  // What is restricted is found with the key of a reader, which may be opened after the first answer.
  const answer = useAnswer<S>(path, `${version ?? 0} ${useSigner()?.keyId ?? ''}`)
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
      const next = await ask<S>(pathOf(more), { signal: gone.signal })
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
  // Until a first step that was asked for again has its second, the steps from before fit together.
  const held = later?.path === path && first && missingAfter([first]) > 0 ? later : undefined
  if (answer.kind !== 'waiting' || path === null)
    shown.current = held?.steps ?? (first ? [first] : [])
  const failure = answer.kind === 'failed' ? answer.failure : (held?.failure ?? null)
  const isCurrent = answer.kind !== 'waiting' || path === null
  const isRunning = !isCurrent || (failure === null && missingAfter(shown.current) > 0)
  return { steps: shown.current, isCurrent, isRunning, failure }
}
