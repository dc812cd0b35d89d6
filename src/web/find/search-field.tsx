/** The search field above a list. Its text goes into the URL, so that a link and Back show the same list. */
import { useEffect, useRef } from 'preact/hooks'
import { escapeLine } from '../../domain/wording/index.js'
import { submitTo } from '../parts/layout.js'
import { typedLengthMax } from './search.js'

/** The pause in typing after which a search starts. */
export const typingMs = 120

export function SearchField({
  label,
  placeholder,
  text,
  linkFor,
}: {
  readonly label: string
  readonly placeholder: string
  /** The search text from the URL. */
  readonly text: string
  readonly linkFor: (text: string) => string
}) {
  const input = useRef<HTMLInputElement>(null)
  const written = useRef<string | null>(null)
  const timer = useRef(0)
  useEffect(() => {
    // Do not copy our own text back from the URL: the user may have typed more since.
    if (input.current !== null && text !== written.current) input.current.value = text
    written.current = text
  }, [text])
  useEffect(() => {
    const stop = (): void => clearTimeout(timer.current)
    // A click on a link cancels the pending search.
    document.addEventListener('click', stopAtLink)
    function stopAtLink({ target }: MouseEvent): void {
      if (target instanceof Element && target.closest('a') !== null) stop()
    }
    return () => {
      document.removeEventListener('click', stopAtLink)
      stop()
    }
  }, [])
  const write = (): void => {
    clearTimeout(timer.current)
    written.current = input.current?.value.trim() ?? ''
    location.replace(linkFor(written.current))
  }
  return (
    <form class="find-field" role="search" aria-label={label} onSubmit={submitTo(write)}>
      <Lens />
      <input
        ref={input}
        type="search"
        dir="auto"
        aria-label={label}
        placeholder={placeholder}
        maxLength={typedLengthMax}
        spellcheck={false}
        autocomplete="off"
        onInput={() => {
          clearTimeout(timer.current)
          timer.current = window.setTimeout(write, typingMs)
        }}
      />
    </form>
  )
}

/** A filter from the URL, with a link that removes it. */
export function Filter({ text, without }: { readonly text: string; readonly without: string }) {
  return (
    <a class="button changes-filter" href={without}>
      <span class="unseen">Remove the filter </span>
      {escapeLine(text)} <span aria-hidden="true">×</span>
    </a>
  )
}

export function Lens() {
  return (
    <svg class="find-lens" viewBox="0 0 16 16" aria-hidden="true">
      <circle cx="7" cy="7" r="4.5" />
      <path d="m10.5 10.5 3.5 3.5" />
    </svg>
  )
}
