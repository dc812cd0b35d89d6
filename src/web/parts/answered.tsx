import type { ComponentChildren } from 'preact'
import { plainWords } from '../../domain/wording/index.js'
import type { Answer, Failure } from '../http.js'
import { WaysToRead } from '../login/ways-to-read.js'
import { Advice } from './advice.js'

export function FailureNote({ failure }: { readonly failure: Failure }) {
  const { overrule } = failure
  return (
    <p class="failure" role="alert" title={failure.code}>
      <Advice of={plainWords(failure.message)} />
      {failure.code === 'TOKEN_NEEDED' && (
        <>
          {' '}
          <WaysToRead />
        </>
      )}
      {overrule && (
        // Each refusal has its own function, so that a box does not stay ticked for another text.
        <label key={overrule} class="choice">
          <input
            type="checkbox"
            onChange={({ currentTarget }) => overrule(currentTarget.checked)}
          />{' '}
          Not a secret
        </label>
      )}
    </p>
  )
}

/** Shows a loading text, the failure, or the value as `children` renders it. */
export function Answered<T>({
  answer,
  children,
}: {
  readonly answer: Answer<T>
  readonly children: (value: T) => ComponentChildren
}) {
  switch (answer.kind) {
    case 'waiting':
      return <Loading />
    case 'failed':
      return <FailureNote failure={answer.failure} />
    case 'ready':
      return <>{children(answer.value)}</>
  }
}

export function Empty({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>
}

export function Loading({ text = 'Loading …' }: { readonly text?: string | undefined }) {
  return (
    <p class="empty" aria-busy="true">
      {text}
    </p>
  )
}
